import { type OutgoingRequest, PROTOCOL_VERSION, type Reply } from '@smalti/client/internal';
import { anyInput } from '@smalti/config/any-input';
import { cursor, SmaltiError, silentLogger } from '@smalti/core';
import { ANY_SERVICE, type ServiceHooks, ServiceReason } from '@smalti/core-internal';
import { defineService, mapOf } from '@smalti/machine';
import { encodeCall, orderedValueCodec } from '@smalti/machine/internal';
import { openMember } from '@smalti/node/internal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createClientContext } from '../../src/client/client-context.ts';
import { Tenant } from '../../src/shares/tenant.ts';
import { PASSWORD, RawClient, testEndpoint, ticketFor, useMember } from './test-endpoint.ts';

useMember();

const WAIT = { timeout: 10_000, interval: 1 };
const MIB = 1024 * 1024;
const TICKET = { ticket: ticketFor({ queries: true, commands: true }) };

const machine = defineService({
  name: 'test/pages',
  state: { values: mapOf<number>() },
  commands: {
    set: {
      schema: anyInput<Record<string, number>>(),
      run({ values }, entries) {
        for (const [key, value] of Object.entries(entries)) values.set(key, value);
      },
    },
    refuse: (_state, _input: undefined, { reject }) => reject('REFUSED'),
  },
  queries: {
    get: {
      schema: anyInput<string>(),
      run({ values }, key, { reject }) {
        const value = values.get(key) ?? 0;
        return value < 0 ? reject('NEGATIVE') : value;
      },
    },
  },
});

/** Connects a client that returns no credit by itself. The test runs the connection's clock and timers. */
async function connect(credential: { ticket: string } | { password: string } = { password: PASSWORD }) {
  const service = await openMember({ machine, logger: silentLogger });
  onTestFinished(() => service.close());
  const { group } = service;
  const count = vi.fn();
  Object.assign(service, { metrics: { ...service.metrics, meter: { count } } });
  const timers = new Set<{ at: number; fire: () => void }>();
  let now = 0;
  const clock = {
    now: () => now,
    wallNow: () => 0,
    setTimer(ms: number, fire: () => void) {
      const timer = { at: now + ms, fire };
      if (ms === 0) setImmediate(fire);
      else timers.add(timer);
      return { cancel: () => void timers.delete(timer) };
    },
  };
  const context = createClientContext({ ...testEndpoint(), clock, service, group, logger: silentLogger });
  const hooks = context.serviceHooks as ServiceHooks;
  const client = new RawClient({ ...context, wallMs: 0 });
  const versions = { minVersion: PROTOCOL_VERSION, maxVersion: PROTOCOL_VERSION };
  client.send({ hello: { ...versions, ...credential, machine: ANY_SERVICE } });
  await client.next(() => true);
  await client.openSession();

  const names = new Map<number, string>();
  const send = (name: string, request: OutgoingRequest) => void names.set(client.send(request), name);
  const idOf = (name: string) => [...names].find(([, each]) => each === name)?.[0] as number;
  const queryOf = (key: string) => encodeCall(machine.query('get', key));
  const write = (name: string, command: Uint8Array, fill = false) =>
    send(name, { write: { sequence: ++client.sequence, first: true, command, fill } });
  const closingMessages: string[] = [];
  const describeReply = ({ id, answer, failure, closing }: Reply): string => {
    if (closing != null) {
      closingMessages.push(closing.message);
      return `closing ${closing.code}`;
    }
    if (failure != null) return `${names.get(id)} ${failure.isOpen ? 'shows' : 'fails with'} ${failure.code}`;
    const value = orderedValueCodec.decode(new Uint8Array(answer?.results[0] as Uint8Array));
    if (value instanceof Uint8Array) return `${names.get(id)} has ${value.length} bytes`;
    return value === undefined ? `${names.get(id)}` : `${names.get(id)}=${value}`;
  };
  const frames: string[][] = [];
  client.onFrame = (replies) => void (replies.length > 0 && frames.push(replies.map(describeReply)));

  const ask = hooks.ask.bind(hooks);
  const runs: Parameters<ServiceHooks['ask']>[] = [];
  let isPaused = false;
  vi.spyOn(hooks, 'ask').mockImplementation((...run) => (isPaused ? void runs.push(run) : ask(...run)));
  /** Lets the node finish all it can, and returns the replies of each new frame. */
  const settle = async (): Promise<string[][]> => {
    for (let seen = -1; seen !== client.frames;) {
      seen = client.frames;
      await group.openSession();
      for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve));
    }
    return frames.splice(0);
  };
  const page = {
    client,
    context,
    hooks,
    timers,
    closingMessages,
    /** The runs that were asked for during a pause. */
    runs,
    settle,
    open: (...keys: string[]) => {
      for (const key of keys) send(key, { observe: queryOf(key), keepOpen: true });
    },
    /** Opens stores, and takes their first results. */
    async show(...keys: string[]) {
      page.open(...keys);
      await settle();
      page.credit(...keys);
    },
    iterate: (key: string) => send(`live ${key}`, { observe: queryOf(key) }),
    close: (key: string) => client.send({ id: idOf(key), cancel: true }),
    credit: (...keys: string[]) => client.send(...keys.map((key) => ({ id: idOf(key), credit: 1 }))),
    read: (key: string) => send(`read ${key}`, { read: { query: queryOf(key) } }),
    set: (entries: Record<string, number>, name = 'set') =>
      write(name, encodeCall(machine.command('set', entries))),
    refuse: () => write('refuse', encodeCall(machine.command('refuse', undefined))),
    abandon: () => write('abandoned', new Uint8Array(), true),
    setElsewhere: (entries: Record<string, number>) => context.group.execute(machine.command('set', entries)),
    pause() {
      isPaused = true;
    },
    runNext: () => ask(...(runs.shift() as (typeof runs)[number])),
    resume() {
      isPaused = false;
      while (runs.length > 0) page.runNext();
    },
    failNext: (error: SmaltiError) => runs.shift()?.[1]({ error }, 0),
    advance(ms: number) {
      now += ms;
      for (const timer of [...timers]) if (timer.at <= now && timers.delete(timer)) timer.fire();
    },
    timeoutCount: () => count.mock.calls.filter(([name]) => name === 'service.store.timeouts').length,
  };
  return page;
}

