/**
 * A model of the network between the nodes of a hub. `@smalti/simulator` has one with delays, partitions and
 * resets, and any object of this shape works.
 */
export interface Medium {
  /**
   * Carries a message of `bytes` bytes. `deliver` is called on arrival, never synchronously, and never for a
   * lost message. Messages in one direction and lane arrive in order. After a loss, nothing more arrives in
   * that direction until the link is reset.
   *
   * @param arriving may be called before `deliver`, whenever a part of a slow message has arrived.
   * @returns false if the route is known to be cut or broken, in which case nothing was sent.
   */
  carry(
    from: string,
    to: string,
    bytes: number,
    deliver: () => void,
    lane?: string,
    arriving?: () => void,
  ): boolean;
  /**
   * Calls `listener` when all connections between two nodes are reset at both ends. Returns a function that
   * unsubscribes.
   */
  onCut(listener: (a: string, b: string) => void): () => void;
}
