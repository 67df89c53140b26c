// A *plain* cursor is a hash of the index's definition, a dot and a readable position. Releases up to 0.8.0
// issued no other form, and users have stored them. A state that has no secret yet still issues them.
import { fromBase64Url, toBase64Url } from '../values/base64-url.ts';

/** @param identity the definition of the index. */
export function encodePlainCursor(identity: string, position: string): string {
  return prefixOf(identity) + toBase64Url(position);
}

/**
 * Returns the position, or null if this is no plain cursor of the index. Every position only narrows a range,
 * so a forged one selects no row outside it.
 */
export function decodePlainCursor(identity: string, cursor: unknown): string | null {
  const prefix = prefixOf(identity);
  const isOwn = typeof cursor === 'string' && cursor.startsWith(prefix);
  return isOwn ? fromBase64Url(cursor.slice(prefix.length)) : null;
}

/** Returns the FNV-1a hash of the definition, and a separator. */
function prefixOf(identity: string): string {
  let hash = 0x811c_9dc5;
  for (let i = 0; i < identity.length; i++) hash = Math.imul(hash ^ identity.charCodeAt(i), 0x0100_0193);
  return `${(hash >>> 0).toString(36)}.`;
}
