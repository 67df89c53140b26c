import type { Socket } from 'node:net';
import type { Logger } from '@smalti/core';
import { clearTimeout, performance, setTimeout, type Timeout } from '@smalti/platform-node/internal';
import { FREE_BYTES, type ReplyAccount, type ReplyBudget, type ReplyHolder } from '../shares/reply-budget.ts';
import type { RequestAccount, RequestBudget, RequestHolder } from '../shares/request-budget.ts';
import { unfinishedReadsOf } from '../shares/unfinished-reads.ts';
import { changesProtocol } from './commands/connection.ts';
import type { ClientLink } from './context/client-link.ts';
import type { ClientCall } from './context/command.ts';
import { type ConnectionState, joinAddress } from './context/connection-state.ts';
import { runCommand } from './dispatch.ts';
import { scheduleStep } from './execution/time-slices.ts';
import { LOADING_ERROR } from './execution/writes.ts';
import type { RespLimits } from './protocol/limits.ts';
import { failure, type StreamedReply } from './protocol/reply.ts';
import { PRE_AUTH_LIMITS, ProtocolError, RespParser } from './protocol/resp-parser.ts';
import { ReaderProbe } from './reader-probe.ts';
import { ReplyQueue, type ReplyQueueOwner } from './reply-queue.ts';
import type { Flushable, TurnFlusher } from './turn-flusher.ts';

/** The approximate size of one socket write. */
const WRITE_BYTES = 256 * 1024;
/** How long a client may take to read its last replies, in milliseconds. */
const CLOSE_TIMEOUT_MS = 5_000;
/** How long a client may stop reading while a streamed reply holds a snapshot for it, in milliseconds. */
export const MAX_STALL_MS = 60_000;
/**
 * A client whose replies have filled the socket for this long may be writing its whole pipeline first, as
 * redis-py does. Its requests are then buffered, up to `maxClientBytes`, because otherwise both
 * sides would wait for ever.
 */
const READ_AHEAD_AFTER_MS = 1_000;
/** A client is disconnected when this many bytes of push messages wait for it. */
export const MAX_PUSHED_BYTES = 32 * 1024 * 1024;

/**
 * One client connection. Requests start as they are read, and are answered in order. Reading pauses while too
 * many are in flight or the socket's write buffer is full, except for {@link READ_AHEAD_AFTER_MS}.
 */
export class RespConnection implements Flushable, ReplyQueueOwner, RequestHolder, ReplyHolder, ClientLink {
  readonly state: ConnectionState;
  readonly subject = null;
  /** The snapshots of streamed replies have their own limits. */
  readonly keepsOldData = false;
  /** The number of requests started. */
  commands = 0;
  bytesRead = 0;
  bytesWritten = 0;
  receivedAt = 0;
  readonly #socket: Socket;
  readonly #limits: RespLimits;
  readonly #flusher: TurnFlusher;
  readonly #requestAccount: RequestAccount;
  readonly #account: ReplyAccount;
  readonly #logger: Logger;
  #stallTimer: Timeout | undefined;
  readonly #parser: RespParser;
  readonly #replies = new ReplyQueue(this);
  /** Null until a pop is answered after the client has ended its input. */
  #readerProbe: ReaderProbe | null = null;
  /** True while the socket's write buffer is full. */
  #isSocketFull = false;
  #readAheadTimer: Timeout | undefined;
  #readsAhead = false;
  #isFlushDue = false;
  /** True if the connection should close as soon as a reply is sent and no request remains in flight. */
  #isDraining = false;
  #hasRepliedInDrain = false;
  /** True if only the requests of a transaction that has begun are still started. */
  #closesAfterTransaction = false;
  /** A request that waits for the log to open. Later requests wait behind it. */
  #deferredCall: ClientCall | null = null;
  #isAwaitingLog = false;
  /**
   * A request that changes the protocol version. It waits until the earlier replies are encoded, and later
   * requests wait behind it.
   */
  #protocolSwitch: ClientCall | null = null;
  /** The number of calls of {@link pause} that have not been resumed. */
  #pauseCount = 0;
  /** True if no more requests are read. The connection closes once all replies are sent. */
  #isClosing = false;
  #inputEnded = false;
  #hasEnded = false;
  #isReading = false;

