/**
 * The network between nodes, as a transport sees it. Two nodes have one link in each direction, with one or
 * more lanes.
 */
export interface Medium {
  /**
   * Carries a message of `bytes` bytes. `deliver` is called on arrival, never synchronously, and never for a
   * lost message. Messages in one direction and lane arrive in order. After a loss, nothing more arrives in
   * that direction until the link is reset, so the stream has no gaps.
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
   * Calls `listener` when the link between two nodes is reset. As after a TCP timeout, both ends lose their
   * connection and all messages in flight. Returns a function that unsubscribes.
   */
  onCut(listener: (a: string, b: string) => void): () => void;
}