/** Takes the time of ticket holders away, and returns a function that gives it back. */
function exhaustTime(): () => void {
  const hasTime = vi.spyOn(Tenant.prototype, 'hasTime', 'get').mockReturnValue(false);
  onTestFinished(() => hasTime.mockRestore());
  return () => hasTime.mockRestore();
}

describe('an update', () => {
  it('sends its results and errors in one frame, and leaves out what has not changed', async () => {
    const page = await connect();
    await page.show('a', 'b', 'c', 'd', 'e');
    page.pause();
    await page.setElsewhere({ a: 1, b: 1, c: -1, d: 0 });
    await page.settle();
    expect(page.runs).toHaveLength(4);
    page.failNext(new SmaltiError('TIMEOUT', 'too slow', { details: { reason: 'query-limit' } }));
    page.runNext();
    expect(await page.settle()).toEqual([]);
    page.resume();
    expect(await page.settle()).toEqual([['b=1', 'c shows REJECTED', 'a fails with TIMEOUT']]);
  });

  it('keeps its state across paced runs, and is repeated if that state has moved', async () => {
    const page = await connect();
    const keys = Array.from({ length: 20 }, (_, at) => `k${10 + at}`);
    const setAll = (value: number) => page.setElsewhere(Object.fromEntries(keys.map((key) => [key, value])));
    await page.show(...keys);
    page.pause();
    await setAll(1);
    await page.settle();
    expect(page.runs).toHaveLength(16);
    await setAll(2);
    page.resume();
    const sortedFrames = async () => (await page.settle()).map((frame) => frame.sort());
    expect(await sortedFrames()).toEqual([keys.map((key) => `${key}=1`)]);
    page.credit(...keys);
    expect(await sortedFrames()).toEqual([keys.map((key) => `${key}=2`)]);
  });

  it('waits for all credits, but an iterator neither waits for an update nor delays one', async () => {
    const page = await connect();
    page.open('a', 'b');
    page.iterate('a');
    page.iterate('b');
    await page.settle();
    page.credit('a', 'a', 'live a');
    await page.setElsewhere({ a: 1, b: 1 });
    expect(await page.settle()).toEqual([['live a=1']]);
    page.credit('b');
    expect(await page.settle()).toEqual([['a=1', 'b=1']]);
  });

  it('drops a store that closes meanwhile, and leaves one that opens to the next update', async () => {
    const page = await connect();
    await page.show('a', 'b', 'c');
    page.pause();
    await page.setElsewhere({ a: 1, b: 1, c: 1, d: 1 });
    await page.settle();
    page.runNext();
    await page.setElsewhere({ c: 2, d: 2 });
    await page.settle();
    page.close('a');
    page.close('b');
    page.open('d');
    await page.settle();
    page.resume();
    expect(await page.settle()).toEqual([['c=1']]);
    page.credit('c');
    expect((await page.settle()).map((frame) => frame.sort())).toEqual([['c=2', 'd=2']]);
  });

  it('waits for no credit of a closed store', async () => {
    const page = await connect();
    await page.show('a', 'b');
    await page.setElsewhere({ a: 1 });
    await page.settle();
    await page.setElsewhere({ b: 1 });
    expect(await page.settle()).toEqual([]);
    page.close('a');
    expect(await page.settle()).toEqual([['b=1']]);
  });

  it('reports a barred query as an error, and keeps its store open', async () => {
    const page = await connect();
    await page.show('a', 'b');
    page.pause();
    page.set({ a: 1, b: 1 });
    await page.settle();
    page.failNext(new SmaltiError('TIMEOUT', 'not run', { details: { reason: ServiceReason.notRun } }));
    page.resume();
    expect(await page.settle()).toEqual([['a shows TIMEOUT', 'b=1', 'set']]);
    expect(page.hooks.stats().liveQueries).toBe(2);
  });

  it('counts its held results as memory, and sends them to a congested connection too', async () => {
    const page = await connect();
    await page.show('a', 'b', 'c');
    page.pause();
    page.set({ a: 1, b: 1, c: 1 });
    await page.settle();
    const answer = {
      bytes: orderedValueCodec.encode(new Uint8Array(MIB)),
      at: cursor(1, 1),
      decode: () => null,
    };
    const finishNext = () => page.runs.shift()?.[1](answer, 0);
    finishNext();
    finishNext();
    expect(page.client.connection.account.reserved).toBeGreaterThan(2 * MIB);
    page.client.unsentBytes = 63 * MIB;
    finishNext();
    const { frames } = page.client;
    await vi.waitUntil(() => page.client.frames > frames, WAIT);
    page.client.unsentBytes = 0;
    expect(await page.settle()).toEqual([[...[...'abc'].map((key) => `${key} has ${MIB} bytes`), 'set']]);
    expect(page.client.connection.account.reserved).toBe(0);
  });

  it('does not start while the connection is congested', async () => {
    const page = await connect();
    await page.show('a');
    page.pause();
    page.set({ a: 1 });
    page.client.unsentBytes = MIB;
    await vi.waitUntil(() => page.timers.size > 0, WAIT);
    expect(page.runs).toEqual([]);
    page.client.unsentBytes = 0;
    page.resume();
    expect(await page.settle()).toEqual([['a=1', 'set']]);
  });

  it("starts no run without the ticket holder's time", async () => {
    const page = await connect(TICKET);
    await page.show('a');
    page.pause();
    const giveTime = exhaustTime();
    await page.setElsewhere({ a: 1 });
    await page.settle();
    expect(page.runs).toEqual([]);
    giveTime();
    await vi.waitUntil(() => page.runs.length === 1, WAIT);
  });

  it('is not repeated for ever for writes that none of its stores reads', async () => {
    const page = await connect();
    await page.show('a');
    page.pause();
    await page.setElsewhere({ a: 0 });
    await page.settle();
    for (const unrelated of [1, 2]) {
      await page.setElsewhere({ unrelated });
      page.runNext();
      await page.settle();
    }
    expect(page.runs).toEqual([]);
  });

  it.each([
    ['ends', 'a ticket holder', TICKET, [['closing OVERLOADED']]],
    ['keeps', 'a trusted client', { password: PASSWORD }, []],
  ])(
    '%s the connection of %s after 30 s without a new run on an old state',
    async (verb, _who, credential, frames) => {
      const page = await connect(credential);
      const keys = Array.from({ length: 20 }, (_, at) => `k${at}`);
      page.pause();
      page.open(...keys);
      await vi.waitUntil(() => page.runs.length === 16, WAIT);
      const release = vi.spyOn(page.runs[0]?.[2]?.state as { release(): void }, 'release');
      // The current state costs no memory.
      page.advance(30_000);
      await page.setElsewhere({ k0: 1 });
      page.advance(29_999);
      expect(await page.settle()).toEqual([]);
      page.advance(1);
      expect(await page.settle()).toEqual(frames);
      expect(release).toHaveBeenCalledTimes(verb === 'ends' ? 1 : 0);
    },
  );

  /** Returns a ticket holder's page whose first update has an old state, and has started a run after 20 s. */
  async function slowPage() {
    const page = await connect(TICKET);
    page.pause();
    page.open(...Array.from({ length: 20 }, (_, at) => `k${at}`));
    await vi.waitUntil(() => page.runs.length === 16, WAIT);
    await page.setElsewhere({ unrelated: 1 });
    page.advance(20_000);
    page.runNext();
    await vi.waitUntil(() => page.runs.length === 16, WAIT);
    return page;
  }

  it('may take more than 30 s while it starts runs', async () => {
    const page = await slowPage();
    page.advance(29_999);
    expect(await page.settle()).toEqual([]);
    page.resume();
    expect((await page.settle())[0]).toHaveLength(20);
    expect(page.closingMessages).toEqual([]);
  });

  it('ends its connection after 30 s if memory is short, although it starts runs', async () => {
    const page = await slowPage();
    vi.spyOn(page.context.service.gateway, 'isShortOfMemory', 'get').mockReturnValue(true);
    page.advance(10_000);
    expect(await page.settle()).toEqual([['closing OVERLOADED']]);
    expect(page.closingMessages).toEqual([expect.stringContaining('short of memory')]);
  });

  it.each([
    [true, 'used up its share'],
    [false, 'this node is busy'],
  ])('names the cause 30 s after its last run, if isInDebt is %s', async (isInDebt, cause) => {
    const page = await slowPage();
    exhaustTime();
    const debt = vi.spyOn(Tenant.prototype, 'isInDebt', 'get').mockReturnValue(isInDebt);
    onTestFinished(() => debt.mockRestore());
    page.runNext();
    await page.settle();
    page.advance(29_999);
    expect(await page.settle()).toEqual([]);
    page.advance(1);
    await page.settle();
    expect(page.closingMessages).toEqual([expect.stringContaining(cause)]);
  });

  it.each(['the share is used up', 'memory is short'])('waits for a snapshot while %s', async (cause) => {
    const page = await connect(TICKET);
    const add = vi.spyOn(Tenant.prototype, 'add');
    onTestFinished(() => add.mockRestore());
    await page.show('a');
    const tenant = add.mock.contexts.at(-1) as Tenant;
    const others = cause === 'memory is short' ? 1 : (tenant.budgets('snapshots')[0]?.limit as number);
    if (cause === 'memory is short')
      vi.spyOn(page.context.service.gateway, 'isShortOfMemory', 'get').mockReturnValue(true);
    tenant.add('snapshots', others);
    page.pause();
    await page.setElsewhere({ a: 1 });
    expect(await page.settle()).toEqual([]);
    expect(page.runs).toEqual([]);
    tenant.add('snapshots', -others);
    await vi.waitUntil(() => page.runs.length === 1, WAIT);
    expect(tenant.used.snapshots).toBe(1);
    page.resume();
    expect(await page.settle()).toEqual([['a=1']]);
    expect(tenant.used.snapshots).toBe(0);
  });

  it('sends nothing if the node fails during it', async () => {
    const page = await connect();
    await page.show('a', 'b');
    page.pause();
    page.set({ a: 1, b: 1 });
    await page.settle();
    page.runNext();
    await page.settle();
    page.failNext(new SmaltiError('OFFLINE', 'the state was replaced'));
    expect(await page.settle()).toEqual([['closing OFFLINE']]);
  });
});

