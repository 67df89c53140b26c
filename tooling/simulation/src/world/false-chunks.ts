import type { Lie } from './faulty-provider.ts';

/** A snapshot sync response that carries checkpoint chunks. */
export interface ChunksAnswer {
  readonly type: 'parts';
  readonly nonce: number;
  readonly id: number;
  readonly parts: readonly Uint8Array[];
}

/** Returns false responses to a chunk request, or null if there is no material for the lie yet. */
export function falsifyChunks(
  lie: Lie,
  message: ChunksAnswer,
  earlier: readonly ChunksAnswer[],
): readonly ChunksAnswer[] | null {
  const { parts: chunks, nonce, id } = message;
  const before = earlier.at(-1);
  const last = chunks.at(-1) ?? new Uint8Array(0);
  switch (lie) {
    case 'damaged': {
      const copy = last.slice();
      copy[copy.length >> 1] = (copy[copy.length >> 1] ?? 0) ^ 1;
      return [{ ...message, parts: [...chunks.slice(0, -1), copy] }];
    }
    case 'empty':
      return [{ ...message, parts: chunks.map(() => new Uint8Array(0)) }];
    case 'cut off':
      return [{ ...message, parts: [...chunks.slice(0, -1), last.subarray(0, last.length - 5)] }];
    case 'short':
      return chunks.length < 2 ? null : [{ ...message, parts: chunks.slice(0, 1) }];
    case 'reordered':
      return chunks.length < 2 ? null : [{ ...message, parts: chunks.toReversed() }];
    case 'overlapping':
      return [{ ...message, parts: [...chunks, ...chunks] }];
    case 'stale':
      return before === undefined ? null : [{ ...before, nonce, id }];
    case 'wrong term before':
      // Valid chunks, but not the requested ones.
      return before === undefined ? null : [{ ...message, parts: [...before.parts, ...chunks] }];
    case 'old session': {
      const old = earlier.filter((answer) => answer.nonce !== nonce).map((answer) => ({ ...answer, id }));
      return old.length === 0 ? null : [...old, message];
    }
    case 'silent':
      return [];
    default:
      return null;
  }
}
