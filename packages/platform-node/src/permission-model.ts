/* Explains the refusals of `node --permission`. */

interface Denial extends Error {
  readonly code?: string;
  /** It is empty for a function that the model disables altogether, and missing in the errors of sockets. */
  readonly permission?: string;
  readonly resource?: string;
  readonly syscall?: string;
}

const FLAG_BY_PERMISSION: Readonly<Record<string, string>> = {
  FileSystemRead: '--allow-fs-read',
  FileSystemWrite: '--allow-fs-write',
  WorkerThreads: '--allow-worker',
  ChildProcess: '--allow-child-process',
  Net: '--allow-net',
};
/** Bounds the search, because causes can form a cycle. */
const MAX_CAUSES = 8;

/**
 * Returns what the permission model has denied and which flag helps, if such a denial has caused the error.
 * Otherwise it returns null.
 */
export function explainDenial(error: unknown): string | null {
  let cause = error as Denial | null | undefined;
  for (let depth = 0; cause && depth < MAX_CAUSES; depth++, cause = cause.cause as Denial) {
    if (cause.code !== 'ERR_ACCESS_DENIED') continue;
    const { permission = cause.syscall && 'Net', resource } = cause;
    const flag = FLAG_BY_PERMISSION[permission ?? ''];
    if (flag === undefined)
      return `Node's permission model denies a call (${cause.message}): start Node.js without --permission and --permission-audit`;
    return flag.includes('-fs-') && resource
      ? `Node's permission model denies access to ${resource}: start Node.js with ${flag} for that path`
      : `Node's permission model denies access: start Node.js with ${flag}`;
  }
  return null;
}
