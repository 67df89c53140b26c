import { type KvCommand, KvMachine } from '@smalti/keyspace';
import { completedJobs, jobsKey, type KvStep, streamId } from '@smalti/keyspace/internal';
import { describe, expect, it, vi } from 'vitest';
import { Gateway } from '../../src/gateway/gateway.ts';
import { gatewayDeps } from './gateway-deps.ts';

const MIB = 1024 * 1024;
const RESERVE = 4 * MIB;
const TERMS = { attempts: 2 ** 31, leaseMs: 1_000, maxLostLeases: 0 };
const times = (count: number) => Array.from({ length: count }, (_, at) => at);
const long = (at: number, length = 1_000) => String(at).padEnd(length, 'x');

/** Applies the commands, and returns a gateway whose group has become full after them. */
function fullAfter(...commands: KvCommand[]) {
  const machine = new KvMachine();
  let time = 1;
  for (const command of commands) machine.apply(command, { time });
  const [size, gained] = [machine.memory, machine.gainedBytes];
  const memory = {
    full: ['n1'],
    tightest: { voter: 'n1', bytes: 0, limit: MIB },
    get grownWhileFull() {
      return Math.max(0, machine.memory - size - (machine.gainedBytes - gained));
    },
    get grownInAll() {
      const grown = Math.max(0, machine.memory - size);
      return { whileFull: grown, whileShort: grown };
    },
  };
  const group = { status: () => ({ machineVersion: { inForce: machine.version } }) };
  const gateway = new Gateway(gatewayDeps({ machine, memory, group }));
  /** Returns the command's result; null if the command was refused. */
  const send = (command: KvCommand, isLimited = false) => {
    const verdict = gateway.adaptAndAdmit(command, isLimited);
    if (verdict.refused !== null) return null;
    gateway.release(verdict);
    return machine.apply(verdict.command, { time: ++time });
  };
  /** Sends commands until one is refused, and returns the growth of the state. */
  const exhaust = (command: (at: number) => KvCommand, isLimited = false) => {
    let at = 0;
    while (at < 50_000 && send(command(at), isLimited) !== null) at++;
    expect(at).toBeGreaterThan(0);
    expect(at).toBeLessThan(50_000);
    return memory.grownInAll.whileFull;
  };
  const take = () => {
    const result = send({ op: 'takejobs', name: 'q', terms: TERMS, count: 1, suspect: false });
    const taken = result?.kind === 'results' ? result.results[0] : null;
    const job = taken?.kind === 'jobs' ? taken.jobs[0] : undefined;
    return job && { name: 'q', id: job.id, token: job.token };
  };
  return { machine, gateway, memory, send, exhaust, take };
}

const holding = { holder: 'me', ttl: 1e9, permits: 1, note: '' };
const lock = (name: string, more = {}): KvCommand => ({
  op: 'lock',
  name,
  ...holding,
  process: null,
  since: null,
  next: null,
  ...more,
});
const configure = (name: string): KvCommand => ({
  op: 'configure',
  name,
  paused: null,
  events: true,
  keyConcurrency: null,
  rate: [2 ** 31, 2 ** 40],
});
const keys: KvCommand = { op: 'mset', items: times(5_000).map((at) => [long(at), '']) };
const fields: KvCommand = {
  op: 'hset',
  key: 'h',
  when: 'always',
  expiry: 'never',
  items: times(5_000).map((at) => [long(at), '']),
};
const jobs: KvCommand = { op: 'put', name: 'q', delay: 0, payloads: ['a', 'b'] };
const streamKeys = times(100).map((at) => `s${at}`);
const addGroup = (key: string, group: string): KvCommand => ({
  op: 'xgroupadd',
  key,
  group,
  id: null,
  read: null,
  create: true,
});
const readAll = {
  op: 'xreadgroup',
  streams: streamKeys.map((key) => [key, 0n] as const),
  count: 1,
  noAck: false,
} as const;
const entry = {
  op: 'xadd',
  key: 's0',
  generate: 'no',
  create: true,
  trim: null,
  fields: ['a', 'b'],
} as const;
const claim = {
  op: 'xclaim',
  ids: times(50).map((at) => streamId(1n, BigInt(at))),
  minIdleMs: 0,
  idsOnly: true,
  force: true,
  delivered: ['idle', 0],
  deliveries: null,
  lastId: 0n,
} as const;

