import { anyInput } from '@smalti/config/any-input';
import { type ApplyContext, RejectCommand, SmaltiError, silentLogger } from '@smalti/core';
import { type CallOrigin, diagnosticsOf, givenInputOf } from '@smalti/core-internal';
import { describe, expect, it, vi } from 'vitest';
import {
  defineMachine,
  defineService,
  type InputSchema,
  type MachineMap,
  mapOf,
  type ServiceContext,
} from '../src/index.ts';
import { encodeCall, orderedInputCodec } from '../src/internal.ts';
import { Store } from '../src/store/store.ts';
import { ServiceReplica, terminatingWatchdog } from './service-replica.ts';

type Script = (map: MachineMap<unknown>, context: ServiceContext) => unknown;
const scripts: Script[] = [];
const doubled: InputSchema<number> = {
  '~standard': {
    version: 1,
    validate: (value) =>
      typeof value === 'number' ? { value: 2 * value } : { issues: [{ message: 'not a number' }] },
  },
};
const base = { name: 'test/service', state: { m: mapOf<unknown>() } };
const double = { schema: doubled, run: (_: unknown, amount: number) => amount };
const define = (versions: { version?: number; logWritesSince?: number } = {}) =>
  defineService({
    ...base,
    ...versions,
    commands: {
      run: { schema: anyInput<number>(), run: ({ m }, id, context) => scripts[id]?.(m, context) },
      double,
      secret: { internal: true, run: () => 'secret' },
    },
    queries: {
      run: {
        schema: anyInput<number>(),
        run: ({ m }, id, context) => scripts[id]?.(m as never, context as never),
      },
      double,
    },
  });
const service = define();
const machine = defineMachine({ ...base, commands: { double }, queries: { double } });
const withoutHandlers = defineService({ ...base, commands: {}, queries: { run: ({ m }) => [...m] } });

/** Returns a call, valid as a command and as a query, whose handler runs the script. */
const call = (script: Script, caller?: string) =>
  service.command('run', scripts.push(script) - 1, { caller });
const put = (key: string, value: unknown) => call((m) => m.update(key, () => value) && 'stored');
const dump = call((m) => [...m]);
const raw = (name: string, input?: unknown) =>
  service.codecs.commands.decode(encodeCall({ name, input: orderedInputCodec.encode(input) }));
const client: CallOrigin = { caller: 'ann', isLimited: true, via: 'client' };
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
const recurse = (): number => recurse() + 1;
function raise(thrown: unknown): never {
  throw thrown;
}
function growingList(): unknown[] {
  const list: unknown[] = [
    {
      get late() {
        return list.push(1);
      },
    },
  ];
  return list;
}
function swallow(work: () => unknown): void {
  try {
    work();
  } catch {
    // The handler hides its failure.
  }
}