  constructor(
    socket: Socket,
    createState: (link: ClientLink) => ConnectionState,
    limits: RespLimits,
    flusher: TurnFlusher,
    requests: RequestBudget,
    replies: ReplyBudget,
    logger: Logger,
  ) {
    this.#logger = logger;
    this.#requestAccount = requests.open(this);
    this.#account = replies.open(this);
    this.state = createState(this);
    this.#socket = socket;
    this.#limits = limits;
    this.#flusher = flusher;
    this.#parser = new RespParser(limits);
    socket.setNoDelay(true);
    socket.setKeepAlive(true, 60_000);
    socket.on('data', (chunk: Buffer) => {
      if (this.#isClosing) return;
      this.bytesRead += chunk.length;
      this.receivedAt = performance.now();
      // Such a client reads nothing until it has sent its whole pipeline.
      if (this.#readsAhead) this.#account.recordProgress();
      this.#requestAccount.received(chunk.length);
      this.state.batcher.onData();
      this.#parser.push(chunk, this.#readsAhead);
      this.#runRequests();
    });
    socket.on('drain', () => {
      this.#isSocketFull = false;
      this.#clearTimers();
      this.#account.update(0);
      this.#requestAccount.recordProgress();
      this.flush();
    });
    // The client has half-closed the connection, and still gets its outstanding replies.
    socket.on('end', () => {
      this.#inputEnded = true;
      this.#replies.stop('inputEnded');
      this.replied();
    });
    // A 'close' event follows, which does the cleanup.
    socket.on('error', () => {});
    socket.on('close', () => {
      this.#replies.stop('gone');
      this.#replies.close();
      this.#clearTimers();
      this.#requestAccount.close();
      this.#account.close();
    });
  }

  get client(): string {
    return this.state.client;
  }

  get localAddress(): string {
    return joinAddress(this.#socket.localAddress, this.#socket.localPort);
  }

  get inputBytes(): number {
    return this.#parser.held;
  }

  get outputBytes(): number {
    return this.#socket.writableLength;
  }

  get blocked(): boolean {
    return this.#replies.isBlocked;
  }

  get held(): number {
    return this.#requestAccount.held + this.#account.queued;
  }

  /**
   * Keeps serving, and closes the connection right after a reply that leaves nothing in flight, before the
   * client can send more. A request that arrives anyway is not started, so the client can safely resend it to
   * another node.
   */
  leave(): void {
    this.#isDraining = true;
  }

  /** Stops reading, and closes the connection once the requests in flight are answered. */
  close(): void {
    this.#isClosing = true;
    this.#replies.stop('unblocked');
    this.replied();
  }

  /**
   * Like {@link close}, but lets a transaction end first. A client would resend it on its next connection,
   * without the `WATCH`.
   */
  closeAfterTransaction(): void {
    this.#closesAfterTransaction = true;
    this.#replies.stop('unblocked');
    this.replied();
  }

  #isPastTransaction(): boolean {
    return this.#closesAfterTransaction && !this.state.transaction.hasBegun;
  }

  hangUp(): void {
    this.#isClosing = true;
  }

  pause(): () => void {
    this.#pauseCount += 1;
    return () => {
      this.#pauseCount -= 1;
      this.replied();
    };
  }

  unblock(error: string | null): void {
    this.#replies.unblock(error);
  }

  unlessReading(undo: () => void): void {
    if (this.#socket.destroyed) undo();
    else {
      this.#readerProbe ??= new ReaderProbe(this.#socket);
      this.#readerProbe.unlessReading(undo);
    }
  }

  push(message: string): void {
    if (this.#isClosing || this.#socket.destroyed) return;
    this.#replies.push(message, this.#protocolSwitch !== null);
    if (this.#replies.pushedBytes <= MAX_PUSHED_BYTES) {
      this.#chargeQueued();
      return;
    }
    this.#logger.warn('closed a Redis connection: the client does not keep up with its messages', {
      client: this.client,
      limit: MAX_PUSHED_BYTES,
    });
    this.destroy();
  }

  kill(afterReplies: boolean): void {
    if (afterReplies) this.hangUp();
    else this.destroy();
  }

  destroy(): void {
    this.#socket.destroy();
    this.#requestAccount.close();
    this.#account.close();
  }

  watchSnapshot({ source }: StreamedReply): () => void {
    if (source === undefined) return () => {};
    const end = (): void => {
      if (this.#socket.destroyed) return;
      this.#logger.warn(
        'closed a Redis connection: its unread replies kept too much overwritten data in memory',
        {
          client: this.client,
        },
      );
      this.destroy();
    };
    return unfinishedReadsOf(this.state.service).add(source, { owner: this, isLimited: false, end });
  }

  replied(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#flusher.schedule(this);
  }

  /** Sends as many ready replies as the socket accepts, and then continues reading. */
  flush(): void {
    this.#isFlushDue = false;
    if (this.#hasEnded || this.#socket.destroyed) return;
    while (!this.#isSocketFull && !this.#isProbing) {
      const text = this.#takeAllowedReplies();
      if (text === '') break;
      if (this.#readerProbe?.isNeeded) void this.#readerProbe.run(text, (rest) => this.#endProbe(rest));
      else this.#write(text);
    }
    if (this.#replies.hasStreams) this.#continueStreams();
    this.#runRequests();
    // A command that blocks after the client has left would take an item that nobody receives.
    if (this.#inputEnded) this.#replies.stop('inputEnded');
    // Unless the connection is stalled, all complete requests have been started.
    const last =
      this.#isClosing ||
      this.#isPastTransaction() ||
      ((this.#inputEnded || this.#isDrainedAndIdle()) && !this.#isStalled());
    if (last && this.#replies.length === 0 && !this.#isProbing) this.#end();
  }

  /** Queued replies share their values with the state, and are copied only when they are written. */
  #takeAllowedReplies(): string {
    if (!this.#replies.isNextReady) return '';
    if (this.#account.admit(Number.POSITIVE_INFINITY, this.#resume)) return this.#replies.take(WRITE_BYTES);
    return this.#replies.take(FREE_BYTES, FREE_BYTES);
  }

  /** Takes this connection's turn at once, before the budget offers its room to the next connection. */
  readonly #resume = (): void => {
    if (this.#replies.nextStream !== null && !this.#isSocketFull) this.#sendPiece();
    else this.flush();
  };

  get #isProbing(): boolean {
    return this.#readerProbe?.isRunning === true;
  }

  #endProbe(rest: string): void {
    this.#write(rest);
    this.flush();
  }

  #write(text: string): void {
    this.#hasRepliedInDrain = this.#isDraining;
    this.bytesWritten += text.length;
    this.#account.countProduced(text.length);
    this.#isSocketFull = !this.#socket.write(text, 'latin1');
    if (!this.#isSocketFull) return;
    this.#readAheadTimer ??= setTimeout(() => this.#readAhead(), READ_AHEAD_AFTER_MS);
    this.#account.update(this.#socket.writableLength);
  }

  #continueStreams(): void {
    if (this.#isSocketFull) this.#stallTimer ??= setTimeout(() => this.#closeStalled(), MAX_STALL_MS);
    else if (this.#replies.nextStream !== null) scheduleStep(this.#sendPiece);
  }

  readonly #sendPiece = (): void => {
    if (this.#socket.destroyed || this.#isProbing) return;
    if (!this.#account.admit(Number.POSITIVE_INFINITY, this.#resume)) return;
    try {
      const piece = this.#replies.takePiece();
      if (piece !== '') this.#write(piece);
    } catch (error) {
      // A part of the reply may have been sent, so an error reply cannot follow.
      this.#logger.error('closed a Redis connection: computing a reply failed', {
        client: this.client,
        error: String(error),
      });
      this.destroy();
    }
    this.flush();
  };

  /**
   * The snapshot of a streamed reply keeps overwritten and deleted data in memory, so a client must not be
   * allowed to hold the snapshot indefinitely.
   */
  #closeStalled(): void {
    this.#logger.warn('closed a Redis connection: the client stopped reading a large reply', {
      client: this.client,
      stalledMs: MAX_STALL_MS,
    });
    this.destroy();
  }

  #readAhead(): void {
    this.#readsAhead = this.state.authenticated;
    this.#runRequests();
  }

  #clearTimers(): void {
    clearTimeout(this.#stallTimer);
    clearTimeout(this.#readAheadTimer);
    this.#stallTimer = undefined;
    this.#readAheadTimer = undefined;
    this.#readsAhead = false;
  }

  /** Starts the buffered requests, up to the limits. */
  #runRequests(): void {
    // Guard against reentry: a request can be answered while it is being started.
    if (this.#isReading) return;
    this.#isReading = true;
    const { batcher } = this.state;
    batcher.begin();
    try {
      const switching = this.#protocolSwitch;
      if (switching !== null && this.#replies.unanswered === 1) {
        this.#protocolSwitch = null;
        this.#startCall(switching, false);
      }
      while (!this.#isClosing && !this.#isStalled() && !this.#isBlocked()) {
        const early = this.#deferredCall;
        const call = early ?? this.#nextCall();
        if (call === null) break;
        this.#deferredCall = null;
        if (this.#replies.unanswered > 1 && changesProtocol(call)) this.#protocolSwitch = call;
        else this.#startCall(call, early !== null);
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#isClosing = true;
      this.#replies.add([]).reply(failure(`ERR Protocol error: ${error.message}`));
    } finally {
      this.#isReading = false;
      batcher.end(this.#parser.isBetweenRequests && this.#replies.unanswered === batcher.size);
    }
    this.#chargeRequests();
    this.#chargeQueued();
    this.pauseChanged();
  }

  pauseChanged(): void {
    const isBusy = (this.#isStalled() || this.#isInputFull()) && !this.#readsAhead;
    if ((isBusy || this.#requestAccount.isPaused) && !this.#isClosing) this.#socket.pause();
    else if (this.#socket.isPaused()) this.#socket.resume();
  }

  #startCall(call: ClientCall, hasAwaitedGroup: boolean): void {
    const reply = runCommand(call, this.#parser.refusal);
    if (reply === LOADING_ERROR && !hasAwaitedGroup) this.#awaitGroup(call);
    else if (reply !== null) call.reply(reply);
  }

  #chargeRequests(): void {
    const { transaction, batcher, server } = this.state;
    const inputBytes = this.#parser.held + transaction.held;
    const held = inputBytes + this.#replies.requestBytes;
    if (held > server.maxClientBytes && !this.#socket.destroyed) {
      this.#logger.warn('closed a Redis connection: its requests exceed maxClientBytes', {
        client: this.client,
        limit: server.maxClientBytes,
      });
      this.destroy();
    }
    const isBlocked = this.#isSocketFull || this.#replies.isBlocked;
    // Input that the node does not parse yet is not waiting for the client.
    const arriving = !isBlocked && (this.#isStalled() || batcher.isShared) ? 0 : inputBytes;
    this.#requestAccount.update(arriving, held - arriving, isBlocked);
  }

  #chargeQueued(): void {
    const bufferedBytes = this.#isSocketFull ? 0 : this.#socket.writableLength;
    const { pushedBytes, nextStream } = this.#replies;
    const subscribedBytes = this.state.subscriptions?.held ?? 0;
    this.#account.setQueued(pushedBytes + (nextStream?.memory ?? 0) + subscribedBytes + bufferedBytes);
  }

  #nextCall(): ClientCall | null {
    this.#parser.limits = this.state.authenticated ? this.#limits : PRE_AUTH_LIMITS;
    const words = this.#parser.next();
    if (words === null) return null;
    this.commands++;
    if (this.state.transaction.held === 0) this.#requestAccount.completed();
    this.state.activeAt = performance.now();
    return this.#replies.add(words);
  }

  /**
   * Defers a request that has had no effect yet. It is retried once the log is open, or the wait has timed
   * out.
   */
  #awaitGroup(call: ClientCall): void {
    this.#deferredCall = call;
    this.#isAwaitingLog = true;
    void this.state.service.opened().then(() => {
      this.#isAwaitingLog = false;
      this.replied();
    });
  }

  /**
   * Returns true if a reply was sent since {@link leave}, and the client is not in the middle of a request or
   * transaction.
   */
  #isDrainedAndIdle(): boolean {
    return this.#hasRepliedInDrain && this.#parser.isBetweenRequests && !this.state.transaction.hasBegun;
  }

  /**
   * While a request blocks or is in a write batch shared with other clients, later requests are buffered but
   * not started.
   */
  #isBlocked(): boolean {
    return (
      this.#replies.isBlocked ||
      this.state.batcher.isShared ||
      (this.#isPastTransaction() && this.#deferredCall === null)
    );
  }

  #isInputFull(): boolean {
    return this.#isBlocked() && this.#parser.held >= this.#limits.maxOutstandingBytes;
  }

  #isStalled(): boolean {
    return (
      this.#isSocketFull ||
      this.#isAwaitingLog ||
      this.#protocolSwitch !== null ||
      this.#pauseCount > 0 ||
      this.#replies.length >= this.#limits.maxOutstanding ||
      this.#replies.bytes >= this.#limits.maxOutstandingBytes
    );
  }

  #end(): void {
    this.#hasEnded = true;
    // Later requests could not be answered, so they must not run.
    this.#isClosing = true;
    this.#socket.end();
    this.#socket.resume();
    const timer = setTimeout(() => this.#socket.destroy(), CLOSE_TIMEOUT_MS);
    this.#socket.once('close', () => clearTimeout(timer));
  }
}
