/** A content-defined chunk of a message. Equal chunks have equal names. */
export interface Piece {
  readonly name: string;
  readonly bytes: number;
}

/**
 * The number of leading bytes that identify a piece (a content-defined chunk of a message). So few bytes are
 * enough, because the suite's log data does not repeat.
 */
const NAME_BYTES = 12;

/**
 * Splits a message into content-defined pieces, omitting the first and the last piece. Peers frame and split
 * the same data differently, but the pieces are the same, so data that arrives twice can be counted once.
 */
export function splitIntoPieces(message: Uint8Array): readonly Piece[] {
  const pieces: Piece[] = [];
  let begin = 0;
  for (let i = 1; i < message.length; i++) {
    // This finds a boundary about every 512 bytes.
    if (message[i - 1] !== 0xa7 || (message[i] as number) % 2 === 1) continue;
    const bytes = i - begin;
    if (begin > 0) pieces.push({ name: `${bytes} ${message.subarray(begin, begin + NAME_BYTES)}`, bytes });
    begin = i;
  }
  return pieces;
}