describe.each(['unpaged', 'paged'])('a service, %s,', (mode) => {
  function start() {
    const replica = new ServiceReplica(service);
    replica.round(put('a', 1));
    if (mode === 'paged') replica.page();
    return replica;
  }

  it('replays its log without handlers', () => {
    const leader = start();
    const results = leader.round(
      call((m) => [m.set('b', 1), m.clear(), m.set('c', 1), m.set('d', 1), m.delete('d')]),
      call((m) => m.update('é\ud800', () => crypto.randomUUID())),
      call((_, { random, time, caller }) => [random(), time, caller]),
      dump,
    );
    expect(results.slice(2)).toEqual([
      [0.25, 7, null],
      [
        ['c', 1],
        ['é\ud800', results[1]],
      ],
    ]);
    const follower = new ServiceReplica(withoutHandlers);
    expect(follower.apply(leader.log).slice(1)).toEqual(results);
    for (const replica of [leader, follower]) expect(replica.ask(dump).settle()).toEqual([results[3]]);
  });

  it('keeps nothing of a discarded round', () => {
    const replica = start();
    replica.hooks.prepare([replica.roundCall(put('a', 2))], 1e6);
    expect(replica.machine.query(dump)).toEqual([['a', 1]]);
  });

  it.each<[string, string, Script]>([
    ['a rejection', 'NO', (_, { reject }) => reject('NO')],
    ['a caught rejection', 'NO', (_, { reject }) => swallow(() => reject('NO'))],
    ['a long rejection', 'NO', (_, { reject }) => reject('NO', '€'.repeat(5000))],
    ['a reserved reason', 'exception', (_, { reject }) => reject('too-large')],
    ['a thrown reserved reason', 'exception', () => raise(new RejectCommand('not-run'))],
    ['input that the handler refuses', 'invalid-input', (_, { reject }) => reject('invalid-input')],
    ['a TypeError', 'exception', () => raise(new TypeError('oops'))],
    ['an exception without a text', 'exception', () => raise(Object.create(null))],
    ['a thrown proxy', 'exception', () => raise(new Proxy({}, { getPrototypeOf: raise, get: raise }))],
    ['a rejection with half a character', 'NO', (_, { reject }) => reject('NO', '\ud800')],
    ['a rejection without a text', 'exception', (_, { reject }) => reject(Object.create(null))],
    ['a stored Set', 'exception', (m) => m.set('s', new Set())],
    ['a returned Set', 'exception', () => new Set()],
    ['a result that changes while it is encoded', 'exception', growingList],
    ['a rejected promise', 'exception', () => Promise.reject(new Error('late'))],
    ['a caught large write', 'too-large', (m) => swallow(() => m.set('b', 'x'.repeat(1000)))],
    ['a large result', 'too-large', () => 'x'.repeat(1000)],
  ])('fails only the call with %s', (_, reason, script) => {
    const replica = start();
    const failing = call((m, context) => {
      m.clear();
      m.set('z', 1);
      return script(m, context);
    });
    expect(replica.round(failing, dump)).toEqual([reason, [['a', 1]]]);
    expect(replica.machine.query(dump)).toEqual([['a', 1]]);
    expect(replica.log[1]?.length).toBeLessThanOrEqual(1000);
  });

  it('clears a map that is larger than a command', () => {
    const replica = start();
    replica.round(...['b', 'c', 'd'].map((key) => put(key.repeat(600), 1)));
    replica.round(call((m) => m.clear()));
    expect(replica.machine.query(dump)).toEqual([]);
  });

  it('admits writes by their real growth', () => {
    const replica = start();
    const large = 'x'.repeat(300);
    replica.hooks.limitMemory((isLimited) => (isLimited ? 0 : 1000));
    const limited = replica.hooks.fromOutside('command', put('l', 1), client);
    expect(replica.round(limited, put('b', large), put('c', large))).toEqual([
      'out-of-memory',
      'stored',
      'out-of-memory',
    ]);
    replica.hooks.limitMemory(() => -1);
    expect(
      replica.round(
        put('c', 1),
        put('b', 2),
        call((m) => m.delete('a')),
        dump,
      ),
    ).toEqual(['out-of-memory', 'stored', true, [['b', 2]]]);
  });

  it('gives the sizes of a memory shortage to members, but not to the holder of a ticket', () => {
    const replica = new ServiceReplica(service, {
      freeBytes: () => 7,
      memoryAdvice: () => 'On n3, look for a leak',
    });
    const reject = (command: unknown) => () => {
      const [entry] = replica.hooks.prepare([replica.roundCall(command)], 1e6);
      replica.machine.apply(replica.machine.commands.decode(entry as Uint8Array), replica.context);
    };
    expect(reject(put('a', 1))).toThrow(/but 7 are free. On n3, look for a leak$/);
    expect(reject(replica.hooks.fromOutside('command', put('a', 1), client))).toThrow(/^\D*try again later$/);
  });

  it('answers each query from the state at which it was queued, and releases that state', () => {
    const replica = start();
    const read = call((m) => m.get('a'));
    replica.ask(read, read).round(put('a', 2));
    replica.ask(read).round(put('a', 3));
    expect(replica.ask(read).settle()).toEqual([1, 1, 2, 3]);
    replica.ask(read).round(put('a', 4));
    replica.machine.installSnapshot(replica.machine.emptySnapshot(1));
    expect(replica.settle()).toEqual(['OFFLINE']);
    expect(replica.disk.leases).toBe(0);
  });

  it('runs a slow call once more, and then refuses its like for a while', () => {
    const replica = start();
    const script = vi.fn<Script>((m) => {
      m.set('a', 2);
      replica.now += 260;
      swallow(() => m.get('a'));
    });
    const slow = call(script, 'ann');
    expect(replica.round(put('a', 3), slow, dump)).toEqual(['stored']);
    expect(replica.waitMs(slow)).toBe(3 * 260 + 25);
    replica.now += 3 * 260 + 25;
    expect(replica.round(slow, dump)).toEqual(['time-limit']);
    const quick = call(() => 'quick', 'ann');
    expect(replica.round(slow, quick, dump)).toEqual(['time-limit', 'time-limit', [['a', 3]]]);
    expect(script).toHaveBeenCalledTimes(2);
    replica.now += 11_000;
    expect(replica.round(quick)).toEqual(['quick']);
  });

  it('recognizes a slow call again after the bytes of its message were reused', () => {
    const replica = start();
    const slow = call((m) => {
      replica.now += 260;
      swallow(() => m.get('a'));
    });
    const message = service.codecs.commands.encode(slow);
    expect(replica.round(message)).toEqual([]);
    message.fill(0xff);
    replica.now += 1_000;
    expect(replica.round(slow)).toEqual(['time-limit']);
  });
});

