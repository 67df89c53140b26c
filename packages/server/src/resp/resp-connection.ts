import type { Socket } from 'node:net';
import type { Logger } from '@smalti/core';
import type { ClientMemory, MemoryHolder } from './client-memory.ts';
import { LOADING } from './commands/calls.ts';
import type { Call } from './commands/command.ts';
import { refuseCommand, runCommand } from './commands/table.ts';
import type { ConnectionState } from './connection-state.ts';
import type { RespLimits } from './limits.ts';
import { failure } from './reply.ts';
import { ReplyQueue, type ReplyQueueOwner } from './reply-queue.ts';
import { ProtocolError, RespParser, STRANGER_LIMITS } from './resp-parser.ts';
import { scheduleStep } from './time-slices.ts';
import type { Flushable, TurnFlusher } from './turn-flusher.ts';

/** Bytes of one write, about. */
const WRITE_BYTES = 256 * 1024;
/** How long a client may take to read its last replies, in milliseconds. */
const FAREWELL_MS = 5_000;
/** How long a client may stop reading while a streamed reply holds a snapshot for it, in milliseconds. */
export const MAX_STALL_MS = 60_000;

/**
 * One client. Its requests are started as they are read and answered in their order. It is not read from while too
 * much of it is under way or its socket is full.
 */
export class RespConnection implements Flushable, ReplyQueueOwner, MemoryHolder {
  readonly state: ConnectionState;
  /** Requests that were started. */
  commands = 0;
  readonly #socket: Socket;
  readonly #limits: RespLimits;
  readonly #flusher: TurnFlusher;
  readonly #memory: ClientMemory;
  readonly #logger: Logger;
  #stallTimer: NodeJS.Timeout | undefined;
  /** What the others were told last. */
  #told = 0;
  readonly #parser: RespParser;
  readonly #replies = new ReplyQueue(this);
  /** The socket takes no more for now. */
  #full = false;
  #marked = false;
  /** It ends with the next reply after which nothing is under way. */
  #leaving = false;
  #answered = false;
  /** A request that waits for the log to be open; nothing after it is begun. */
  #early: Call | null = null;
  #opening = false;
  /** No more requests are read; it ends when all replies have left. */
  #closing = false;
  #inputEnded = false;
  #ended = false;
  #reading = false;

