/** The port (injected interface) for randomness. */
export interface Random {
  /** A number in [0, 1), for jitter and choices. Not for secrets. */
  next(): number;
  /**
   * Returns `length` unpredictable bytes, for ids and nonces. In the simulator they are predictable by
   * design.
   */
  bytes(length: number): Uint8Array;
}
