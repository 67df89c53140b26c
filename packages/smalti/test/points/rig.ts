import { type ClientSocket, Connection, SmaltiClient, type SocketEvents } from '@smalti/client/internal';
import { Leaks } from '@smalti/config/leaks';
import { type Clock, SmaltiError, silentLogger, type TicketGrants } from '@smalti/core';
import type { Member } from '@smalti/node/internal';
import { Access } from '@smalti/node/internal';
import { ClientConnection, type ClientContext, createClientContext, Shares } from '@smalti/server/internal';
import { expect, onTestFinished } from 'vitest';
import type { Smalti } from '../../src/index.ts';
import { CLUSTER_INTERNALS, type ClusterInternals } from '../../src/testing/cluster-internals.ts';
import { type TestCluster, testCluster } from '../../src/testing.ts';

const SOCKET_LATENCY_MS = 1;
const PEER_LATENCY_MS = 2;
/**
 * The second follower receives the log this much later than it was sent, so a client that moves there is
 * ahead of it.
 */
const LAGGING_PEER_MS = 9;
/** A client has resent a call through the next node by this time. */
const LATE_MS = 12;
/** Everything in flight has arrived after this time. */
export const SETTLE_MS = 40;

/** The ticket allows the names of `newName`. It is limited, so a node counts what its holder uses. */
const GRANTED_NAMES = ['run*', 'schedule:run*'];
const GRANTS: TicketGrants = {
  write: GRANTED_NAMES,
  lock: GRANTED_NAMES,
  put: GRANTED_NAMES,
  work: GRANTED_NAMES,
};

/**
 * How a connection ends at a frame:
 * - `lost`: the frame does not arrive;
 * - `delivered`: the frame arrives, and no later one;
 * - `late`: only the client notices at once, and the frames that it has sent reach the node after it has
 *   moved on;
 * - `drained`: the frame arrives, and the node asks the client to move, as it does when it stops.
 */
export type Ending = 'lost' | 'delivered' | 'late' | 'drained';

/** Is called when a frame is due, and returns how its connection ends; undefined lets the frame pass. */
export type Tap = (frame: Uint8Array, isFromClient: boolean) => Ending | undefined;

/** Returns the events of an iterator, up to the first one that `isLast` accepts. */
export async function eventsUntil<T>(
  events: AsyncIterable<T>,
  isLast: (event: T) => boolean = () => false,
): Promise<T[]> {
  const all: T[] = [];
  for await (const event of events) if (all.push(event) > 0 && isLast(event)) break;
  return all;
}

/**
 * Three whole nodes with real client endpoints, and sockets that a test can end at any frame. It counts what
 * the nodes keep for callers.
 */
export class Rig {
  readonly cluster: TestCluster;
  readonly time: ClusterInternals['time'];
  /** The order in which a client tries the nodes: a follower, the lagging follower, and the leader. */
  readonly ids: readonly [string, string, string];
  readonly #leaks = new Leaks();
  readonly #endpoints = new Map<string, ClientContext>();
  #runCount = 0;

  static async start(): Promise<Rig> {
    const cluster = await testCluster({ now: 1e12, skipIdleTime: false });
    onTestFinished(() => cluster.close());
    return new Rig(cluster, await cluster.leader());
  }

  private constructor(cluster: TestCluster, leader: string) {
    const { time, nodes } = CLUSTER_INTERNALS.get(cluster) as ClusterInternals;
    this.cluster = cluster;
    this.time = time;
    this.ids = [...(cluster.ids.filter((id) => id !== leader) as [string, string]), leader];
    time.simulation.network.set({ delay: [PEER_LATENCY_MS, PEER_LATENCY_MS] });
    time.simulation.network.setDirection(leader, this.ids[1], { delay: [LAGGING_PEER_MS, LAGGING_PEER_MS] });
    for (const { id, process } of nodes)
      this.#endpoints.set(id, this.#createEndpoint(process?.member as Member));
  }

  get follower(): Smalti {
    return this.cluster.node(this.ids[0]);
  }

  get leader(): Smalti {
    return this.cluster.node(this.ids[2]);
  }

  /** Returns a name that no earlier run on this rig has used. */
  newName(): string {
    return `run${++this.#runCount}`;
  }

  readonly sleep = (ms: number): Promise<void> => this.cluster.sleep(ms);