describe('a round', () => {
  it('checks names and inputs, and runs no handler for anything but a single call', () => {
    const replica = new ServiceReplica(service);
    const garbled = { ...raw('run'), input: Uint8Array.of(99) };
    expect(replica.round(raw('double', 2), raw('double', 'x'), garbled, raw('none'))).toEqual([
      4,
      'invalid-input',
      'invalid-input',
      'unknown-command',
    ]);
    expect(replica.round(replica.log[0], Uint8Array.of(0))).toEqual(['not-run', 'not-run']);
    expect(replica.apply([service.codecs.commands.encode(dump)])).toEqual(['not-run']);
  });

  it('ends at its size limit, before a call that may run', () => {
    const replica = new ServiceReplica(service);
    const calls = [true, false, true].map((mayRun) => replica.roundCall(dump, mayRun));
    expect(replica.apply(replica.hooks.prepare(calls, 1))).toEqual([[], 'not-run']);
  });

  it('shares one use of the watchdog, and starts no call after a tenth of the limit', () => {
    const watchdog = vi.fn((_ms: number, work: () => void) => {
      work();
      return true;
    });
    const replica = new ServiceReplica(service, { watchdog });
    expect(replica.round(...Array(9).fill(call(() => (replica.now += 10))))).toEqual([10, 20, 30]);
    expect(watchdog).toHaveBeenCalledExactlyOnceWith(
      325,
      expect.any(Function),
      expect.any(Function),
      undefined,
    );
  });

  it('has no time limit while an inspector is open, and warns once', () => {
    const watchdog = vi.fn((_ms: number, work: () => void) => {
      work();
      return true;
    });
    const replica = new ServiceReplica(service, {
      watchdog: Object.assign(watchdog, { isInspectorOpen: () => true }),
    });
    const stopped = call((m) => {
      replica.now += 60_000;
      return m.size;
    });
    expect([replica.round(stopped), replica.ask(stopped).settle()]).toEqual([[0], [0]]);
    expect(watchdog.mock.calls.map(([ms]) => ms)).toEqual([Infinity, Infinity]);
    expect(replica.taskWarnings).toEqual([{ message: expect.stringContaining('inspector') }]);
  });

  it('watches a limited number of promises for each call', () => {
    let onPromise: ((promise: Promise<unknown>) => void) | undefined;
    const watchdog = (_ms: number, work: () => void, report?: typeof onPromise) => {
      onPromise = report;
      work();
      return true;
    };
    let watchedCount = 0;
    // Each use of `then` reads the constructor once.
    const promise = Object.defineProperty(Promise.resolve(), 'constructor', {
      get() {
        watchedCount += 1;
        return Promise;
      },
    });
    const createPromises = (count: number) =>
      call(() => {
        for (let i = 0; i < count; i++) onPromise?.(promise);
      });
    const replica = new ServiceReplica(service, { watchdog });
    expect(replica.round(createPromises(60_000), createPromises(1))).toHaveLength(1);
    replica.round(createPromises(1));
    expect(watchedCount).toBe(50_001);
  });

  it('pauses after a long call or query, but not in a stream of short ones', () => {
    const replica = new ServiceReplica(service);
    const lasting = (ms: number) => call(() => (replica.now += ms));
    for (let turn = 0; turn < 10; turn++) {
      replica.round(lasting(25));
      expect(replica.hooks.turns().isPaused()).toBe(false);
      replica.ask(lasting(25)).settle();
    }
    expect(replica.round(lasting(240))).toEqual([740]);
    expect(replica.waitMs(lasting(0))).toBe(3 * 240 + 25);
    replica.now += 1000;
    const [first, second] = replica.ask(lasting(240), lasting(0)).settle() as [number, number];
    expect(second - first).toBe(3 * 240 + 25);
  });

  it('lengthens a pause by that of a block during it', () => {
    const replica = new ServiceReplica(service);
    for (const ms of [240, 80]) replica.round(call(() => (replica.now += ms)));
    expect(replica.waitMs(dump)).toBe(3 * (240 + 80) + 25 - 80);
  });

  it('ends after a stack overflow, and after a caught failure of a write', () => {
    const replica = new ServiceReplica(service);
    expect(replica.round(call(recurse), dump)).toEqual(['exception']);
    const spy = vi.spyOn(Store.prototype, 'put').mockImplementationOnce(() => raise(new RangeError('torn')));
    const results = replica.round(
      call((m) => swallow(() => m.set('a', 1))),
      dump,
    );
    spy.mockRestore();
    expect(results).toEqual(['exception']);
  });

  it('ends after a stack overflow that the handler has wrapped in another error', () => {
    const wrapping = call(() => {
      try {
        recurse();
      } catch (cause) {
        throw new Error(`the search failed: ${cause}`, { cause });
      }
    });
    expect(new ServiceReplica(service).round(wrapping, dump)).toEqual(['exception']);
  });

  it.each([
    ['ann', ['time-limit', 0, 0]],
    ['', [0, 0, 'time-limit']],
  ])('refuses no other caller after a call of %j has timed out', (caller, outcomes) => {
    const replica = new ServiceReplica(service);
    const slow = call((m, context) => {
      if ((context.caller ?? '') === caller) replica.now += 260;
      return m.size;
    }, caller);
    expect([replica.round(slow), replica.round(slow)]).toEqual([[], ['time-limit']]);
    expect(replica.round(...['ann', 'bob', ''].map((each) => ({ ...slow, caller: each })))).toEqual(outcomes);
    expect(replica.round(dump)).toEqual([[]]);
  });

  it('fails a call that fills the heap at its next read, at once if it ran alone', () => {
    let isHeapFull = false;
    const createHeapLimit = () => ({
      isExceeded: false,
      safeMs: 0,
      check() {
        this.isExceeded ||= isHeapFull;
        return this.isExceeded;
      },
      release() {
        isHeapFull = false;
      },
    });
    const watchdog = Object.assign(terminatingWatchdog.bind(null), { createHeapLimit });
    const replica = new ServiceReplica(service, { watchdog });
    const hoarding = call((m) => {
      m.set('a', 1);
      isHeapFull = true;
      replica.now += 1;
      return m.size;
    });
    expect([replica.round(dump, hoarding, dump), replica.round(hoarding, dump)]).toEqual([
      [[]],
      ['time-limit'],
    ]);
    expect(replica.machine.query(dump)).toEqual([]);
    expect(replica.errors).toMatchObject([{ message: expect.stringContaining('out of memory') }]);
  });

  it('survives the termination of an endless handler', () => {
    const pagedReads = { readMs: 0, speculate: (work: () => void) => work(), clearCache: vi.fn() };
    const replica = new ServiceReplica(service, { watchdog: terminatingWatchdog, pagedReads });
    const endless = call((m) => {
      m.set('a', 1);
      for (;;);
    });
    expect([replica.round(endless, dump), replica.round(endless, dump)]).toEqual([[], ['time-limit']]);
    expect(replica.machine.query(dump)).toEqual([]);
    expect(pagedReads.clearCache).toHaveBeenCalledTimes(2);
    expect(replica.errors).toMatchObject([{ handler: 'run', reason: 'time-limit' }]);
  });

  it.each([
    [350, [[], [0]]],
    [500, [[], [], [], [], ['time-limit']]],
  ])('gives more runs to a call that reads the disk for %i ms', (diskMs, rounds) => {
    const pagedReads = { readMs: 0, speculate: (work: () => void) => work(), clearCache: vi.fn() };
    const replica = new ServiceReplica(service, { pagedReads });
    const cold = call((m) => {
      replica.now += diskMs;
      pagedReads.readMs += diskMs;
      return m.size;
    });
    expect(rounds.map(() => replica.round(cold))).toEqual(rounds);
    expect(pagedReads.clearCache).not.toHaveBeenCalled();
  });

  it('logs a recurring exception once a second, and survives its logger', () => {
    const replica = new ServiceReplica(service);
    const error = new TypeError('oops');
    const failing = call(() => raise(error));
    replica.round(failing, failing, failing);
    replica.now += 1000;
    replica.round(failing);
    expect(replica.errors).toMatchObject([
      {
        message: 'the command run threw TypeError: oops',
        count: 1,
        stack: expect.stringContaining('define-service.test.ts'),
      },
      { count: 3 },
    ]);
    const logger = { ...silentLogger, error: () => raise(error) };
    expect(new ServiceReplica(service, { logger }).round(failing)).toEqual(['exception']);
  });
});