describe('while memory is full', () => {
  it.each<[string, KvCommand[], (at: number) => KvCommand]>([
    ['locks', [], (at) => lock(String(at))],
    ['notes of locks', [], (at) => lock(String(at), { note: long(at, 100_000) })],
    ['locks of version 3', [], (at) => ({ op: 'acquire', name: String(at), ...holding, when: 'always' })],
    ['waiters', [lock('a')], (at) => lock('a', { holder: 'other', process: long(at, 10_000) })],
    ['expiries of keys', [keys], (at) => ({ op: 'expire', key: long(at), in: 1e9, when: 'always' })],
    ['expiries of fields', [fields], (at) => ({ op: 'hexpire', key: 'h', field: long(at), in: 1e9 })],
    ['longer names', [keys], (at) => ({ op: 'rename', key: long(at), to: long(at, 9_000), when: 'always' })],
  ])('%s take at most half of the reserve', (_, before, command) => {
    expect(fullAfter(...before).exhaust(command)).toBeLessThanOrEqual(RESERVE / 2 + 1_000);
  });

  it('steps are recorded on three eighths of the reserve, which leaves memory for locks, and for the oldest job to finish', () => {
    const { exhaust, send, take } = fullAfter(jobs);
    const leases = [take(), take()].filter((lease) => lease !== undefined);
    const save = (at: number) =>
      ({ op: 'savestep', ...leases[at % 2], step: `${at}`, result: long(at, 50_000) }) as KvCommand;
    const grown = exhaust(save);
    expect([grown > RESERVE / 4, grown <= (3 * RESERVE) / 8, send(lock('a')) !== null]).toEqual([
      true,
      true,
      true,
    ]);
    expect([send(save(101)), send(save(100))]).toEqual([null, { kind: 'integer', value: 1 }]);
    send({ op: 'finish', ...leases[0], result: '' } as KvCommand);
    expect(send(save(101))).toEqual({ kind: 'integer', value: 1 });
  });

  it("the oldest job's first step is refused once, and then leaves memory for the oldest half-finished job", () => {
    const { exhaust, send, take } = fullAfter(jobs, jobs);
    const [first, second, ...halfFinished] = times(4).map(take);
    const save = (lease: typeof first, step: number, bytes: number) =>
      ({ op: 'savestep', ...lease, step: `${step}`, result: long(0, bytes) }) as KvCommand;
    exhaust((at) => save(halfFinished[at % 2], at, 10_000));
    expect(send(save(first, 0, 130_000))).toBeNull();
    expect(send(save(first, 0, 130_000))).not.toBeNull();
    send({ op: 'settle', ...first, how: 'again', delay: 1e6, reason: '' } as KvCommand);
    expect(times(2).map(() => send(save(second, 0, 130_000)))).toEqual([null, null]);
    expect(send(save(halfFinished[1], 999, 130_000))).toBeNull();
    expect(send(save(halfFinished[0], 999, 130_000))).not.toBeNull();
  });

  it('a first step of the largest size gets the memory of half-finished jobs once all of those are dead', () => {
    const { exhaust, send, take } = fullAfter(jobs, jobs);
    const [first, ...others] = times(4).map(take);
    const save = (lease: typeof first, step: number, bytes: number) =>
      ({ op: 'savestep', ...lease, step: `${step}`, result: long(0, bytes) }) as KvCommand;
    const bury = (lease: typeof first) => send({ op: 'bury', ...lease, reason: '', error: '' } as KvCommand);
    const largest = save(first, 0, 256 * 1024);
    exhaust((at) => save(others[at % 3], at, 50_000));
    others.slice(1).forEach(bury);
    send({ op: 'settle', ...others[0], how: 'again', delay: 0, reason: '' } as KvCommand);
    expect([send(largest), send(largest)]).toEqual([null, null]);
    bury(take());
    expect(send(largest)).toEqual({ kind: 'integer', value: 1 });
  });

  it('rate limits take at most a quarter of the reserve', () => {
    const consume = {
      op: 'limit',
      name: 'r',
      how: 'consume',
      cost: 1,
      limit: 9,
      windowMs: 1e9,
      window: null,
    } as const;
    expect(fullAfter().exhaust((at) => ({ ...consume, key: long(at) }))).toBeLessThanOrEqual(RESERVE / 4);
  });

  it('settings of queues and consumers of streams take at most the reserve', () => {
    expect(fullAfter().exhaust((at) => configure(long(at)))).toBeLessThanOrEqual(RESERVE);
    const { exhaust } = fullAfter(addGroup('s', 'g'));
    const read = { op: 'xreadgroup', group: 'g', streams: [['s', 0n]], count: 1, noAck: false } as const;
    expect(exhaust((at) => ({ ...read, consumer: long(at) }))).toBeLessThanOrEqual(RESERVE);
  });

  it('the attempts of one job take at most the reserve', () => {
    const { memory, send, take } = fullAfter(configure('q'), jobs);
    for (let lease = take(); lease !== undefined && memory.grownWhileFull < 2 * RESERVE; lease = take())
      send({ op: 'settle', ...lease, how: 'again', delay: 0, reason: long(0, 200) });
    expect(memory.grownWhileFull).toBeGreaterThan(RESERVE / 2);
    expect(memory.grownWhileFull).toBeLessThanOrEqual(RESERVE + 1_000);
  });

  it('holders and workers carry on after locks have taken their share', () => {
    const { machine, send, exhaust, take } = fullAfter(lock('mine'), jobs);
    exhaust((at) => lock(String(at)));
    expect(send({ op: 'acquire', name: 'mine', ...holding, when: 'held' })).toMatchObject({
      kind: 'integer',
    });
    expect(send(configure('q'))).not.toBeNull();
    const [first, second] = [take(), take()];
    if (first === undefined || second === undefined) throw new Error('a take was refused');
    expect(send({ op: 'finish', ...first, result: 'a result' })).toEqual({ kind: 'integer', value: 1 });
    expect(send({ op: 'bury', ...second, reason: long(0), error: '{}' })).toEqual({
      kind: 'integer',
      value: 1,
    });
    expect(machine.query({ op: 'holders', name: 'mine' })).toMatchObject({ members: [{ member: 'me' }] });
    for (const at of times(20)) send({ op: 'release', name: String(at), holder: 'me' });
    expect(send(lock('new'))).toMatchObject({ kind: 'integer' });
  });

  it('locks in flight count against the reserve', () => {
    const { gateway } = fullAfter();
    const verdicts = times(3).map((at) => gateway.admit(lock(String(at), { note: long(at, 400_000) })));
    expect(verdicts.map(({ refused }) => refused)).toEqual([null, null, 'memory']);
  });

  it.each<[string, (at: number) => KvCommand]>([
    ['claims', (at) => ({ ...claim, key: 's0', group: long(at), consumer: long(0) })],
    ['reads of many streams', (at) => ({ ...readAll, group: long(0), consumer: long(at) })],
  ])('%s in flight count a name each time that they store it', (_, command) => {
    const { machine, gateway, memory } = fullAfter(
      ...streamKeys.map((key) => addGroup(key, long(0))),
      ...times(50).map((at) => addGroup('s0', long(at))),
      ...claim.ids.map((id) => ({ ...entry, id })),
    );
    const admitted = times(50).flatMap((at) => {
      const verdict = gateway.admit(command(at));
      return verdict.refused === null ? [verdict.command] : [];
    });
    for (const each of admitted) machine.apply(each, { time: 2 });
    expect(memory.grownWhileFull).toBeGreaterThan(RESERVE / 8);
    expect(memory.grownWhileFull).toBeLessThanOrEqual(RESERVE);
  });
});

