/**
 * A wrapper that drops or invents an optional member still satisfies its type, but changes what the runtime
 * does. The members come from the source of `core`, so a new one fails here until its wrappers pass it on.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { autoSync } from '@smalti/auto-sync';
import { declareBorrower, silentLogger, toPeerId } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { nodePlatform } from '@smalti/platform-node';
import { CheckedMachine, checkedTransport } from '@smalti/raft/internal';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { describe, expect, it, vi } from 'vitest';
import { withLoggedWarnings } from '../../src/archive/open-archive.ts';
import { FileWatch } from '../../src/data-directory/file-watch.ts';
import { StartWatch } from '../../src/data-directory/start-watch.ts';
import { WatchedDisk, withholdWrites } from '../../src/data-directory/watched-stores.ts';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';
import { WatchedLeases } from '../../src/runtime/watched-leases.ts';

// biome-ignore lint/suspicious/noExplicitAny: the members are known only when the test runs
type Any = any;

interface Member {
  readonly name: string;
  readonly isMethod: boolean;
}

/** Returns the optional members of each interface among the contracts and ports that has any. */
function readOptionalMembers(): Map<string, Member[]> {
  const source = join(import.meta.dirname, '../../../core/src');
  const text = ['contracts', 'ports']
    .flatMap((folder) => readdirSync(join(source, folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8'))
    .join('\n');
  const contracts = new Map<string, Member[]>();
  for (const [, contract = '', body = ''] of text.matchAll(/^(?:export )?interface (\w+)(.*?)^}/gms)) {
    const members = [...body.matchAll(/^ {2}(?:readonly )?(\w+)\?(.)/gm)];
    if (members.length > 0)
      contracts.set(
        contract,
        members.map(([, name = '', next]) => ({ name, isMethod: next !== ':' })),
      );
  }
  return contracts;
}

const platform = nodePlatform({ logger: silentLogger });
const fileWatch = new FileWatch(platform);
const CHUNK = 'ab'.repeat(32);
const noop = (): void => {};

/** Returns an object with the members of `target`, without the optional ones of its contract. */
function requiredOf(target: object, contract: string): Any {
  const optional = CONTRACTS.get(contract)?.map(({ name }) => name) ?? [];
  const names = [target, Object.getPrototypeOf(target)].flatMap(Object.getOwnPropertyNames);
  return Object.fromEntries(
    names
      .filter((name) => name !== 'constructor' && !optional.includes(name))
      .map((name) => [name, Reflect.get(target, name)])
      .map(([name, value]) => [name, typeof value === 'function' ? value.bind(target) : value]),
  );
}

function open(kind: 'logStore' | 'checkpointStore', plugin: object): Promise<Any> {
  return new NodePlugins().open(kind, () => plugin, platform);
}

function wrapTransport(members: object): Any {
  const descriptor = { name: 'wires', version: '1.0.0', contract: 'transport', contractVersion: 1 };
  return checkedTransport({ descriptor, address: '', maxMessageBytes: 1, ...members } as Any, platform, noop);
}

/** Returns the events that a transport gets in place of the runtime's `events`. */
function wrapEvents(events: object): Any {
  const attach = vi.fn((_credentials: unknown, _events: unknown) => ({ close: noop }));
  wrapTransport({ attach }).attach({}, events);
  return attach.mock.calls[0]?.[1];
}

const peer = { id: 'n2', incarnation: '01', boot: '02', cluster: null, address: '' };
const bond = { peer, group: CHUNK, protocol: 1 };

function wrapMachine(members: object): Any {
  const codec = { encode: noop, decode: noop };
  const required = { descriptor: { name: 'notes' }, commands: codec, queries: codec, results: codec };
  return CheckedMachine.of({ ...required, ...members } as Any);
}

/** Each function gives a plugin these optional members, and returns what the runtime sees of that plugin. */
const WRAPPERS: Record<string, (members: object) => Any> = {
  async SnapshotStore(members) {
    const required = requiredOf(new MemorySnapshotStore(platform), 'SnapshotStore');
    const store = await open('checkpointStore', {
      ...required,
      get: declareBorrower(required.get),
      ...members,
    });
    return new WatchedLeases(store, platform.clock).store;
  },
  async LogStore(members) {
    const required = requiredOf(memoryStore({ ...platform, node: toPeerId('n1') }), 'LogStore');
    const store = await open('logStore', { ...required, ...members });
    withholdWrites(store, fileWatch);
    return store;
  },
  Disk: (members) => new WatchedDisk({ location: 'data', ...members } as Any, fileWatch),
  DiskFile(members) {
    const watch = new StartWatch('data', { setTimer: () => ({ cancel: noop }) }, silentLogger);
    return watch.trackFile(members as Any);
  },
  CheckpointArchive: (members) => withLoggedWarnings(members as Any, silentLogger),
  Transport: wrapTransport,
  TransportGroup: (members) => wrapTransport({ attach: () => ({ close: noop, ...members }) }).attach({}, {}),
  BondEvents: wrapEvents,
  Bond(members) {
    const bonded = vi.fn();
    wrapEvents({ bonded }).bonded({ ...bond, ...members });
    return bonded.mock.calls[0]?.[0];
  },
  StateSync: (members) => autoSync([{ ...requiredOf(logReplay(), 'StateSync'), ...members }]),
  StateMachine: wrapMachine,
  BatchingMachine: wrapMachine,
  TimedMachine: wrapMachine,
  CalendarMachine: wrapMachine,
  SnapshotStateMachine: wrapMachine,
  Snapshot: (members) => wrapMachine({ createSnapshot: () => members }).createSnapshot(1),
};

/** A node passes the objects of these contracts on as they are, or creates them itself. */
const UNWRAPPED = [
  ...['Clock', 'Hasher', 'Meter', 'Pacer', 'Platform', 'Scheduler'],
  ...[
    'ApplyContext',
    'ArchiveObject',
    'DiskLock',
    'Link',
    'LinkEvents',
    'LogWrite',
    'TicketClaims',
    'TicketGrants',
  ],
  ...['SyncProvider', 'SyncSession', 'SyncProgress', 'SnapshotView', 'SnapshotWriter'],
  ...['SyncContext', 'SyncProviderContext', 'SyncSessionContext'],
];

/** A value for each property whose type is not boolean. */
const VALUES: Record<string, unknown> = {
  checkpointVersion: 2,
  record: { bytes: Uint8Array.of(1) },
  warnings: ['a lifecycle rule deletes objects'],
  reachedWithinMs: 7,
  pulse: { heardAt: 1, answeredAt: 2 },
  version: 3,
  oldestVersion: 2,
  overlayBytes: 5,
};
/** The arguments and the result of each method whose wrapper checks them. */
const CALLS: Record<string, { readonly args?: unknown[]; readonly result?: unknown }> = {
  hasTree: { result: true },
  getNow: { result: null },
  getMany: { args: [[CHUNK], noop, noop] },
  arriving: { args: [bond, 'bulk'] },
  objected: { args: [bond] },
  applyBatch: { args: [[], []], result: [] },
  nextDeadline: { result: null },
  calendarLead: { result: null },
  openSnapshot: { result: null },
  close: { args: [] },
  spans: { result: [] },
  appendFrom: { args: [{ next: () => false }] },
  finishAppending: { result: true },
};
/** The value that a wrapper shows for an absent property, which is the default that its contract states. */
const DEFAULTS: Record<string, unknown> = {
  warnings: [],
  version: 1,
  oldestVersion: 1,
  freshResults: false,
  overlayBytes: 0,
  needsPaging: false,
  isPaged: false,
};
/** These methods are always present, because the wrapper needs them for its own work. */
const ALWAYS_PRESENT = [
  'onFault',
  'arriving',
  'objected',
  'close',
  'finishAppending',
  'stored',
  'withArchive',
];
/** `CheckedMachine` calls these methods itself, around `apply`. */
const CALLED_BY_WRAPPER = ['beginBatch', 'endBatch'];
/** The wrapped strategy is itself a child of `autoSync`. */
const SET_BY_WRAPPER = ['children'];

const CONTRACTS = readOptionalMembers();

it('knows how a node treats each contract that has optional members', () => {
  expect([...CONTRACTS.keys()].sort()).toEqual([...Object.keys(WRAPPERS), ...UNWRAPPED].sort());
});

describe.each(Object.entries(WRAPPERS))('the wrappers of a %s', (contract, wrap) => {
  const members = (CONTRACTS.get(contract) ?? []).filter(
    ({ name }) => ![...CALLED_BY_WRAPPER, ...SET_BY_WRAPPER].includes(name),
  );

  it.each(members)('pass on $name', async ({ name, isMethod }) => {
    if (name === 'readHashedFor') {
      // It names the file's `readAt`, which the wrapper replaces.
      const file = wrap({ readAt: noop, readHashed: noop, readHashedFor: noop });
      expect(file.readHashedFor).toBe(file.readAt);
      return;
    }
    if (!isMethod) {
      for (const value of name in VALUES ? [VALUES[name]] : [true, false])
        expect(await wrap({ [name]: value })).toMatchObject({ [name]: value });
      return;
    }
    const { args = [noop], result } = CALLS[name] ?? {};
    const method = vi.fn(() => result);
    const wrapped = await wrap({ [name]: declareBorrower((..._args: unknown[]) => method()) });
    expect(wrapped[name]).toBeTypeOf('function');
    // A generator does nothing before its first step.
    wrapped[name](...args)?.next?.();
    expect(method).toHaveBeenCalledOnce();
  });

  it.each(members.filter(({ name }) => !ALWAYS_PRESENT.includes(name)))(
    'do not invent $name',
    async ({ name }) => {
      expect((await wrap({}))[name]).toEqual(DEFAULTS[name]);
    },
  );
});