describe('a query of a service', () => {
  it('fails alone', () => {
    const replica = new ServiceReplica(service);
    const slow = call((m) => {
      replica.now += 300;
      return m.size;
    });
    const faulty = call(() => raise(new SmaltiError('OFFLINE', 'not a fault of the node')));
    replica.ask(null, slow, faulty, raw('none'), raw('double', 'x'), raw('double', 2));
    expect(replica.settle()).toEqual([
      'ENCODING',
      'unknown-query',
      'invalid-input',
      4,
      'TIMEOUT',
      'exception',
    ]);
  });

  it('reports its position and its running time', () => {
    const replica = new ServiceReplica(service);
    const done = vi.fn();
    replica.hooks.ask(
      call(() => (replica.now += 5)),
      done,
    );
    replica.round(put('a', 1));
    replica.settle();
    expect(done).toHaveBeenCalledExactlyOnceWith(
      { bytes: Uint8Array.of(4, 5), at: { term: 1, index: 0 } },
      5,
    );
  });

  it('gives no result after a failed read, or after closing', () => {
    let isDamaged = false;
    const checkReads = () => isDamaged && raise(new SmaltiError('OFFLINE', 'damaged'));
    const replica = new ServiceReplica(service, { checkReads });
    expect(replica.ask(call(() => (isDamaged = true))).settle()).toEqual(['OFFLINE']);
    replica.ask(dump).machine.close?.();
    expect(replica.answers).toEqual(['GROUP_CLOSED']);
  });
});

