import { MAX_CALLS_PER_LANE } from '@smalti/client/internal';
import { Fifo } from '@smalti/keyspace/internal';

/** The size of a part of a result besides its text. */
const PART_OVERHEAD_BYTES = 8;

interface PostponedReply {
  /** Null if the size of the reply is unknown. */
  readonly result: object | null;
  readonly send: () => void;
  /** Is called instead of `send` if the connection ends first. */
  readonly drop?: (() => void) | undefined;
}

interface PostponedRepliesDeps {
  /** See `Outbox.allowsReply`. */
  allowsReply(bytes: number): boolean;
  /** Returns true if the connection has a change feed. */
  hasFeeds(): boolean;
  /** Schedules a call of {@link PostponedReplies.sendAllowed}. */
  wake(): void;
}

/**
 * Holds the keyspace's results that a connection may not encode yet. They mostly share their strings with the
 * state, so they take little memory.
 *
 * The answers keep their order, and a connection that ends drops all that are left. Otherwise a client could
 * receive the answer to a write, repeat an earlier read, and not notice that the read saw the write.
 */
export class PostponedReplies {
  readonly #deps: PostponedRepliesDeps;
  readonly #replies = new Fifo<PostponedReply>();

  constructor(deps: PostponedRepliesDeps) {
    this.#deps = deps;
  }

  get isEmpty(): boolean {
    return this.#replies.size === 0;
  }

  /** True if the client has more calls in flight than its lanes allow. */
  get isOverfull(): boolean {
    return this.#replies.size > 3 * MAX_CALLS_PER_LANE;
  }

  /** Returns true if the budget has room for a result. Null stands for one of unknown size. */
  fits(result: object | null): boolean {
    const { allowsReply } = this.#deps;
    return allowsReply(Number.POSITIVE_INFINITY) || (result !== null && allowsReply(estimateBytes(result)));
  }

  /**
   * Returns true if an answer may be encoded and sent now. A small one waits for the next poll of the feeds,
   * because it must not overtake a large change that a mirror needs.
   */
  maySend(result: object | null): boolean {
    return this.isEmpty && this.fits(this.#deps.hasFeeds() ? null : result);
  }

  /** Adds a reply after {@link maySend} has returned false. */
  add(reply: PostponedReply): void {
    this.#replies.add(reply);
    this.#deps.wake();
  }

  /** Must be called only after the feeds have sent all that the budget allows, and none waits for room. */
  sendAllowed(): void {
    for (
      let next = this.#replies.at(0);
      next !== undefined && this.fits(next.result);
      next = this.#replies.at(0)
    )
      this.#replies.shift()?.send();
  }

  dropAll(): void {
    while (!this.isEmpty) this.#replies.shift()?.drop?.();
  }
}

function estimateBytes(part: unknown): number {
  if (typeof part === 'string') return part.length;
  let bytes = PART_OVERHEAD_BYTES;
  if (typeof part === 'object' && part !== null)
    for (const each of Object.values(part)) bytes += estimateBytes(each);
  return bytes;
}