type Lease = { readonly name: string; readonly id: string; readonly token: number };

const backlog = (count: number, bytes: number): KvCommand => ({
  ...jobs,
  payloads: times(count).map((at) => long(at, bytes)),
});
const store = (field: number | string, bytes: number): KvStep => ({
  ...fields,
  items: [[String(field), long(0, bytes)]],
});
const atomic = (...steps: KvStep[]) => ({ op: 'transaction', whole: true, conditions: [], steps }) as const;
const done = (lease: Lease): KvStep => ({ op: 'settle', ...lease, how: 'done', delay: 0, reason: '' });

function completing(lease: Lease | undefined, ...steps: KvStep[]) {
  if (lease === undefined) throw new Error('a take was refused');
  const conditions = [{ key: jobsKey(lease.name), member: lease.id, token: lease.token }];
  return { ...atomic(done(lease), ...steps), conditions };
}

describe.each([false, true])('a transaction while memory is full (with a ticket: %s)', (isLimited) => {
  const share = RESERVE / (isLimited ? 4 : 2);

  it.each([
    [20, 100_000, 10],
    [3_000, 500, 500],
    [3, 3 * MIB, 3 * MIB - 1_000],
  ])('drains %i jobs of %i bytes, and writes %i bytes for each', (count, jobBytes, writtenBytes) => {
    const { send, take } = fullAfter(backlog(count, jobBytes));
    const results = times(count).map(
      (at) => send(completing(take(), store(at, writtenBytes)), isLimited)?.kind,
    );
    expect(new Set(results)).toEqual(new Set(['results']));
  });

  it('adds at most its share, after which jobs that pay for their writes still complete', () => {
    const { send, exhaust, take } = fullAfter(backlog(1, 100_000), backlog(1_000, 1));
    const large = take();
    const grown = exhaust((at) => completing(take(), store(at, 10_000)), isLimited);
    expect(grown).toBeGreaterThan(share * 0.9);
    expect(grown).toBeLessThanOrEqual(share);
    expect(send(completing(large, store('large', 40_000)), isLimited)).not.toBeNull();
  });

  it('may delete more than it adds, but not less', () => {
    const list: KvCommand = { op: 'push', key: 'l', side: 'left', when: 'always', values: [long(0, 9_000)] };
    const { send } = fullAfter(list, fields);
    const pop: KvStep = { op: 'pop', keys: ['l'], side: 'left', count: null };
    expect(send(atomic(pop, store('a', 10_000)), isLimited)).toBeNull();
    expect(send({ op: 'transaction', conditions: [], steps: [pop, store('a', 1)] }, isLimited)).toBeNull();
    expect(send(atomic(pop, store('a', 8_000)), isLimited)).not.toBeNull();
    expect(send(atomic(pop, store('b', 8_000)), isLimited)).toBeNull();
  });

  it('gets no dry run if what it adds could fill the heap', () => {
    const { machine, send } = fullAfter(store('old', 2 * RESERVE) as KvCommand, store('', 1) as KvCommand);
    const drop: KvStep = { op: 'hdel', key: 'h', fields: ['old'] };
    const fork = vi.spyOn(machine, 'fork');
    expect(send(atomic(drop, store('new', RESERVE + 1)), isLimited)).toBeNull();
    expect(send(atomic(drop, backlog(20_000, 150) as KvStep), isLimited)).toBeNull();
    expect(fork).not.toHaveBeenCalled();
    expect(send(atomic(drop, store('new', RESERVE - 10_000)), isLimited)).not.toBeNull();
  });

  it('is bounded although those in flight count on the same deletion', () => {
    const { machine, gateway, memory } = fullAfter(
      store('0 0', 101_000) as KvCommand,
      store('', 1) as KvCommand,
    );
    for (const round of times(10)) {
      const drop: KvStep = { op: 'hdel', key: 'h', fields: [`${round} 0`] };
      const size = 100_000 - 1_000 * round;
      const verdicts = times(50).map((at) =>
        gateway.admit(atomic(drop, store(`${round + 1} ${at}`, size)), isLimited),
      );
      for (const verdict of verdicts) {
        if (verdict.refused !== null) continue;
        machine.apply(verdict.command, { time: 2 });
        gateway.release(verdict);
      }
    }
    expect(memory.grownInAll.whileFull).toBeGreaterThan(share);
    expect(memory.grownInAll.whileFull).toBeLessThanOrEqual(1.5 * share + 100_000);
  });
});