  /**
   * Returns a client that has not opened its connection yet. It moves to the next node without a pause. Its
   * ticket is `subject`.
   */
  dial(
    subject: string,
    tap: Tap = () => undefined,
  ): { readonly client: SmaltiClient; readonly connection: Connection } {
    const { clock, random } = this.time.portsOf(this.time.simulation.node('client'));
    const connection = new Connection(
      {
        clock: this.#withCountedTimers(clock),
        random: { next: () => 0, bytes: (length) => random.bytes(length) },
        logger: { ...silentLogger, warn: (message) => void this.#leaks.open(`warning: ${message}`) },
        dial: (id, events) => this.#socket(this.#endpoints.get(id) as ClientContext, events, tap),
      },
      { urls: this.ids, ticket: subject },
    );
    return { client: new SmaltiClient(connection), connection };
  }

  get connectionCount(): number {
    return this.#endpoints.values().reduce((sum, { shares }) => sum + shares.pool.used.connections, 0);
  }

  /**
   * Checks that the nodes keep nothing for any caller, apart from what belongs to the connections that are
   * open.
   */
  expectNothingKept(openConnections: number): void {
    const used: Record<string, number> = {};
    const names: string[] = [];
    for (const { shares, service } of this.#endpoints.values()) {
      for (const [resource, amount] of Object.entries(shares.pool.used))
        if (amount !== 0) used[resource] = (used[resource] ?? 0) + amount;
      names.push(...service.broker.names('channel'), ...service.workerCounts.names);
    }
    const { machine, group } = (this.#endpoints.get(this.ids[2]) as ClientContext).service as Member;
    const { leaseEnds, hasLockWaiters } = machine.agenda(group.time ?? 0);
    // A connection has a handle and a timer for its ticket on the node, and a timer that watches it in the
    // client.
    const ofConnection = ['handle', 'timer', 'timer'];
    expect({
      leaks: this.#leaks.remaining.sort(),
      used,
      names,
      leases: [...leaseEnds.keys()],
      hasLockWaiters,
    }).toEqual({
      leaks: ofConnection.flatMap((name) => Array(openConnections).fill(name)),
      used: openConnections === 0 ? {} : { connections: openConnections },
      names: [],
      leases: [],
      hasLockWaiters: false,
    });
  }

  #withCountedTimers(clock: Clock): Clock {
    return { ...this.#leaks.timersOf(clock), continuous: this.#leaks.timersOf(clock.continuous ?? clock) };
  }

  #createEndpoint(member: Member): ClientContext {
    const access = new Access(['a password']);
    access.tickets = {
      descriptor: { name: 'test', version: '1.0.0', contract: 'ticket-validator', contractVersion: 1 },
      validate: async (ticket) => ({
        subject: ticket.split(' ')[0] as string,
        expiresAt: 2e12,
        grants: GRANTS,
      }),
    };
    const clock = this.#withCountedTimers(member.ports.clock);
    const { random } = member.ports;
    const shares = new Shares(member.ports.clock);
    const context = createClientContext({
      service: member,
      group: member.group,
      access,
      clock,
      random,
      shares,
      maxCommandBytes: 2 ** 20,
      logger: silentLogger,
    });
    this.#countResources(member);
    return context;
  }

  #countResources(member: Member): void {
    const leaks = this.#leaks;
    const { machine, group } = member;
    leaks.countFollowers(machine);
    leaks.countReservations(member.gateway);
    const [read, handle, reaches] = [
      machine.read.bind(machine),
      group.handle.bind(group),
      group.when.reaches.bind(group.when),
    ];
    machine.read = (...args) => {
      const result = read(...args);
      return result.kind === 'stream' ? leaks.until('snapshot', result, 'release') : result;
    };
    group.handle = () => leaks.until('handle', handle(), 'close');
    group.when.reaches = (...args) => reaches(...args).finally(leaks.open('wait for a position'));
  }

  #socket(endpoint: ClientContext, events: SocketEvents, tap: Tap): ClientSocket {
    const after = (ms: number, work: () => void): void => {
      this.time.simulation.schedule(ms, 'socket', work);
      this.time.wake();
    };
    /** How long the client's frames are held up; null once they are lost. */
    let heldMs: number | null = 0;
    const end = (lateMs: number | null): void => {
      heldMs = lateMs;
      after(0, events.closed);
      after(lateMs === null ? 0 : lateMs + 2 * SOCKET_LATENCY_MS, () => connection.closed());
    };
    const carry = (frame: Uint8Array, isFromClient: boolean, deliver: (copy: Buffer) => void): void => {
      const copy = Buffer.from(frame);
      after(SOCKET_LATENCY_MS, () => {
        const ending = heldMs === 0 ? tap(copy, isFromClient) : undefined;
        if (ending === 'lost' || ending === 'late') end(ending === 'late' ? LATE_MS : null);
        if (heldMs === 0) deliver(copy);
        else if (heldMs !== null && isFromClient) after(heldMs, () => deliver(copy));
        if (ending === 'delivered') end(null);
        if (ending === 'drained') connection.end(new SmaltiError('OFFLINE', 'the node is stopping'));
      });
    };
    const close = (): void => after(SOCKET_LATENCY_MS, () => heldMs === 0 && end(null));
    const connection: ClientConnection = new ClientConnection(endpoint, {
      remoteAddress: '127.0.0.1',
      unsentBytes: 0,
      send(frame, written) {
        carry(frame, false, (copy) => events.received(new Uint8Array(copy)));
        after(0, written);
      },
      close,
      defer: (work) => after(0, work),
    });
    after(SOCKET_LATENCY_MS, events.opened);
    return { send: (frame) => carry(frame, true, (copy) => connection.receive(copy)), close };
  }
}