  constructor(
    socket: Socket,
    state: ConnectionState,
    limits: RespLimits,
    flusher: TurnFlusher,
    memory: ClientMemory,
    logger: Logger,
  ) {
    this.#logger = logger;
    this.#memory = memory;
    this.state = state;
    this.#socket = socket;
    this.#limits = limits;
    this.#flusher = flusher;
    this.#parser = new RespParser(limits);
    socket.setNoDelay(true);
    socket.setKeepAlive(true, 60_000);
    socket.on('data', (chunk: Buffer) => {
      if (this.#closing) return;
      this.state.run.heard();
      this.#parser.push(chunk);
      this.#read();
    });
    socket.on('drain', () => {
      this.#full = false;
      this.#clearStallTimer();
      this.flush();
    });
    // The client sends no more, and still gets what it asked for.
    socket.on('end', () => {
      this.#inputEnded = true;
      this.#replies.stop(true);
      this.replied();
    });
    // 'close' follows, and is all there is to do.
    socket.on('error', () => {});
    socket.on('close', () => {
      this.#replies.stop(true);
      this.#replies.close();
      this.#clearStallTimer();
      this.#weigh(0);
    });
  }

  get client(): string {
    return this.state.client;
  }

  /** True while the client waits in a blocking command. */
  get blocked(): boolean {
    return this.#replies.waits;
  }

  get held(): number {
    if (this.#socket.destroyed) return 0;
    const { transaction } = this.state;
    return this.#parser.held + this.#replies.held + transaction.held + this.#socket.writableLength;
  }

  /**
   * Answers what comes, and ends the connection right after a reply, when nothing is under way: its client has had no time to ask
   * for more. What comes all the same is not begun, so that it can be sent again elsewhere.
   */
  leave(): void {
    this.#leaving = true;
  }

  /** Reads no more, and ends the connection when what is under way was answered. */
  close(): void {
    this.#closing = true;
    this.#replies.stop(false);
    this.replied();
  }

  hangUp(): void {
    this.#closing = true;
  }

  destroy(): void {
    this.#socket.destroy();
    this.#weigh(0);
  }

  replied(): void {
    if (this.#marked) return;
    this.#marked = true;
    this.#flusher.mark(this);
  }

  /** Sends the replies that are next, as many as the socket takes; then reads on. */
  flush(): void {
    this.#marked = false;
    if (this.#ended || this.#socket.destroyed) return;
    while (!this.#full) {
      const text = this.#replies.take(WRITE_BYTES);
      if (text === '') break;
      this.#write(text);
    }
    if (this.#replies.hasStreams) this.#continueStreams();
    this.#read();
    // What is not stalled has started all requests that were whole.
    const last = this.#closing || ((this.#inputEnded || this.#isQuiet()) && !this.#stalled());
    if (last && this.#replies.length === 0) this.#end();
  }

  #write(text: string): void {
    this.#answered = this.#leaving;
    this.#full = !this.#socket.write(text, 'latin1');
  }

  #continueStreams(): void {
    if (this.#full) this.#stallTimer ??= setTimeout(() => this.#closeStalled(), MAX_STALL_MS);
    else if (this.#replies.nextStream !== null) scheduleStep(this.#sendPiece);
  }

  readonly #sendPiece = (): void => {
    if (this.#socket.destroyed) return;
    try {
      const piece = this.#replies.takePiece();
      if (piece !== '') this.#write(piece);
    } catch (error) {
      // A part of the reply may have left, so an error reply cannot follow.
      this.#logger.error('closed a Redis connection: computing a reply failed', {
        client: this.client,
        error: String(error),
      });
      this.destroy();
    }
    this.flush();
  };

  /** The snapshot of a streamed reply keeps overwritten and deleted data in memory, so a client cannot hold it indefinitely. */
  #closeStalled(): void {
    this.#logger.warn('closed a Redis connection: the client stopped reading a large reply', {
      client: this.client,
      stalledMs: MAX_STALL_MS,
    });
    this.destroy();
  }

  #clearStallTimer(): void {
    clearTimeout(this.#stallTimer);
    this.#stallTimer = undefined;
  }

  /** Starts the requests that are there, up to the bounds. */
  #read(): void {
    // A reply can be given while its request is being started.
    if (this.#reading) return;
    this.#reading = true;
    const { run } = this.state;
    run.begin();
    try {
      while (!this.#closing && !this.#stalled() && !this.#waits()) {
        const early = this.#early;
        const call = early ?? this.#next();
        if (call === null) break;
        this.#early = null;
        const { refusal } = this.#parser;
        const reply = refusal === null ? runCommand(call) : refuseCommand(call, failure(`ERR ${refusal}`));
        if (reply === LOADING && early === null) this.#awaitGroup(call);
        else if (reply !== null) call.reply(reply);
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#closing = true;
      this.#replies.add([]).reply(failure(`ERR Protocol error: ${error.message}`));
    } finally {
      this.#reading = false;
      run.end(this.#parser.between && this.#replies.unanswered === run.size);
    }
    if ((this.#stalled() || this.#hasEnough()) && !this.#closing) this.#socket.pause();
    else if (this.#socket.isPaused()) this.#socket.resume();
    this.#weigh(this.held);
  }

  #weigh(held: number): void {
    const by = held - this.#told;
    if (by === 0) return;
    this.#told = held;
    this.#memory.changed(by);
  }

  #next(): Call | null {
    this.#parser.limits = this.state.authenticated ? this.#limits : STRANGER_LIMITS;
    const words = this.#parser.next();
    if (words === null) return null;
    this.commands++;
    return this.#replies.add(words);
  }

  /** Nothing of the request has happened: it is begun again when the log is open, or has taken too long for anybody to wait. */
  #awaitGroup(call: Call): void {
    this.#early = call;
    this.#opening = true;
    void this.state.service.opened().then(() => {
      this.#opening = false;
      this.replied();
    });
  }

  /** True if its client has just got all that it has asked for. */
  #isQuiet(): boolean {
    return this.#answered && this.#parser.between && !this.state.transaction.open;
  }

  /** While a request waits, or shares an entry with those of others, what follows it is read and not begun. */
  #waits(): boolean {
    return this.#replies.waits || this.state.run.isShared;
  }

  #hasEnough(): boolean {
    return this.#waits() && this.#parser.held >= this.#limits.maxOutstandingBytes;
  }

  #stalled(): boolean {
    return (
      this.#full ||
      this.#opening ||
      this.#replies.length >= this.#limits.maxOutstanding ||
      this.#replies.bytes >= this.#limits.maxOutstandingBytes
    );
  }

  #end(): void {
    this.#ended = true;
    // Nobody would get an answer to what still comes: it does not happen.
    this.#closing = true;
    this.#socket.end();
    this.#socket.resume();
    const timer = setTimeout(() => this.#socket.destroy(), FAREWELL_MS);
    this.#socket.once('close', () => clearTimeout(timer));
  }
}
