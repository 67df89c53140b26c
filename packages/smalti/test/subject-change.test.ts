import { anyInput } from '@smalti/config/any-input';
import { silentLogger, type TicketValidator } from '@smalti/core';
import { expect, it, onTestFinished, vi } from 'vitest';
import { defineService, mapOf } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';

const TICKET_LIFE_MS = 1_000;
const CHANGED = { code: 'DENIED', retryable: false, details: { reason: 'subject-changed' } };

/** A ticket is its subject and its expiry. */
const ticketValidator: TicketValidator = {
  descriptor: { name: 'names', version: '1', contract: 'ticket-validator', contractVersion: 1 },
  async validate(text) {
    const [subject = '', expiresAt] = text.split(':');
    return { subject, expiresAt: Number(expiresAt), grants: { all: true } };
  },
};
const OPTIONS = { nodes: 1, logger: silentLogger, plugins: { ticketValidator } };

function createLogin(cluster: { readonly now: number; advance(ms: number): Promise<unknown> }) {
  let user: string | null = 'ada';
  return {
    ticket: async () => (user ? `${user}:${cluster.now + TICKET_LIFE_MS}` : Promise.reject(new Error('401'))),
    async switchTo(next: string | null) {
      user = next;
      await cluster.advance(2 * TICKET_LIFE_MS);
    },
  };
}

const settle = (work: Promise<unknown>) => work.catch((error: unknown) => error);

it('the calls and live queries of a service end with their subject', async () => {
  const machine = defineService({
    name: 'example.com/notes',
    state: { notes: mapOf<string | null>() },
    commands: {
      write: { schema: anyInput<string>(), run: ({ notes }, text, { caller }) => notes.set(text, caller) },
    },
    queries: { me: (_state, _input, { caller }) => caller, all: ({ notes }) => Object.fromEntries(notes) },
  });
  const cluster = await testCluster({ ...OPTIONS, machine });
  onTestFinished(() => cluster.close());
  const { ticket, switchTo } = createLogin(cluster);
  const { commands, queries, live } = await cluster.connect({ ticket });
  const [waiting, busy, unread] = [live.me(), live.me(), live.me()];
  await cluster.run(Promise.all([waiting.next(), busy.next()]));
  const next = settle(waiting.next());
  await switchTo(null);
  const kept = commands.write('same subject');
  await switchTo('ada');
  await kept;

  await switchTo(null);
  const write = settle(commands.write('lost'));
  await switchTo('bob');
  expect(await write).toMatchObject({ ...CHANGED, outcome: 'not-applied' });
  for (const result of [next, settle(busy.next()), settle(unread.next())])
    expect(await cluster.run(result)).toMatchObject(CHANGED);
  await commands.write('new');
  expect(await queries.all()).toEqual({ 'same subject': '["","ada"]', new: '["","bob"]' });
  expect((await cluster.run(live.me().next())).value).toBe('["","bob"]');
});

it('the work of a keyspace client ends with its subject, and its handles stay usable', async () => {
  const cluster = await testCluster(OPTIONS);
  onTestFinished(() => cluster.close());
  const { ticket, switchTo } = createLogin(cluster);
  const client = await cluster.connect({ ticket });
  let resume = (): void => {};
  const paused = new Promise<string>((resolve) => {
    resume = () => resolve('by Ada');
  });
  const validate = async () => ({ value: await paused });
  const [cell, lock, queue] = [
    client.cell('cell'),
    client.lock('lock', { ttlMs: 60_000 }),
    client.queue('jobs'),
  ];
  const [held, mirror, messages] = [
    await lock.acquire(),
    await cell.mirror(),
    await client.topic('news').subscribe(),
  ];
  await queue.putAll([1, 2]);
  const job = await queue.take();
  const [handle, lead] = [vi.fn(() => paused), vi.fn(async () => void (await paused))];
  const [unread, idle] = [cell.watch(), client.queue('idle')];
  const started = Object.entries({
    watch: cell.watch().next(),
    topic: messages.next(),
    wait: client.once('once').wait(),
    firstForLock: lock.acquire(),
    secondForLock: lock.acquire(),
    election: client.elect('leader', lead, { ttlMs: 60_000 }),
    busyWorker: queue.work(handle),
    idleWorker: client.queue('empty').work(handle),
    firstTake: idle.take(),
    secondTake: idle.take(),
    schedule: client.schedule('yearly', '0 0 1 6 *', handle),
    update: cell.update(() => paused),
    transaction: client.transaction(async (tx) => tx.on(cell).set(await paused)),
    schema: client
      .cell('cell', { schema: { '~standard': { version: 1, vendor: 'test', validate } } })
      .set(''),
  }).map(([name, work]) => [name, settle(work)] as const);

  await switchTo('bob');
  await queue.put(3);
  expect((await queue.take())?.value).toBe(3);
  resume();
  for (const [name, result] of started) expect(await cluster.run(result), name).toMatchObject(CHANGED);
  expect(await cluster.run(settle(unread.next()))).toMatchObject(CHANGED);
  expect(held.signal.reason).toMatchObject({ code: 'LOCK_LOST', cause: CHANGED });
  expect(job?.signal.reason).toMatchObject(CHANGED);
  await expect(job?.done()).rejects.toMatchObject(CHANGED);
  for (const read of [mirror.getSnapshot, () => cell.peek()]) expect(read).toThrow('another subject');
  expect([handle.mock.calls.length, lead.mock.calls.length, await cell.get()]).toEqual([1, 1, undefined]);

  await cell.set('by Bob');
  expect((await cell.mirror()).getSnapshot()).toBe('by Bob');
  await held.release();
  await (await lock.acquire()).release();
});

it("a job of the new subject learns of its cancellation while the old subject's handler still runs", async () => {
  const cluster = await testCluster(OPTIONS);
  onTestFinished(() => cluster.close());
  const { ticket, switchTo } = createLogin(cluster);
  const queue = (await cluster.connect({ ticket })).queue('jobs');
  let resume = (): void => {};
  const paused = new Promise<void>((resolve) => {
    resume = resolve;
  });
  await queue.put(1);
  void settle(queue.work(() => paused));
  await cluster.advance(100);
  await switchTo('bob');
  const { id } = await queue.put(2);
  const job = await queue.take();
  const signal = job?.signal;
  resume();
  await queue.cancel(id, { running: true });
  await cluster.advance(100);
  expect(signal?.aborted).toBe(true);
  await job?.done().catch(() => {});
});
