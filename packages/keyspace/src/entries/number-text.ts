import { compact, type KvInteger } from '../machine/integer.ts';

const view = new DataView(new ArrayBuffer(8));

/**
 * Eight characters for a number, which is not NaN: `<` on them is `<` on the numbers, and -0 is 0. What comes after them in a
 * string decides between equal numbers.
 */
export function scoreOrder(score: number): string {
  // Adding 0 makes 0 of -0.
  view.setFloat64(0, score + 0);
  const negative = view.getUint8(0) >= 0x80;
  const high = view.getUint32(0);
  const low = view.getUint32(4);
  return negative ? characters(~high, ~low) : characters(high | 0x8000_0000, low);
}

function characters(high: number, low: number): string {
  return String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 0xff,
    (high >>> 8) & 0xff,
    high & 0xff,
    low >>> 24,
    (low >>> 16) & 0xff,
    (low >>> 8) & 0xff,
    low & 0xff,
  );
}

/** The 8 characters that a sorted set keeps of a score, before the value of the member: each number has its own, -0 too. */
export function scoreText(score: number): string {
  view.setFloat64(0, score, true);
  let text = '';
  for (let at = 0; at < 8; at++) text += String.fromCharCode(view.getUint8(at));
  return text;
}

/** Eight characters for when something expires. */
export function expiryText(at: KvInteger): string {
  view.setBigInt64(0, BigInt(at));
  return characters(view.getUint32(0), view.getUint32(4));
}

/** When something expires, by the eight characters at that place of a text. */
export function expiryIn(text: string, from: number): KvInteger {
  for (let at = 0; at < 8; at++) view.setUint8(at, text.charCodeAt(from + at));
  return compact(view.getBigInt64(0));
}

/** The score that a text of a sorted set begins with. */
export function scoreOf(text: string): number {
  for (let at = 0; at < 8; at++) view.setUint8(at, text.charCodeAt(at));
  return view.getFloat64(0, true);
}
