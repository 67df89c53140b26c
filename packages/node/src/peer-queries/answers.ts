/**
 * How long a peer may take to answer, so that a paused peer delays nothing. Releases that do not know a
 * request never answer it.
 */
export const ANSWER_TIMEOUT_MS = 300;

/**
 * Parses a peer's JSON answer. Returns undefined if there is none, or if it is not understood: the peer runs
 * another release or has a bug.
 */
export function parseAnswer<T>(
  answer: Uint8Array | null | undefined,
  isValid: (value: T) => boolean,
): T | undefined {
  try {
    const value = answer == null ? undefined : (JSON.parse(Buffer.from(answer).toString()) as T);
    return value !== undefined && isValid(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