describe('a call from outside', () => {
  it('gets the caller that the node has verified', () => {
    const replica = new ServiceReplica(service);
    const claimed = call((_, { caller }) => caller, 'bob');
    const stamped = ['ann', null].map((caller) =>
      replica.hooks.fromOutside('command', claimed, { ...client, caller }),
    );
    expect(replica.round(claimed, ...stamped)).toEqual(['bob', 'ann', null]);
    expect(replica.ask(claimed, ...stamped).settle()).toEqual(['bob', 'ann', null]);
  });

  it('cannot be a log entry, an internal command, or unchecked input over HTTP', () => {
    const plain = { run: () => 'ran', secret: { internal: true, run: () => 'secret' } };
    const replica = new ServiceReplica(defineService({ ...base, commands: plain }));
    expect(replica.round(raw('secret'), raw('none'))).toEqual(['secret', 'unknown-command']);
    const entries = replica.log.map((bytes) => service.codecs.commands.decode(bytes));
    for (const each of [...entries.map((entry) => ({ ...entry, name: 'run' })), raw('secret'), raw('@fire')])
      expect(() => replica.hooks.fromOutside('command', each, client)).toThrow(
        expect.objectContaining({ code: 'DENIED' }),
      );
    for (const entry of entries) expect(() => replica.hooks.outgoing(entry)).toThrow('calling command()');
    const http = { ...client, via: 'http' } as const;
    expect(() => replica.hooks.fromOutside('command', dump, http)).toThrow('has no schema');
    // The leader enforces both rules for a node whose code lacks the commands.
    const { hooks } = new ServiceReplica(withoutHandlers);
    expect(
      replica.round(...[raw('secret'), dump].map((each) => hooks.fromOutside('command', each, http))),
    ).toEqual(['unknown-command', 'invalid-input']);
  });

  it("gives a ticket holder's input only to a handler with a schema", () => {
    const run = (_: unknown, input: unknown) => input;
    const schema: InputSchema = { '~standard': { version: 1, validate: (value) => ({ value }) } };
    const plain = new ServiceReplica(
      defineService({ ...base, commands: { echo: run }, queries: { echo: run } }),
    );
    const checked = new ServiceReplica(defineService({ ...base, commands: { echo: { schema, run } } }));
    for (const kind of ['command', 'query'] as const)
      for (const input of ['a', null, {}])
        expect(() => plain.hooks.fromOutside(kind, raw('echo', input), client)).toThrow('has no schema');
    const withTicket = checked.hooks.fromOutside('command', raw('echo', 'a'), client);
    const withPassword = plain.hooks.fromOutside('command', raw('echo', 'b'), { ...client, caller: null });
    expect(checked.round(withTicket)).toEqual(['a']);
    // The leader's code may lack the schema that the receiving node has.
    expect(plain.round(withTicket, withPassword)).toEqual(['invalid-input', 'b']);
  });

  describe('over HTTP, while the nodes have different code', () => {
    const http = { ...client, via: 'http' } as const;
    const run = (_: unknown, input: unknown) => input;
    const schema: InputSchema = { '~standard': { version: 1, validate: (value) => ({ value }) } };
    const releases = {
      unknown: withoutHandlers,
      plain: defineService({ ...base, commands: { echo: run } }),
      checked: defineService({ ...base, commands: { echo: { schema, run } } }),
    };
    const receive = (release: keyof typeof releases, input: unknown) =>
      new ServiceReplica(releases[release]).hooks.fromOutside('command', raw('echo', input), http);

    it.each([
      ['checked', 'plain', 'a', 'invalid-input'],
      ['checked', 'plain', null, 'invalid-input'],
      ['checked', 'plain', undefined, undefined],
      ['unknown', 'plain', 'a', 'invalid-input'],
      ['unknown', 'plain', {}, undefined],
      ['unknown', 'checked', 'a', 'a'],
      ['plain', 'checked', {}, {}],
    ] as const)('from %s to %s, %j gives %j', (receiver, leader, input, result) => {
      expect(new ServiceReplica(releases[leader]).round(receive(receiver, input))).toEqual([result]);
    });

    it('refuses an input that is flagged as empty, but is not', () => {
      const sent = service.codecs.commands.decode(encodeCall(raw('echo', 'a'), 0x0a));
      expect(new ServiceReplica(releases.plain).round(sent)).toEqual(['invalid-input']);
    });

    it('sends an input without the flag of an empty one', () => {
      const bytes = service.codecs.commands.encode(receive('checked', 1) as never);
      expect(hex(bytes)).toBe('000001 046563686f 26 03616e6e 0401'.replaceAll(' ', ''));
    });
  });
});

