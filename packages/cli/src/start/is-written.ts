import { stat } from 'node:fs/promises';

/** True if the file is there and has something in it: whoever is killed while it makes one leaves it empty. */
export async function isWritten(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => null);
  return found !== null && found.size > 0;
}
