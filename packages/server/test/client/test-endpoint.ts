import {
  decodeNodeFrame,
  encodeClientFrame,
  encodePlain,
  type OutgoingRequest,
  PROTOCOL_VERSION,
  type Reply,
} from '@smalti/client/internal';
import { Observers } from '@smalti/collections/internal/backend';
import { type Clock, SmaltiError, silentLogger, type TicketClaims, type TicketGrants } from '@smalti/core';
import { Access, openMember } from '@smalti/node/internal';
import { nodeClock, nodeRandom } from '@smalti/platform-node';
import { beforeAll, onTestFinished } from 'vitest';
import { ClientConnection, type ClientContext, ReplyBudget, Shares } from '../../src/internal.ts';
import { isQuery, type Operation } from './random-operations.ts';

export const PASSWORD = 'a password';
export const TICKET_TTL_MS = 60_000;
export const MAX_COMMAND_BYTES = 64 * 1024;

/** A real group of one, in memory, which the tests of a file share. */
export let member: Awaited<ReturnType<typeof openSilentMember>>;
const openSilentMember = () => openMember({ logger: silentLogger });

/** Opens {@link member} for the calling test file. Several files may share this module. */
export function useMember(): void {
  beforeAll(async () => {
    member = await openSilentMember();
    return () => member.close();
  });
}

/** Returns a ticket for {@link testEndpoint}, whose tickets are plain JSON. */
export function ticketFor(grants: TicketGrants, claims: Partial<TicketClaims> = {}): string {
  return JSON.stringify({ subject: 'ada', expiresAt: TICKET_TTL_MS, grants, ...claims });
}

/** Returns an endpoint without sockets. The test sets its wall clock, which starts at 0. */
export function testEndpoint(observerClock: Clock = nodeClock): ClientContext & { wallMs: number } {
  const access = new Access([PASSWORD]);
  access.tickets = {
    descriptor: { name: 'json', version: '1.0.0', contract: 'ticket-validator', contractVersion: 1 },
    async validate(ticket) {
      if (ticket === 'forged') throw new SmaltiError('DENIED', 'the ticket is forged');
      return JSON.parse(ticket);
    },
  };
  const endpoint = {
    wallMs: 0,
    service: member,
    group: member.group,
    renewals: member.calls,
    access,
    clock: {
      now: () => nodeClock.now(),
      wallNow: () => endpoint.wallMs,
      setTimer: nodeClock.setTimer.bind(nodeClock),
    },
    random: nodeRandom,
    maxCommandBytes: MAX_COMMAND_BYTES,
    limitedRenewals: member.calls,
    shares: new Shares(nodeClock),
    replyBudget: new ReplyBudget({ clock: nodeClock, logger: silentLogger, gateway: member.gateway }),
    inputChecker: null,
    serviceHooks: null,
    observers: new Observers({
      machine: member.machine,
      clock: observerClock,
      random: nodeRandom,
      time: () => member.group.time,
    }),
    queryLimiter: null,
    openConnections: new Set(),
  } as unknown as ClientContext & { wallMs: number };
  return endpoint;
}

/** A client that sends raw protocol requests unchanged, and records every reply. */
export class RawClient {
  readonly connection: ClientConnection;
  readonly replies: Reply[] = [];
  /** The highest log index that the node has revealed. */
  applied = 0;
  /** True if the last frame reported that the node's state has diverged. */
  diverged = false;
  /** The node's ability to serve, as the last frame reported it. */
  health = { online: false, stalled: false };
  /** The watches that the last frame reported as caught up. */
  caughtUp: readonly number[] = [];
  /** True while the node does not read the socket. */
  isPaused = false;
  /** The number of frames that the node has sent. */
  frames = 0;
  sequence = 0;
  onFrame: ((replies: readonly Reply[]) => void) | null = null;
  #unsentBytes = 0;
  #lastId = 100;
  readonly #waiters: (() => void)[] = [];

  constructor(endpoint = testEndpoint()) {
    const client = this;
    this.connection = new ClientConnection(endpoint, {
      remoteAddress: '127.0.0.1',
      get unsentBytes() {
        return client.unsentBytes;
      },
      send: (bytes, written) => {
        const { replies, applied, diverged, caughtUp, online, stalled } = decodeNodeFrame(
          new Uint8Array(bytes),
        );
        this.replies.push(...replies);
        this.frames++;
        this.onFrame?.(replies);
        this.applied = applied;
        this.diverged = diverged;
        this.health = { online, stalled };
        this.caughtUp = caughtUp;
        for (const wake of this.#waiters.splice(0)) wake();
        setImmediate(written);
      },
      pause: (isPaused) => {
        this.isPaused = isPaused;
      },
      close() {},
      defer: (work) => void setImmediate(work),
    });
    onTestFinished(() => this.connection.closed());
  }

  /** The bytes that the node believes to be unsent. */
  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  set unsentBytes(bytes: number) {
    this.#unsentBytes = bytes;
    this.connection.wake();
  }

  /** Connects with a ticket, or else with the password. Resolves after the welcome or the refusal. */
  static async connect(ticket?: string, endpoint?: ClientContext & { wallMs: number }): Promise<RawClient> {
    const client = new RawClient(endpoint);
    const credential = ticket === undefined ? { password: PASSWORD } : { ticket };
    client.send({ hello: { minVersion: PROTOCOL_VERSION, maxVersion: PROTOCOL_VERSION, ...credential } });
    await client.next(() => true);
    return client;
  }

  /** Sends the requests in one frame, and returns the id of the last. */
  send(...requests: OutgoingRequest[]): number {
    this.connection.receive(encodeClientFrame(requests.map((each) => ({ id: ++this.#lastId, ...each }))));
    return this.#lastId;
  }

  /** Resolves with the first reply that matches, or with the one that closes the connection. */
  async next(matches: (reply: Reply) => boolean = () => false): Promise<Reply> {
    for (;;) {
      const found = this.replies.find((reply) => matches(reply) || reply.closing != null);
      if (found !== undefined) return found;
      await new Promise<void>((resolve) => this.#waiters.push(resolve));
    }
  }

  ask(request: OutgoingRequest): Promise<Reply> {
    const id = this.send(request);
    return this.next((reply) => reply.id === id);
  }

  /** Resolves with the secret of a new session. */
  async openSession(): Promise<Uint8Array> {
    return (await this.ask({ openSession: true })).answer?.results[0] as Uint8Array;
  }

  /** Returns the request for an operation. A command takes the session's next sequence number. */
  requestOf(operation: object): OutgoingRequest {
    const bytes = encodePlain(operation);
    if (isQuery(operation as Operation)) return { read: { query: bytes } };
    return { write: { sequence: ++this.sequence, first: true, command: bytes } };
  }

  call(operation: object): Promise<Reply> {
    return this.ask(this.requestOf(operation));
  }
}

/** Returns `ok`, the code of a failure, or `closing` with the code of the reason. */
export function outcomeOf({ failure, closing }: Reply): string {
  return closing != null ? `closing ${closing.code}` : (failure?.code ?? 'ok');
}

export function set(key: string, value = '1'): Operation {
  return { op: 'set', key, value, when: 'always', expiry: 'never', get: false };
}

/** Returns the request that watches a map. */
export function follow(key: string, content: object = { op: 'hall', key, what: 'both' }): OutgoingRequest {
  return { follow: { subject: encodePlain({ key, type: 'hash', content }), index: 0, credit: 1_000_000 } };
}