describe('a transaction that completes a job', () => {
  it('counts a job only once, and only if it is certain to complete it', () => {
    const lease = { name: 'q', id: 'a', token: 1 };
    const back = { ...done(lease), how: 'back' } as KvStep;
    const transactions = [
      completing(lease, done(lease)),
      atomic(done(lease)),
      { ...completing(lease), steps: [back, done(lease)] },
      { ...completing(lease), steps: [done({ ...lease, token: 2 })] },
    ];
    expect(transactions.map((each) => completedJobs(each).length)).toEqual([1, 0, 0, 0]);
  });

  it('must pay for its writes on a node that does not measure its growth', () => {
    const { memory, send, take } = fullAfter(backlog(2, 10_000));
    Object.defineProperty(memory, 'grownInAll', { value: undefined });
    expect(send(completing(take(), store('a', 20_000)))).toBeNull();
    expect(send(completing(take(), store('a', 10)))).not.toBeNull();
  });

  it('leaves takes and locks their reserve, even if other nodes have overdrawn it', () => {
    const { machine, send, take } = fullAfter(backlog(20, 1_000));
    for (const at of times(10)) machine.apply(completing(take(), store(at, MIB)), { time: 100 });
    expect(send(completing(take(), store('small', 1_000)))).toBeNull();
    expect(send(lock('a'))).not.toBeNull();
    expect(take()).toBeDefined();
  });

  it.each([
    [-32, null],
    [-65, 'memory'],
  ])(
    'gets only the smallest reserve after restarts have spent a whole one (%i MiB free)',
    (free, refused) => {
      const { gateway, memory, take } = fullAfter(backlog(2, 10));
      memory.tightest = { voter: 'n1', bytes: free * MIB, limit: 1_024 * MIB };
      expect(gateway.admit(completing(take(), store('a', 1_000))).refused).toBeNull();
      expect(gateway.admit(completing(take(), store('a', 2 * MIB))).refused).toBe(refused);
    },
  );

  it('drops its result instead of drawing on the reserve for it', () => {
    const { gateway, take } = fullAfter(jobs);
    const lease = take() as Lease;
    const steps = [{ op: 'finish', ...lease, result: 'a result' } as const, store('a', 1)];
    expect(gateway.adaptAndAdmit({ ...completing(lease), steps })).toMatchObject({
      command: { steps: [done(lease), store('a', 1)] },
    });
  });
});

