/** A node whose stores, transport or hooks depart from their contracts. Any uncaught error fails the run. */
import {
  type GroupLog,
  SmaltiError,
  silentLogger,
  silentMeter,
  toGroupId,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { describe, expect, it, vi } from 'vitest';
import { StrategyCodecs } from '../src/catch-up/strategy-codecs.ts';
import { checkedLogStore } from '../src/checked/checked-log-store.ts';
import { checkedSnapshotStore } from '../src/checked/checked-snapshot-store.ts';
import { createNode } from '../src/node.ts';
import { ListMachine } from './machine/support/list-machine.ts';

// biome-ignore lint/suspicious/noExplicitAny: these plugins break their types on purpose
type Any = any;
/** Returns the member that replaces a correct one. */
type Mistake = (correct: Any) => unknown;
/** The mistakes by member, such as `log.write`. */
type Mistakes = Record<string, Mistake>;

function withMistakes<T extends object>(target: T, owner: string, mistakes: Mistakes): T {
  return new Proxy({} as T, {
    get(_, key) {
      const value = Reflect.get(target, key);
      const correct = typeof value === 'function' ? value.bind(target) : value;
      const mistake = mistakes[`${owner}.${String(key)}`];
      return mistake === undefined ? correct : mistake(correct);
    },
  });
}

const boom = (): never => {
  throw new Error('boom');
};
const missing: Mistake = () => undefined;
const throwing: Mistake = () => boom;
const rejecting: Mistake = () => async () => boom();
const asynchronous: Mistake =
  (correct) =>
  async (...args: unknown[]) =>
    correct(...args);
/** Changes the arguments of `done`. */
const withCallbackArguments =
  (change: (value: Any) => unknown[]): Mistake =>
  (correct) =>
  (...args: Any[]) =>
    correct(...args.slice(0, -1), (_: unknown, value: unknown) => args.at(-1)(...change(value)));
const resolving: Mistake =
  (correct) =>
  (...args: unknown[]) =>
    new Promise((resolve) => correct(...args.slice(0, -1), (_: unknown, value: unknown) => resolve(value)));

function world(mistakes: Mistakes = {}) {
  const sim = new Simulation({ microtaskTurns: 64 });
  const { ports } = sim.node('n1');
  const logged: string[] = [];
  const note = (text: string) => void logged.push(text);
  const logger = { ...silentLogger, warn: note, error: note, with: () => logger };
  const memory = memoryStore({ ...ports, node: toPeerId('n1') });
  const openGroup = memory.openGroup.bind(memory);
  memory.openGroup = (group, done) =>
    openGroup(group, (error, log) => done(error, withMistakes(log, 'log', mistakes)));
  const store = withMistakes(memory, 'store', mistakes);
  const snapshots = withMistakes(new MemorySnapshotStore(ports), 'snapshots', mistakes);
  const transport: Any = {
    descriptor: { name: 'wires', version: '1.0.0', contract: 'transport', contractVersion: 1 },
    address: 'n1:1',
    maxMessageBytes: 1 << 20,
    attach(_: unknown, events: unknown) {
      transport.events = events;
      return withMistakes({ bonds: [], dial() {}, undial() {}, close() {} }, 'group', mistakes);
    },
    async close() {},
  };
  const open = (options: object = {}) => {
    const node = createNode({
      network: toNetworkId('test'),
      platform: { ...ports, logger, meter: silentMeter },
      store,
      transport: withMistakes(transport, 'transport', mistakes),
    });
    const join = () =>
      node.join({
        keys: [new Uint8Array(16)],
        machine: new ListMachine(),
        sync: [],
        bootstrap: true,
        peers: { n1: 'n1:1' },
        checkpoints: { store: snapshots },
        ...options,
      });
    return { node, join };
  };
  return { sim, ports, store, snapshots, transport, logged, open };
}

/** Uses a node from its start to its end, and returns the message of its first error, or null. */
async function firstError(mistakes: Mistakes, options?: object): Promise<string | null> {
  const { sim, open } = world(mistakes);
  const life = async () => {
    const { node, join } = open(options);
    const use = async () => {
      const group = await join();
      await group.when.online({ timeoutMs: 60_000 });
      await group.execute('a word');
      await group.log?.read(1, 1_000);
      await group.checkpoints.take();
    };
    try {
      await Promise.race([use(), node.failed.then((error) => Promise.reject(error))]);
    } finally {
      await node.close();
    }
  };
  const error = await sim.complete(
    life().then(
      () => null,
      (thrown) => thrown,
    ),
    120_000,
  );
  if (error !== null) expect(error).toBeInstanceOf(SmaltiError);
  return error?.message ?? null;
}

describe('a checkpoint store', () => {
  it.each(['put', 'commit', 'none'])('is named in one warning if %s never calls done', async (method) => {
    const { sim, ports, logged, open } = world({
      [`snapshots.${method}`]: () => (_: unknown, _done: unknown) => {},
    });
    const group = await sim.complete(open().join());
    await sim.complete(group.execute('a word'));
    group.checkpoints.take().catch(() => {});
    await sim.complete(new Promise<void>((resolve) => ports.clock.setTimer(30_000, resolve)), 60_000);
    expect(logged.filter((line) => line.includes('has not called done'))).toEqual(
      method === 'none' ? [] : [expect.stringMatching(`^${method} of `)],
    );
  });
});

describe('a stop', () => {
  const hanging: Mistake = () => (_done: unknown) => {};
  const neverSettling = () => new Promise(() => {});

  /** Closes a node, and returns the state of that call after a minute, with the warnings since the call. */
  async function stop(mistakes: Mistakes, options?: object) {
    const { sim, ports, logged, open } = world(mistakes);
    const { node, join } = open(options);
    await sim.complete((await sim.complete(join())).execute('a word'));
    logged.length = 0;
    let state = 'waiting';
    void node.close().then(() => {
      state = 'closed';
    });
    await sim.complete(new Promise<void>((resolve) => ports.clock.setTimer(60_000, resolve)), 120_000);
    return [state, ...logged];
  }

  it('logs nothing if all plugins close', async () => {
    expect(await stop({})).toEqual(['closed']);
  });

  it('goes on without a transport that does not close, and closes the store', async () => {
    const closeStore = vi.fn((correct) => correct);
    expect(await stop({ 'transport.close': () => neverSettling, 'store.close': closeStore })).toEqual([
      'closed',
      expect.stringMatching(/^close of wires timed out after 5000 ms/),
    ]);
    expect(closeStore).toHaveBeenCalled();
  });

  it.each([
    ['store.close', 'close of @smalti/storage-memory'],
    ['log.close', 'log.close of @smalti/storage-memory'],
    ['snapshots.close', 'close of @smalti/storage-memory'],
  ])('waits for %s, and names it once', async (member, name) => {
    expect(await stop({ [member]: hanging })).toEqual([
      'waiting',
      expect.stringMatching(`^${name} has not finished after 5000 ms`),
    ]);
  });

  it('waits for the last write of the node record, and names it once', async () => {
    let writes = 0;
    const replace = (_bytes: unknown, done: (error: null) => void) => void (writes++ === 0 && done(null));
    expect(await stop({ 'store.record': () => ({ bytes: null, replace }) })).toEqual([
      'waiting',
      expect.stringMatching(/^record.replace of @smalti\/storage-memory has not finished/),
    ]);
  });

  it('waits for a state machine, and names it once', async () => {
    const machine = Object.assign(new ListMachine(), { close: neverSettling });
    expect(await stop({}, { machine })).toEqual([
      'waiting',
      expect.stringMatching(`^close of the state machine ${machine.signature} has not finished`),
    ]);
  });
});

describe('a store', () => {
  const methods = [
    'store.openGroup',
    'store.close',
    'log.write',
    'log.read',
    'snapshots.put',
    'snapshots.commit',
  ];
  const nameOf = (member: string) =>
    `${member.replace(/^(store|snapshots)\./, '')} of @smalti/storage-memory`;

  it.each([
    ['is missing', missing, 'is missing'],
    ['throws', throwing, 'threw instead of passing its error to done: boom'],
    ['rejects', rejecting, 'rejected instead of passing its error to done: boom'],
    ['takes no callback', () => () => {}, 'must call done'],
    ['passes a plain error', withCallbackArguments(() => [new Error('boom')]), 'reported an error: boom'],
    [
      'passes its result first',
      withCallbackArguments(() => [[]]),
      'called done with an array of length 0 as its first',
    ],
  ])('is named if a method %s', async (_, mistake, text) => {
    for (const member of methods)
      expect(await firstError({ [member]: mistake })).toContain(`${nameOf(member)} ${text}`);
  });

  it('is named if a method resolves instead of calling done', async () => {
    for (const member of methods.filter((each) => each !== 'snapshots.put'))
      expect(await firstError({ [member]: resolving })).toContain(
        `${nameOf(member)} returned, but did not call done within 8 seconds`,
      );
  });

  it.each([
    [60_000, null],
    [400_000, expect.stringMatching(/put of .* did not call done within 300 seconds/)],
  ])('has 5 minutes for the first put that it queues (%i ms)', async (delayMs, message) => {
    const put = async (_: unknown, done: Any) => void ports.clock.setTimer(delayMs, () => done(null));
    const { sim, ports, snapshots } = world({ 'snapshots.put': () => put });
    const results: unknown[] = [];
    checkedSnapshotStore(snapshots, { ...ports, logger: silentLogger }).put(new Map(), (error) =>
      results.push(error?.message ?? null),
    );
    await sim.runFor(500_000);
    expect(results).toEqual([message]);
  });

  const entries = (change: (entry: Any) => unknown) =>
    withCallbackArguments((read) => [null, read.map(change)]);

  it.each<[string, Mistake, string]>([
    ['log.write', withCallbackArguments(() => []), 'called done with undefined'],
    ['log.read', withCallbackArguments(() => [null]), 'it is undefined, but must be an array'],
    ['log.read', entries((entry) => ({ ...entry, index: BigInt(entry.index) })), '[0].index is a bigint'],
    ['log.read', entries((entry) => ({ ...entry, frame: [...entry.frame] })), '[0].frame is an array'],
    ['log.read', withCallbackArguments((read) => [null, read.slice(1)]), '[0].index is 2, but must be 1'],
    [
      'log.read',
      withCallbackArguments((read) => [null, read.toSpliced(1, 1)]),
      '[1].index is 3, but must be 2',
    ],
    ['store.openGroup', withCallbackArguments(() => [null]), 'it is undefined'],
    ['log.base', (base) => ({ ...base, index: '0' }), 'index is a string'],
    [
      'log.hardState',
      (state) => ({ ...state, vote: undefined }),
      'vote is undefined, but must be a string, or null',
    ],
    ['log.terms', missing, 'must be an array'],
    ['log.termAt', asynchronous, 'returned a promise'],
    ['store.groups', (groups) => new Set(groups), 'an instance of Set'],
    ['store.durable', missing, 'must be a boolean'],
    ['store.identity', () => ({ node: 'n1' }), 'incarnation is undefined'],
    ['store.onFault', missing, 'is missing'],
    ['snapshots.has', asynchronous, 'returned a promise'],
    ['snapshots.manifests', asynchronous, 'returned a promise'],
    [
      'snapshots.manifests',
      (all) => () => all().map((each: Any) => ({ ...each, anchor: 4 })),
      '[0].anchor is 4',
    ],
    ['snapshots.lease', () => () => {}, 'it is undefined'],
  ])('is named if %s has a wrong result (%#)', async (member, mistake, text) => {
    const message = await firstError({ [member]: mistake });
    expect(message).toContain(nameOf(member));
    expect(message).toContain(text);
  });

  it('is named if its record rejects', async () => {
    const record = () => ({ bytes: new Uint8Array(0), replace: async () => boom() });
    expect(await firstError({ 'store.record': record })).toMatch(/record.replace of .* rejected/);
  });

  it('is named if it gives undefined for a missing chunk', () => {
    const { sim, ports, snapshots } = world({
      'snapshots.get': withCallbackArguments(() => [null, undefined]),
    });
    const checked = checkedSnapshotStore(snapshots, { ...ports, logger: silentLogger });
    expect(() => sim.call((done) => checked.get('ab'.repeat(32) as Any, done))).toThrow(
      /get of .* it is undefined, but must be a Uint8Array, or null/,
    );
  });

  it('works with asynchronous methods that call done, and with a close that passes no argument', async () => {
    const mistakes = Object.fromEntries(methods.map((member) => [member, asynchronous]));
    expect(await firstError({ ...mistakes, 'log.close': withCallbackArguments(() => []) })).toBeNull();
  });
});

describe('the writes of a checked log', () => {
  /** Returns a log whose writes complete when the test calls their callbacks. */
  function heldLog(result: () => unknown = () => {}) {
    const held: Any[] = [];
    const write = (_: unknown, done: unknown) => {
      held.push(done);
      return result();
    };
    const { sim, ports, store } = world({ 'log.write': () => write });
    const [endOfTurn, setTimer] = [vi.spyOn(ports.scheduler, 'endOfTurn'), vi.spyOn(ports.clock, 'setTimer')];
    const checked = checkedLogStore(store, ports);
    const faults: string[] = [];
    checked.onFault(({ code }) => faults.push(code));
    const log = sim.call<GroupLog>((done) => checked.openGroup(toGroupId('ab'.repeat(32)), done));
    const ended: string[] = [];
    const submit = (name: string) => log.write({}, (error) => ended.push(`${name} ${error?.code ?? 'ok'}`));
    endOfTurn.mockClear();
    setTimer.mockClear();
    return { sim, held, ended, faults, submit, endOfTurn, setTimer };
  }

  it('complete in the call stack of a correct store, without a timer or another turn', () => {
    const { held, ended, submit, endOfTurn, setTimer } = heldLog();
    submit('first');
    held[0](null);
    expect(ended).toEqual(['first ok']);
    expect([endOfTurn.mock.calls, setTimer.mock.calls]).toEqual([[], []]);
  });

  it('do not vouch for an earlier write that is still in flight', () => {
    const { held, ended, submit } = heldLog();
    submit('first');
    submit('second');
    held[1](null);
    expect(ended).toEqual([]);
    held[0](null);
    expect(ended).toEqual(['first ok', 'second ok']);
  });

  it('do not succeed behind one that the disk has refused', async () => {
    const { sim, held, ended, faults, submit } = heldLog();
    submit('first');
    submit('second');
    held[1](null);
    held[0](new SmaltiError('STORAGE_FULL', 'full'));
    await sim.runFor(1);
    expect([...ended, ...faults]).toEqual([
      'first PLUGIN_MISMATCH',
      'second PLUGIN_MISMATCH',
      'PLUGIN_MISMATCH',
    ]);
  });

  it('all fail after one has thrown, and no longer reach the store', async () => {
    const { sim, held, ended, submit } = heldLog(
      vi.fn().mockReturnValueOnce(undefined).mockImplementationOnce(boom),
    );
    for (const name of ['first', 'second', 'third']) submit(name);
    held[0](null);
    await sim.runFor(1);
    expect(ended).toEqual(['first PLUGIN_MISMATCH', 'second PLUGIN_MISMATCH', 'third PLUGIN_MISMATCH']);
    expect(held).toHaveLength(2);
  });

  it('complete once and in a later call stack, if the store calls done at once and twice', async () => {
    const { sim, held, ended, submit } = heldLog(() => [held[0](null), held[0](null)]);
    submit('first');
    expect(ended).toEqual([]);
    await sim.runFor(1);
    expect(ended).toEqual(['first ok']);
  });

  it('keep the code of a plain error, so that a full disk is not fatal', async () => {
    const { sim, held, ended, faults, submit } = heldLog();
    submit('first');
    held[0](Object.assign(new Error('full'), { code: 'STORAGE_FULL' }));
    await sim.runFor(1);
    expect([...ended, ...faults]).toEqual(['first STORAGE_FULL']);
  });

  it('may take any time in an asynchronous method that is known to queue them', async () => {
    const { sim, held, ended, faults, submit } = heldLog(async () => {});
    submit('first');
    await sim.runFor(100);
    held[0](null);
    submit('second');
    await sim.runFor(3_600_000);
    held[1](null);
    expect([...ended, ...faults]).toEqual(['first ok', 'second ok']);
  });
});

describe('a transport', () => {
  const peers = { peers: { n1: 'n1:1', n2: 'n2:1' } };

  it.each<[string, Mistake, string]>([
    ['transport.attach', asynchronous, 'attach of wires returned a promise'],
    ['transport.attach', () => () => {}, 'attach of wires returned an invalid value'],
    ['transport.attach', throwing, 'attach of wires failed: boom'],
    ['transport.address', missing, 'address of wires has an invalid value'],
    ['transport.maxMessageBytes', String, 'maxMessageBytes of wires has an invalid value'],
    ['group.dial', rejecting, 'group.dial of wires failed: boom'],
    ['group.dial', missing, 'group.dial of wires is missing'],
  ])('is named if %s is wrong (%#)', async (member, mistake, text) => {
    expect(await firstError({ [member]: mistake }, peers)).toContain(text);
  });

  it('works with an asynchronous close of a group, and a synchronous one of its own', async () => {
    expect(await firstError({ 'group.close': asynchronous, 'transport.close': () => () => {} })).toBeNull();
  });

  const peer = { id: 'n2', incarnation: 'cd'.repeat(16), boot: '01', cluster: null, address: 'n2:1' };
  const bond = { peer, group: 'ab'.repeat(32), protocol: 1_000, send: () => true, close() {} };

  it.each<[(events: Any) => void, string]>([
    [(events) => events.bonded({ ...bond, send: async () => true }), 'bond.send of wires returned a promise'],
    [(events) => events.bonded({ ...bond, send() {} }), 'bond.send of wires returned an invalid value'],
    [
      (events) => events.bonded({ ...bond, peer: 'n2' }),
      'called bonded with an invalid value: peer is a string',
    ],
    [(events) => events.bonded({ ...bond, pulse: {} }), 'pulse.heardAt is undefined'],
    [(events) => events.message(bond, 'control', new ArrayBuffer(1)), 'called message with an invalid value'],
    [(events) => events.unbonded(bond), 'called unbonded with an invalid value'],
    [(events) => events.refused(new Error('boom')), 'called refused with an invalid value'],
  ])('stops the node with a wrong bond or event (%#)', async (emit, text) => {
    const { sim, open, transport } = world();
    const { node, join } = open(peers);
    await sim.complete(join());
    emit(transport.events);
    expect((await sim.complete(node.failed)).message).toContain(text);
  });
});

describe('a hook of join', () => {
  /** Returns the results of two commands, and the warnings and errors that the node has logged. */
  async function runWith(options: object) {
    const { sim, open, logged } = world();
    const group = await sim.complete(open(options).join());
    await sim.complete(group.when.online());
    const results = await sim.complete(Promise.all([group.execute('plain'), group.execute('script')]));
    await sim.runFor(10_000);
    return { results: results.map(({ result }) => result), logged, group, sim };
  }

  it.each([
    [{ decide: async () => null }, 'policy.decide returned a promise'],
    [{ decide: boom }, 'policy.decide failed: boom'],
    [{ decide() {} }, 'policy.decide returned undefined'],
    [{ decide: () => ({ type: 'remove', node: 'n1' }) }, 'policy.decide returned an object'],
    [{ decide: () => [{ type: 'add', node: 'n2' }] }, 'policy.decide returned an array'],
  ])('is logged once if the policy is wrong (%#)', async (policy, text) => {
    expect((await runWith({ policy })).logged).toEqual([expect.stringContaining(text)]);
  });

  it('is logged if the audit callback rejects', async () => {
    const { sim, group, logged } = await runWith({ ordered: async () => boom() });
    await sim.complete(group.skip(1, { reason: 'a test' }).catch(() => {}));
    expect(logged).toContain('ordered failed: boom');
  });

  it.each([
    [{ policy: {} }, 'policy.decide is missing'],
    [{ checkJoiner: true }, 'checkJoiner is missing'],
    [{ checkBootstrap: true }, 'checkBootstrap is missing'],
    [{ preparer: { wants() {} } }, 'preparer.isReady is missing'],
  ])('is refused if it lacks a method (%#)', async (options, text) => {
    expect(await firstError({}, options)).toContain(text);
  });

  it('is refused if a saver lacks its list of interrupted saves', async () => {
    const { sim, open, snapshots } = world();
    const { join } = open({ checkpoints: { store: snapshots, saver: { save: async () => {} } } });
    await expect(sim.complete(join())).rejects.toThrow('saver.interrupted');
  });

  function preparerWith(mistakes: Mistakes) {
    const fork = {
      apply() {},
      tick() {},
      prepare: () => ({ command: 'effects', diverged: false }),
      close() {},
    };
    const preparer = {
      wants: (command: Uint8Array) => new TextDecoder().decode(command) === 'script',
      isReady: () => true,
      fork: () => withMistakes(fork, 'fork', mistakes),
    };
    return withMistakes(preparer, 'preparer', mistakes);
  }

  it('has its effects logged if it is a correct preparer', async () => {
    const { results, logged } = await runWith({ preparer: preparerWith({}) });
    expect([...results, ...logged]).toEqual(['stored plain', 'stored effects']);
  });

  it.each<[string, Mistake]>([
    ['preparer.wants', asynchronous],
    ['preparer.isReady', asynchronous],
    ['preparer.fork', asynchronous],
    ['preparer.fork', throwing],
    ['fork.apply', asynchronous],
    ['fork.prepare', asynchronous],
    ['fork.prepare', () => () => 'effects'],
  ])('leaves commands unchanged, and is named, if %s is wrong (%#)', async (member, mistake) => {
    const { results, logged } = await runWith({ preparer: preparerWith({ [member]: mistake }) });
    expect(results).toEqual(['stored plain', 'stored script']);
    expect(logged[0]).toContain(member);
  });

  it('does not hold the log with an asynchronous generator for slow commands', async () => {
    const preparer = preparerWith({
      'preparer.slowCommands': () => ({ since: 1 }),
      'fork.prepare': () => () => ({ isSlow: true }),
      'fork.prepareSlowly': () => async function* () {},
    });
    const { results, logged } = await runWith({ preparer });
    expect(results).toEqual(['stored plain', 'stored script']);
    expect(logged[0]).toContain('fork.prepareSlowly returned a promise');
  });
});

describe('a sync strategy', () => {
  const codec = { encode: () => new Uint8Array(1), decode: () => null };
  const strategy = {
    descriptor: { name: 'mirror', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
    name: 'mirror',
    signature: 'test/mirror',
    wireVersions: { min: 1, max: 1 },
    messages: () => codec,
    createProvider: () => ({ receive: () => true }),
  };

  it.each([
    [{ messages: async () => boom() }, 'messages of mirror returned a promise'],
    [{ messages: undefined }, 'messages of mirror is missing'],
    [{ createProvider: undefined }, 'createProvider of mirror is missing'],
  ])('is named if it cannot start (%#)', async (mistake, text) => {
    expect(await firstError({}, { sync: [{ ...strategy, ...mistake }] })).toContain(text);
  });

  it('is named if its codec is asynchronous', () => {
    const messages = () => ({ encode: async () => boom(), decode: async () => boom() });
    const codecs = new StrategyCodecs({ ...strategy, messages } as Any);
    expect(() => codecs.encode(1, null, 10)).toThrow('messages(1).encode of mirror returned a promise');
    expect(() => codecs.decode(1, new Uint8Array(1))).toThrow(
      'messages(1).decode of mirror returned a promise',
    );
  });
});

describe('a log that contradicts itself after a restart', () => {
  it.each<[string, Mistake, string]>([
    ['hardState', (state) => ({ ...state, commit: 99 }), 'storage-memory is corrupt: .* commit index is 99'],
    ['last', () => ({ index: 0, term: 0 }), 'storage-memory is corrupt'],
    ['base', () => ({ index: 99, term: 2 }), 'its base is 99'],
    ['terms', () => [], 'its list of terms'],
    ['configurations', ([first]) => [first, { ...first, index: 99 }], 'a configuration at 99'],
    [
      'configurations',
      ([first]) => [first, { ...first, index: 2, frame: first.frame.slice(0, -9) }],
      'corrupt',
    ],
    ['read', withCallbackArguments(() => [null, []]), 'missing from the store'],
  ])('stops only the node (%s)', async (member, mistake, text) => {
    const mistakes: Mistakes = {};
    const { sim, open } = world(mistakes);
    const { node, join } = open();
    const group = await sim.complete(join());
    await sim.complete(group.execute('a word'));
    await sim.complete(group.close());
    mistakes[`log.${member}`] = mistake;
    const error = await sim.complete(
      join().then(
        () => node.failed,
        (thrown) => thrown,
      ),
    );
    expect(error).toMatchObject({ code: 'STORAGE_CORRUPT', message: expect.stringMatching(text) });
  });
});

it.each(['log.write', 'snapshots.put'])(
  'explains how to resume after a plain ENOSPC from %s',
  async (member) => {
    const full = Object.assign(new Error('cannot write'), { code: 'ENOSPC' });
    expect(await firstError({ [member]: withCallbackArguments(() => [full]) })).toMatch(
      /disk is full.*undo.*STORAGE_FULL/,
    );
  },
);

it.each([{ n1: 'n1:1' }, {}])(
  'names the missing bootstrap option of a node with the peers %j',
  async (peers) => {
    const { sim, open, logged } = world();
    const group = await sim.complete(open({ bootstrap: false, peers }).join());
    const error = await sim.complete(group.execute('a word', { timeoutMs: 100 }).catch((thrown) => thrown));
    for (const text of [group.status().trouble, error.message, logged[0]])
      expect(text).toContain('set bootstrap');
  },
);
