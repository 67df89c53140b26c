/**
 * Like `ownBytes`, for views that all share the buffer of the first view. They are copied together or not at
 * all.
 */
export function ownPieces(pieces: readonly Uint8Array[]): readonly Uint8Array[] {
  const [first] = pieces;
  if (first === undefined) return pieces;
  let bytes = 0;
  for (const piece of pieces) bytes += piece.length;
  if (2 * bytes >= first.buffer.byteLength) return pieces;
  const memory = new Uint8Array(bytes);
  let at = 0;
  return pieces.map((piece) => {
    memory.set(piece, at);
    at += piece.length;
    return memory.subarray(at - piece.length, at);
  });
}
