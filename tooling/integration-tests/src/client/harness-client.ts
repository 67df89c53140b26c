import { type ClientSocket, Connection, remoteBackend, type SocketEvents } from '@smalti/client/internal';
import type { KvCommand, KvMachine, KvQuery } from '@smalti/collections';
import type { KeyspaceClient } from '@smalti/collections/internal';
import type { RemoteBackend } from '@smalti/collections/internal/backend';
import { SmaltiError, silentMeter } from '@smalti/core';
import { Access, Gateway, type NodeService, TopicBroker, WorkerCounts } from '@smalti/node/internal';
import { CheckedMachine } from '@smalti/raft/internal';
import { ClientConnection, type ClientContext, ReplyBudget, Shares } from '@smalti/server/internal';
import type { SimNode } from '@smalti/simulator';

/**
 * A member from the tests of `@smalti/collections`. Its group is simulated by a single state machine, without
 * Raft.
 */
interface HarnessMember {
  readonly client: KeyspaceClient;
  readonly machine: KvMachine;
  readonly process: SimNode['process'];
  readonly version?: () => number;
}

/** This is longer than any outage in the tests, so only the client's own timeouts end a call. */
const LONG_TIMEOUT = { timeoutMs: 50_000 };
const MAX_COMMAND_BYTES = 4 * 1024 * 1024;

type Callback = (error: unknown, value: unknown) => void;

/**
 * Connects a real client to a real client endpoint on this member, and returns the client's backend. The
 * connection takes no virtual time.
 */
export function connectClient(member: HarnessMember): RemoteBackend {
  const { client, machine, process } = member;
  const { clock, random, logger, ended } = client;
  const soon = (work: () => void): void => void Promise.resolve().then(() => process.run('socket', work));
  const group = adaptToGroup(member);
  const renewals = {
    execute: (command: KvCommand) => client.execute(command),
    ended,
  } as ClientContext['renewals'];
  const nodeClock: ClientContext['clock'] = {
    now: clock.now,
    wallNow: clock.wallNow,
    setTimer(delayMs, fire) {
      if (delayMs > 0) return clock.setTimer(delayMs, fire);
      // Bypass the simulated clock, because its timers do not run while a test awaits a call.
      soon(fire);
      return { cancel() {} };
    },
  };
  const node = {
    group,
    machine,
    online: true,
    ports: { clock, random },
    memory: null,
    metrics: { meter: silentMeter, text: async () => '' },
    electionMinMs: undefined,
    notifyKeyspaceEvents: undefined,
  };
  const gateway = new Gateway(node);
  const service: Partial<NodeService> = {
    ...node,
    checkedMachine: CheckedMachine.of(machine),
    gateway,
    broker: new TopicBroker(node),
    workerCounts: new WorkerCounts(),
  };
  const endpoint: ClientContext = {
    service: service as NodeService,
    group,
    renewals,
    limitedRenewals: renewals,
    random,
    clock: nodeClock,
    access: new Access(),
    maxCommandBytes: MAX_COMMAND_BYTES,
    inputChecker: null,
    serviceHooks: null,
    observers: client.observers,
    queryLimiter: null,
    openConnections: new Set(),
    shares: new Shares(nodeClock),
    replyBudget: new ReplyBudget({ clock: nodeClock, logger, gateway }),
  };
  const connection = new Connection(
    { clock, random, logger, dial: (_, events) => fakeSocketTo(endpoint, soon, events) },
    { urls: ['ws://member'] },
  );
  connection.link.start();
  ended.addEventListener('abort', () =>
    connection.link.close(new SmaltiError('GROUP_CLOSED', 'close() was called on this client')),
  );
  return remoteBackend(connection);
}

/**
 * Stands in for the WebSocket between the real client and the real endpoint. `soon` carries its events, in
 * order and never synchronously.
 */
function fakeSocketTo(
  endpoint: ClientContext,
  soon: (work: () => void) => void,
  events: SocketEvents,
): ClientSocket {
  const connection = new ClientConnection(endpoint, {
    remoteAddress: '127.0.0.1',
    unsentBytes: 0,
    send(frame, written) {
      const copy = new Uint8Array(frame);
      soon(() => events.received(copy));
      soon(written);
    },
    close: () => soon(() => events.closed()),
    defer: soon,
  });
  soon(() => soon(() => events.opened()));
  return {
    send(frame) {
      const copy = Buffer.from(frame);
      soon(() => connection.receive(copy));
    },
    close: () => soon(() => connection.closed()),
  };
}

/**
 * Adapts the member to the subset of `Group` that the endpoint uses. The connection never breaks, so no
 * client session table is needed.
 */
function adaptToGroup({ client, machine, version }: HarnessMember): ClientContext['group'] {
  const applied = () => ({ index: client.applied(), term: 1 });
  const pass = (call: Promise<unknown>, done: Callback): void =>
    void call.then(
      (value) => done(null, value),
      (error) => done(error, null),
    );
  const handle = {
    submit: (command: KvCommand, done: Callback) => pass(client.execute(command, LONG_TIMEOUT), done),
    ask: (query: KvQuery, done: Callback) => pass(client.query(query, 'strong'), done),
    close() {},
  };
  const status = () => ({
    cluster: client.cluster?.() ?? '0'.repeat(32),
    applied: applied(),
    machineVersion: { inForce: version?.() ?? machine.version },
  });
  const group = {
    handle: () => handle,
    openSession: async ({ id }: { readonly id: string }) => id,
    outcome: async () => ({ applied: false }),
    query: client.query,
    closeSession() {},
    status,
    briefStatus: status,
    when: { reaches: (_: 'applied', index: number, options: object) => client.reaches(index, options) },
    get time() {
      return client.time();
    },
  };
  return group as unknown as ClientContext['group'];
}