describe('a limited caller', () => {
  it('takes at most a quarter of the reserve for locks', () => {
    expect(fullAfter().exhaust((at) => lock(String(at)), true)).toBeLessThanOrEqual(RESERVE / 4);
  });

  it.each([
    [7.5, null],
    [6.5, 'memory'],
  ])(
    'adds lasting data only just beyond its part, whoever has deleted (%d of 64 MiB free)',
    (free, refused) => {
      const { gateway, memory, take } = fullAfter(backlog(3, 1_000));
      Object.assign(memory, { full: [], tightest: { voter: 'n1', bytes: free * MIB, limit: 64 * MIB } });
      expect(gateway.admit(completing(take(), store('a', 10_000)), true).refused).toBe(refused);
      expect(gateway.admit(completing(take(), store('a', 500)), true).refused).toBeNull();
      expect(gateway.admit(lock('a'), true).refused).toBeNull();
    },
  );

  const write: KvCommand = { op: 'set', key: 'k', value: 'v', when: 'always', expiry: 'never', get: false };
  const takeJob: KvCommand = { op: 'takejobs', name: 'q', terms: TERMS, count: 1, suspect: false };

  it.each([
    [16, [null, null, null]],
    [8, ['memory', null, null]],
  ])('may write, lock and take jobs while %i of 64 MiB are free: %j', (freeMiB, refusals) => {
    const { gateway, memory } = fullAfter();
    Object.assign(memory, { full: [], tightest: { voter: 'n1', bytes: freeMiB * MIB, limit: 64 * MIB } });
    const commands = [write, lock('a'), takeJob];
    expect(commands.map((each) => gateway.admit(each, true).refused)).toEqual(refusals);
    expect(commands.map((each) => gateway.admit(each).refused)).toEqual([null, null, null]);
  });
});
