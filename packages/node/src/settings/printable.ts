import { printable } from '@smalti/platform-node/internal';

export { printable };

/**
 * Like {@link printable}, but keeps keys apart: it also escapes backslashes, and a last space, which a
 * table's padding would hide.
 */
export function printableKey(key: string): string {
  return printable(key.replaceAll('\\', '\\\\')).replace(/ $/, '\\u0020');
}
