import { type ErrorCode, SmaltiError, silentLogger } from '@smalti/core';
import { onTestFinished, vi } from 'vitest';
import { Connection } from '../src/connection.ts';
import type { LinkOptions } from '../src/link.ts';
import type { ClientPlatform, SocketEvents } from '../src/platform.ts';
import {
  decodeClientFrame,
  encodeNodeFrame,
  type Hello,
  type OutgoingReply,
  type Request,
  toWireFailure,
} from '../src/protocol/frames.ts';
import { SmaltiClient } from '../src/smalti-client.ts';

export const advance = (ms: number) => vi.advanceTimersByTimeAsync(ms);

export function grantSession({ openSession }: Request): OutgoingReply | undefined {
  return openSession == null ? undefined : { answer: { results: [new Uint8Array(32)] } };
}

/**
 * A real client on fake timers, and nodes whose behaviour a test sets. The nodes themselves answer hellos,
 * pings and ticket renewals.
 */
export class ScriptedNodes {
  /** Returns the error with which a node answers a hello; undefined accepts the client. */
  judge: (hello: Hello, url: string) => ErrorCode | undefined = () => undefined;
  /**
   * Returns the reply to any other request, if there is one. By default only a request for a client session
   * gets one.
   */
  respond: (request: Request, url: string, connection: number) => OutgoingReply | undefined = grantSession;
  isReachable: (url: string) => boolean = () => true;
  hasLeader: (connection: number, url: string) => boolean = () => true;
  applied: (connection: number) => number = () => 0;
  /** The addresses at which a connection attempt gets no answer at all. */
  readonly blackHoles = new Set<string>();
  /** The numbers of the connections that the client has not closed, counted from 1. */
  readonly openSockets = new Set<number>();
  isStalled: (url: string) => boolean = () => false;
  /** The protocol version that the nodes choose. */
  version = 1;
  isSilent = false;
  /** The numbers of the connections on which the nodes send nothing. */
  readonly silentSockets = new Set<number>();
  roundTripMs = 2;
  ticketLifeMs = 0;
  /** The subject that the nodes report. */
  principal = '';
  /** How long a node validates the ticket of a renewal. It refuses other renewals during that time. */
  validationMs = 0;
  /** If set, the client's timers fire only at multiples of this, as in a hidden tab. */
  timerStepMs = 0;
  readonly requests: Request[] = [];
  readonly hellos: Hello[] = [];
  /** The tickets of the renewals that a node has accepted. */
  readonly renewals: string[] = [];
  readonly pingedAt: number[] = [];
  readonly warnings: string[] = [];
  readonly sockets: SocketEvents[] = [];
  readonly connection: Connection;
  readonly client: SmaltiClient;

  constructor(options: Partial<LinkOptions> = {}) {
    vi.useFakeTimers({ now: 0 });
    onTestFinished(() => void vi.useRealTimers());
    const platform: ClientPlatform = {
      clock: {
        now: () => Date.now(),
        wallNow: () => Date.now(),
        setTimer: (ms, fire) => {
          const step = this.timerStepMs || 1;
          const timer = setTimeout(fire, Math.ceil((Date.now() + ms) / step) * step - Date.now());
          return { cancel: () => clearTimeout(timer) };
        },
      },
      random: { next: () => 0.5, bytes: (length) => new Uint8Array(length) },
      logger: { ...silentLogger, warn: (message) => void this.warnings.push(message) },
      dial: (url, events) => this.#dial(url, events),
    };
    this.connection = new Connection(platform, { urls: ['ws://a'], ...options });
    this.client = new SmaltiClient(this.connection);
  }

  get state(): string {
    return this.client.connection.state;
  }

  /** Opens the first connection. Resolves with its error, or with undefined. */
  async open(): Promise<SmaltiError | undefined> {
    let result: { readonly error?: SmaltiError } | undefined;
    this.connection.open({}).then(
      () => (result = {}),
      (error) => (result = { error }),
    );
    while (result === undefined) await advance(10);
    return result.error;
  }

  disconnect(): void {
    this.sockets.at(-1)?.closed();
  }

  #dial(url: string, events: SocketEvents) {
    const number = this.sockets.push(events);
    const reply = (...replies: OutgoingReply[]): void => {
      const frame = encodeNodeFrame({
        replies,
        online: this.hasLeader(number, url),
        stalled: this.isStalled(url),
        applied: this.applied(number),
      }).slice();
      if (!this.isSilent && !this.silentSockets.has(number))
        setTimeout(() => events.received(frame), this.roundTripMs);
    };
    const welcome = () => ({
      welcome: {
        version: this.version,
        cluster: 'c',
        maxCommandBytes: 1e6,
        expiresInMs: this.ticketLifeMs,
        principal: this.principal,
      },
    });
    let isValidating = false;
    const validate = (id: number, ticket: string): void => {
      const accept = (): void => {
        isValidating = false;
        this.renewals.push(ticket);
        reply(welcome(), { id, answer: {} });
      };
      if (isValidating)
        reply({ id, failure: toWireFailure(new SmaltiError('OVERLOADED', 'busy', { retryable: true })) });
      else if (this.validationMs === 0) accept();
      else {
        isValidating = true;
        setTimeout(accept, this.validationMs);
      }
    };
    const serve = (request: Request): boolean => {
      const { id, hello, ping, renew } = request;
      this.requests.push(request);
      if (hello != null) {
        this.hellos.push(hello);
        const code = this.judge(hello, url);
        reply(code ? { closing: toWireFailure(new SmaltiError(code, `refused with ${code}`)) } : welcome());
      } else if (ping != null) {
        this.pingedAt.push(Date.now());
        reply();
      } else if (renew != null) validate(id, renew);
      else {
        const response = this.respond(request, url, number);
        if (response !== undefined) reply({ id, ...response });
      }
      return true;
    };
    this.openSockets.add(number);
    if (!this.blackHoles.has(url))
      setTimeout(() => (this.isReachable(url) ? events.opened() : events.closed()), this.roundTripMs);
    return {
      send: (bytes: Uint8Array) => decodeClientFrame(bytes.slice(), serve),
      close: () => void this.openSockets.delete(number),
    };
  }
}