describe('the reply to a command', () => {
  it('follows an update that shows the command, which waits for no credit', async () => {
    const page = await connect();
    page.open('a');
    await page.settle();
    page.set({ a: 1 });
    expect(await page.settle()).toEqual([['a=1', 'set']]);
    expect(page.timers.size).toBe(0);
    // The credit for the first result must not pass for that of the second.
    page.credit('a');
    await page.setElsewhere({ a: 2 });
    expect(await page.settle()).toEqual([]);
  });

  it('needs no update if no store is stale, and no pin without stores', async () => {
    const page = await connect();
    const pin = vi.spyOn(page.hooks, 'pin');
    page.iterate('a');
    page.set({ b: 1 });
    expect((await page.settle()).flat().sort()).toEqual(['live a=0', 'set']);
    expect(pin).not.toHaveBeenCalled();
    await page.show('a');
    page.pause();
    page.set({ b: 2 });
    expect(await page.settle()).toEqual([['set']]);
  });

  it('is not released by an update that began before the command', async () => {
    const page = await connect();
    await page.show('a', 'b');
    page.pause();
    await page.setElsewhere({ a: 1 });
    await page.settle();
    page.set({ b: 1 });
    await page.settle();
    page.resume();
    expect(await page.settle()).toEqual([['a=1'], ['b=1', 'set']]);
  });

  it('waits for a new store, which may still show the result of an earlier connection', async () => {
    const page = await connect();
    page.pause();
    page.open('a');
    page.set({ b: 1 });
    expect(await page.settle()).toEqual([]);
    page.resume();
    expect((await page.settle()).flat()).toEqual(['a=0', 'set']);
  });

  it('does not wait for a store that is opened while it is held', async () => {
    const page = await connect();
    await page.show('a');
    page.pause();
    await page.setElsewhere({ a: 1 });
    await page.settle();
    page.set({ a: 2 });
    await page.settle();
    // The read barrier of the new store never ends.
    const { group } = page.context;
    vi.spyOn(group, 'handle').mockReturnValueOnce({ query: () => new Promise(() => {}) } as never);
    page.open('b');
    await page.settle();
    page.resume();
    expect(await page.settle()).toEqual([['a=1'], ['a=2', 'set']]);
    page.set({ a: 3 }, 'later');
    expect(await page.settle()).toEqual([]);
  });

  it("waits for a store whose request waits for the ticket holder's time, as does the first update", async () => {
    const page = await connect(TICKET);
    const hasTime = vi.spyOn(Tenant.prototype, 'hasTime', 'get');
    onTestFinished(() => hasTime.mockRestore());
    // The time suffices for the command, and then for the first request.
    hasTime.mockReturnValue(false);
    page.open('a', 'b');
    hasTime.mockReturnValueOnce(true).mockReturnValueOnce(true);
    page.set({ a: 1, b: 1 });
    expect(await page.settle()).toEqual([]);
    expect(page.hooks.stats().liveQueries).toBe(1);
    hasTime.mockRestore();
    await vi.waitUntil(() => page.hooks.stats().liveQueries === 2, WAIT);
    expect(await page.settle()).toEqual([['a=1', 'b=1', 'set']]);
  });

  it('keeps its place among the replies to rejected, abandoned and reading calls', async () => {
    const page = await connect();
    await page.show('a');
    page.pause();
    page.set({ a: 1 });
    page.refuse();
    page.read('a');
    await page.settle();
    page.abandon();
    // The read runs before the store.
    page.runs.sort(([, , asker]) => (asker?.state === undefined ? -1 : 1));
    page.runNext();
    expect(await page.settle()).toEqual([]);
    page.resume();
    expect((await page.settle()).flat()).toEqual([
      'a=1',
      'set',
      'refuse fails with REJECTED',
      'read a=1',
      'abandoned fails with ABORTED',
    ]);
  });

  it('is released after one second, which a metric counts', async () => {
    const page = await connect();
    await page.show('a');
    page.pause();
    page.set({ a: 1 }, 'first');
    await page.settle();
    page.advance(400);
    page.set({ a: 2 }, 'second');
    await page.settle();
    page.advance(599);
    expect(await page.settle()).toEqual([]);
    expect(page.timeoutCount()).toBe(0);
    page.advance(1);
    expect(await page.settle()).toEqual([['first']]);
    page.advance(400);
    expect(await page.settle()).toEqual([['second']]);
    expect(page.timeoutCount()).toBe(2);
  });

  it('is dropped when the connection ends, which frees the pin and the timer', async () => {
    const page = await connect();
    await page.show('a');
    page.pause();
    page.set({ a: 1 });
    await page.settle();
    const release = vi.spyOn(page.runs[0]?.[2]?.state as { release(): void }, 'release');
    page.client.connection.end(new SmaltiError('OFFLINE', 'the node is stopping'));
    expect(await page.settle()).toEqual([['closing OFFLINE']]);
    expect(release).toHaveBeenCalled();
    expect(page.timers.size).toBe(0);
  });
});
