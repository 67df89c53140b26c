import type { KvCommand, KvResult } from '@smalti/keyspace';
import { clearTimeout, performance, setTimeout, type Timeout } from '@smalti/platform-node/internal';
import type { Call, Render, StopReason } from '../context/command.ts';
import type { Position, WaitQueues } from '../context/wait-queues.ts';
import { nullArray, type Protocol } from '../protocol/reply.ts';
import { afterBarrier, afterMessages, withErrorReply } from './ordering.ts';
import { isEmptyResult, readsPending, restrictToKeys, wantsOf } from './pop-demand.ts';
import { type PopResult, putBack, type Refill, toPopResult, withExpiries } from './undo-pop.ts';
import { EXECABORT_PREFIX, inSelectedDb, LOADING_ERROR, send, submit } from './writes.ts';

/** A blocking command that pops from one of several keys. */
export interface BlockingPop {
  /** The command that pops from the first non-empty key. */
  readonly command: KvCommand;
  /** Renders the popped result. */
  readonly render: Render;
  /** Returns the reply for when all keys are empty and the call cannot block. */
  nothing(protocol: Protocol): string;
  /**
   * Returns the command that restores what was popped for a disconnected client, or null if nothing is lost.
   */
  putBack(taken: KvResult): Refill | null;
  /** Rewords an error reply for a client that was blocked. */
  explain?(error: string): string;
}

/**
 * A client that has ended its input gets a result that comes this soon after its request, if it still reads,
 * as `nc -N` does. A client that has waited longer has probably given up. The time is in milliseconds.
 */
export const MAX_HALF_CLOSED_MS = 1_000;

/** The maximum delay of a timer, in milliseconds. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Pops, blocking for up to `timeoutMs` (0 means no limit) while all keys are empty. The command does not
 * block if `timeoutMs` is null, if it is inside a transaction, if it has a sequence number in a client
 * session, or if it reads pending entries.
 */
export function popOrBlock(call: Call, taking: BlockingPop, timeoutMs: number | null): string | null {
  const { command } = taking;
  if (timeoutMs !== null && call.collect === undefined && call.number === undefined && !readsPending(command))
    return call.connection.isServed ? new Waiter(call, taking).start(timeoutMs) : LOADING_ERROR;
  return submit(call, command, (result, plain) => {
    return isEmptyResult(result) ? taking.nothing(call.connection.protocol) : taking.render(result, plain);
  });
}

/**
 * A client in a blocking command. It keeps its position in the wait queues from its arrival until its reply.
 */
class Waiter {
  readonly #call: Call;
  readonly #pop: BlockingPop;
  readonly #command: KvCommand;
  readonly #queues: WaitQueues;
  readonly #position: Position;
  readonly #isContended: boolean;
  #timer: Timeout | undefined;
  /** True once the client has found nothing. */
  #isBlocked = false;
  /** True after the timeout or a disconnect. The result of the pop in flight is then final. */
  #isWaitOver = false;
  readonly #receivedAt: number;
  /** The time on the monotonic clock from which the client cannot be expected to read its reply. */
  #clientGoneAt = Number.POSITIVE_INFINITY;

  constructor(call: Call, taking: BlockingPop) {
    this.#call = call;
    this.#pop = taking;
    this.#receivedAt = call.connection.link.receivedAt;
    this.#command = inSelectedDb(call, taking.command);
    this.#queues = call.connection.server.waitQueues;
    const wants = wantsOf(this.#command);
    this.#isContended = this.#queues.isContended(wants);
    this.#position = this.#queues.join(wants, () => this.#tryPop());
  }

  start(timeoutMs: number): null {
    this.#call.hold((reason) => this.#stop(reason));
    if (timeoutMs > 0)
      this.#timer = setTimeout(() => this.#stop('unblocked'), Math.min(timeoutMs, MAX_TIMER_MS));
    afterMessages(this.#call.connection, this.#command, () => this.#begin());
    return null;
  }

  #begin(): void {
    if (this.#call.connection.hasEnded) this.#finish(this.#emptyReply);
    // A node that has not caught up knows only an old machine version, so it needs the barrier too.
    else if (!this.#isContended && !this.#call.connection.server.gateway.isActivating)
      this.#send(this.#command);
    else {
      afterBarrier(this.#call.connection, (error) => {
        if (error === null) this.#queues.wait(this.#position, true);
        else this.#finish(error);
      });
    }
  }

  /**
   * A key of another type is an error only at first. While the client is blocked, a key may temporarily hold
   * another type.
   */
  #tryPop(): void {
    const { free, invalid } = this.#queues.examine(this.#position);
    const keys = this.#isBlocked ? free : new Set([...free, ...invalid]);
    if (keys.size > 0 && !this.#call.connection.hasEnded) this.#send(restrictToKeys(this.#command, keys));
    else if (!this.#isBlocked) this.#block();
  }

  #send(command: KvCommand): void {
    this.#queues.take(this.#position);
    const call = withErrorReply(this.#call, (error) => this.#finish(error));
    const refusal = send(call, withExpiries(command), (answer, plain) => {
      const popped = toPopResult(command, answer);
      const { result } = popped;
      if (isEmptyResult(result)) this.#block();
      else if (result.kind === 'error') this.#fail(plain(result));
      else this.#deliver(popped, plain);
      return null;
    });
    if (refusal !== null) this.#finish(refusal.replace(EXECABORT_PREFIX, ''));
  }

  #deliver(popped: PopResult, plain: (result: KvResult) => string): void {
    const { connection } = this.#call;
    const refill = this.#clientGoneAt === Number.POSITIVE_INFINITY ? null : this.#pop.putBack(popped.result);
    // A client that seems gone may still read, so it must learn of a change that cannot be undone.
    if (refill !== null) {
      // A later request may select another database.
      const command = inSelectedDb(this.#call, refill);
      const undo = (): void => putBack(connection, command, popped);
      if (performance.now() >= this.#clientGoneAt) {
        undo();
        this.#finish(this.#emptyReply);
        return;
      }
      connection.link.unlessReading(undo);
    }
    this.#finish(this.#pop.render(popped.result, plain) ?? '');
  }

  #block(): void {
    this.#isBlocked = true;
    if (this.#isWaitOver) this.#finish(this.#emptyReply);
    else this.#queues.wait(this.#position, false);
  }

  /** Once the client is blocked, an error ends the wait only if there is something to pop. */
  #fail(text: string): void {
    if (!this.#isBlocked) this.#finish(text);
    else if (this.#queues.examine(this.#position).free.size === 0) this.#block();
    else this.#finish(this.#pop.explain?.(text) ?? text);
  }

  /**
   * Ends the wait after a timeout or a disconnect. The client still gets its first attempt, and the result of
   * a pop in flight.
   */
  #stop(reason: StopReason): void {
    this.#isWaitOver = true;
    // As in Redis, a client that ends its input while it is blocked gets nothing.
    if (reason === 'gone' || (reason === 'inputEnded' && this.#isBlocked)) this.#clientGoneAt = 0;
    else if (reason === 'inputEnded')
      this.#clientGoneAt = Math.min(this.#clientGoneAt, this.#receivedAt + MAX_HALF_CLOSED_MS);
    if (this.#isBlocked && this.#position.isIdle) this.#finish(this.#emptyReply);
  }

  #finish(text: string): void {
    clearTimeout(this.#timer);
    this.#queues.leave(this.#position);
    this.#call.reply(text);
  }

  get #emptyReply(): string {
    return nullArray(this.#call.connection.protocol);
  }
}
