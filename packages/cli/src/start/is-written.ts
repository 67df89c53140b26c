import { stat } from 'node:fs/promises';

/** Returns true if the file exists and is not empty. A process that is killed while creating a file leaves it empty. */
export async function isWritten(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => null);
  return found !== null && found.size > 0;
}
