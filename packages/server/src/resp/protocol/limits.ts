import { MAX_INPUT_VALUES } from '@smalti/core-internal';
import type { RequestLimits } from './resp-parser.ts';

/** The limits on the RESP server's memory, and what happens when each is reached. */
export interface RespLimits extends RequestLimits {
  /** The maximum number of connections. Further ones get an error and are closed. */
  readonly maxConnections: number;
  /** The number of unanswered commands at which the server stops reading from a connection. */
  readonly maxOutstanding: number;
  /**
   * The bytes of unanswered arguments and queued replies at which the server stops reading from a connection.
   */
  readonly maxOutstandingBytes: number;
  /**
   * The node's budget for requests. A connection that holds more by itself is closed. Default: an eighth of
   * the heap limit.
   */
  readonly maxClientBytes?: number | undefined;
  /**
   * The maximum bytes of values in a list reply that is not streamed, such as that of `EXEC` or `LPOP`. A
   * larger reply is refused.
   */
  readonly maxReplyBytes: number;
}

/** The defaults. A node derives `maxBulkBytes` from `maxCommandBytes`. */
export const DEFAULT_RESP_LIMITS: RespLimits = Object.freeze({
  maxBulkBytes: 4 * 1024 * 1024,
  maxArguments: MAX_INPUT_VALUES,
  maxRequestBytes: 16 * 1024 * 1024,
  maxConnections: 10_000,
  maxOutstanding: 1_024,
  maxOutstandingBytes: 8 * 1024 * 1024,
  maxReplyBytes: 64 * 1024 * 1024,
});
