/**
 * The part of a connection that commands can inspect and control, including commands sent by other clients.
 */
export interface ClientLink {
  /** The address and port that the client has connected to. */
  readonly localAddress: string;
  /** True while the client waits in a blocking command. */
  readonly blocked: boolean;
  /**
   * The size of the unparsed requests, in bytes. The next two fields are the data that waits in the socket,
   * and all memory held.
   */
  readonly inputBytes: number;
  readonly outputBytes: number;
  readonly held: number;
  readonly bytesRead: number;
  /** When the last data arrived, on the monotonic clock. */
  readonly receivedAt: number;
  /** Starts no further request until the returned function is called. */
  pause(): () => void;
  /**
   * Ends the blocking command as if it had timed out. If `error` is not null, it replaces the reply for a
   * timeout.
   */
  unblock(error: string | null): void;
  /**
   * Calls `undo` if the client, which has ended its input, turns out to have closed altogether before it
   * could read the next reply.
   */
  unlessReading(undo: () => void): void;
  /**
   * Sends a message that answers no request, after the pending replies but ahead of the reply to a blocked
   * command. A client that falls too far behind is disconnected.
   */
  push(message: string): void;
  /** Closes the connection at once, or after its pending replies. */
  kill(afterReplies: boolean): void;
}
