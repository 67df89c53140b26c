import { statfs } from 'node:fs/promises';

/**
 * Returns the size of the file system that holds `path`, and the part of it that an unprivileged process can
 * still use, in bytes.
 */
export async function measureVolume(
  path: string,
): Promise<{ readonly free: number; readonly total: number }> {
  const { frsize, bsize, bavail, blocks } = await statfs(path);
  // Blocks are counted in `frsize`, which older runtimes omit. `bsize` is the preferred size of a transfer,
  // and can be far larger.
  const blockBytes = frsize || bsize;
  return { free: bavail * blockBytes, total: blocks * blockBytes };
}
