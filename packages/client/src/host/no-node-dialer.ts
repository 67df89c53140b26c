import type { Dial } from '../platform.ts';

/** Stands for `#node-dialer` on hosts other than Node.js, so that their bundles do not include `ws`. */
export async function nodeDialer(_ca: readonly (string | Uint8Array)[] | undefined): Promise<Dial | null> {
  return null;
}