describe('the switch from defineMachine', () => {
  const switching = define({ version: 2, logWritesSince: 2 });

  it('logs only what defineMachine can apply until its version is active', () => {
    const replica = new ServiceReplica(switching);
    const { hooks } = replica;
    const old = hooks.fromOutside('command', machine.command('double', 2), client);
    const unknown = { name: 'none', since: 1, input: orderedInputCodec.encode(1) };
    expect(
      replica.round(
        hooks.outgoing(hooks.outgoing(raw('double', 2))),
        hooks.outgoing(old),
        raw('double', 2),
        unknown,
      ),
    ).toEqual([4, 4, 'version', 'version']);
    const applyOld = (index: number) =>
      machine().apply(machine.codecs.commands.decode(replica.log[index] as Uint8Array), {
        version: 1,
      } as ApplyContext);
    expect(applyOld(0)).toBe(4);
    expect(() => applyOld(3)).toThrow('newer version');
    expect(() => hooks.outgoing(raw('double', 'x'))).toThrow('not a number');
    expect(() => hooks.outgoing(raw('none'))).toThrow('has no command none');
    expect(replica.ask(machine.query('double', 2), raw('double', 2)).settle()).toEqual([4, 4]);
    expect(replica.errors).toEqual([]);
  });

  it('never transforms the input of an old caller twice', () => {
    const replica = new ServiceReplica(service);
    const old = machine.command('double', 2);
    const stamped = [givenInputOf(old), null].map((given) =>
      replica.hooks.fromOutside('command', old, client, given),
    );
    expect(replica.round(...stamped, old, machine.command('double', 0))).toEqual([
      4,
      'invalid-input',
      'invalid-input',
      0,
    ]);
  });

  it('runs the calls that were accepted before it, and checks later ones', () => {
    const replica = new ServiceReplica(switching);
    const { hooks } = replica;
    const accept = () => hooks.fromOutside('query', machine.query('double', 2), client);
    const [command, query] = [hooks.outgoing(raw('double', 2)), accept()];
    replica.version = 2;
    const late = hooks.fromOutside('command', machine.command('double', 2), client);
    expect(replica.round(command, hooks.outgoing(command), late)).toEqual([4, 4, 'invalid-input']);
    expect(replica.ask(query, accept()).settle()).toEqual([4, 'invalid-input']);
  });

  it("keeps an old caller's conversion if the service has no schema", () => {
    const replica = new ServiceReplica(defineService({ ...base, commands: { double: double.run } }));
    const old = machine.command('double', 2);
    const origin = { ...client, caller: null };
    expect(replica.round(replica.hooks.fromOutside('command', old, origin, givenInputOf(old)))).toEqual([4]);
  });

  it('applies an entry by its form, and reports a missing logWritesSince', () => {
    const replica = new ServiceReplica(service);
    expect(replica.apply([machine.codecs.commands.encode(machine.command('double', 2))])).toEqual([4]);
    expect(replica.errors).toMatchObject([{ message: expect.stringContaining('logWritesSince is 1') }]);
  });

  it('is permanent, also in a checkpoint', () => {
    const leader = new ServiceReplica(switching);
    leader.version = 2;
    leader.round(put('a', 1));
    const raised = define({ version: 3, logWritesSince: 3 });
    const [replayed, installed] = [new ServiceReplica(raised), new ServiceReplica(raised)];
    expect([replayed.hooks.logsWrites, installed.hooks.logsWrites]).toEqual([false, false]);
    replayed.apply(leader.log);
    installed.page(leader.machine);
    for (const replica of [replayed, installed]) expect(replica.round(dump)).toEqual([[['a', 1]]]);
    const warn = vi.fn();
    diagnosticsOf(installed.machine)?.warnTo({ warn });
    diagnosticsOf(installed.machine)?.checkMaps();
    expect(warn).not.toHaveBeenCalled();
  });

  it('needs a version that the code supports', () => {
    expect(() => define({ logWritesSince: 2 })).toThrow('defineService: logWritesSince is 2');
  });
});

describe('the bytes of a service', () => {
  it('never change, and defineMachine refuses them', () => {
    const replica = new ServiceReplica(service);
    // The first writes of a state also hold the secret of its cursors.
    replica.round(call(() => {}));
    const write = call((m) => {
      m.clear();
      m.set('a', 1);
      m.set('b', 2);
      return m.delete('b');
    });
    replica.round(
      write,
      call((_, { reject }) => reject('NO', 'why')),
    );
    const { commands } = service.codecs;
    const samples = [
      replica.roundCall(replica.hooks.fromOutside('command', raw('run', 1), client)).command,
      replica.roundCall(replica.hooks.fromOutside('command', raw('run', 1), { ...client, sentAtIndex: 9 }))
        .command,
      ...replica.log.slice(1),
    ];
    expect(samples.map(replica.hooks.sentAtIndex)).toEqual([0, 9, 0, 0]);
    expect(samples.map(hex)).toEqual(
      [
        '000001 0372756e 26 03616e6e 0401',
        '000001 0372756e 36 09 03616e6e 0401',
        '000002 0372756e 00 0103 01 026d00 036d00ff 02 036d0061 020401 036d0062 00',
        '000003 0372756e 024e4f 03776879',
      ].map((text) => text.replaceAll(' ', '')),
    );
    for (const bytes of samples) {
      expect(commands.encode(commands.decode(bytes))).toEqual(bytes);
      expect(() => machine.codecs.commands.decode(bytes)).toThrow();
    }
    const rows = replica.machine.createSnapshot(1).items(1, 2);
    expect(rows.map(({ key, value }) => [hex(key), hex(value)])).toEqual([['407365727669636500', '03']]);
  });
});

describe('the message of an exception', () => {
  function loggedMessage(script: Script): string | undefined {
    const replica = new ServiceReplica(service);
    expect(replica.round(call(script))).toEqual(['exception']);
    return replica.errors[0]?.message;
  }
  const refused = new AggregateError([new Error('IPv6'), new Error('IPv4')]);
  const circular = new Error('loop');
  circular.cause = circular;
  const list: unknown[] = [1n];
  list.push(list);
  const endless = (): Error => Object.defineProperty(new Error('e'), 'cause', { get: endless });

  it.each<[string, unknown]>([
    ['{ message: QUOTA, code: 429 }', { code: 429, message: 'QUOTA' }],
    [
      'TypeError: fetch failed (caused by AggregateError (caused by Error: IPv6; Error: IPv4))',
      new TypeError('fetch failed', { cause: refused }),
    ],
    ['Error: loop', circular],
    ['[1, ...]', list],
    [
      '{ status: 401, config: ..., body: ... }',
      { status: 401, config: { headers: { authorization: 'secret' } }, body: Buffer.from('secret') },
    ],
    [
      'Error: failed (caused by { headers: ... })',
      new Error('failed', { cause: { headers: { cookie: 'secret' } } }),
    ],
    ['Error: kept', Object.defineProperty(new Error('kept'), 'cause', { get: () => raise(1) })],
    ['null', null],
  ])('shows %s', (text, thrown) => {
    expect(loggedMessage(() => raise(thrown))).toBe(`the command run threw ${text}`);
  });

  it.each([false, true])(
    'names both causes of a promise from a schema (rejected: %s)',
    async (isRejected) => {
      const validate = async () => (isRejected ? raise(new SyntaxError('bad JSON')) : { value: 1 });
      const schema: InputSchema<number> = { '~standard': { version: 1, validate } };
      const handlers = { parse: { ...double, schema } };
      const replica = new ServiceReplica(defineService({ ...base, commands: handlers, queries: handlers }));
      expect(replica.round(raw('parse', 1))).toEqual(['exception']);
      await Promise.resolve();
      expect(replica.errors.map(({ message }) => message)).toEqual([
        expect.stringContaining('threw an exception or is asynchronous'),
        ...(isRejected ? ['a schema in the call of parse threw SyntaxError: bad JSON'] : []),
      ]);
      expect(replica.ask(raw('parse', 1)).settle()).toEqual(['exception']);
    },
  );

  it('is bounded, and keeps the cause of a long error', () => {
    expect(loggedMessage(() => raise(endless()))?.match(/Error/g)).toHaveLength(8);
    const long = new Error('x'.repeat(5000), { cause: 'y'.repeat(5000) });
    expect(loggedMessage(() => raise(long))).toMatch(/^(?=.*caused by y).{1000}$/);
  });

  it('names the map and the key of a value that cannot be stored', () => {
    expect(loggedMessage((m) => m.update('tags', () => [new Set()]))).toContain(
      'the key "tags" of the map m: cannot encode a value of type Set',
    );
  });
});
