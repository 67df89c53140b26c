import { silentLogger } from '@smalti/core';
import { expect, it, onTestFinished, vi } from 'vitest';
import { STALL_CHECK_MS, STALL_CHECKS } from '../../src/shares/reply-budget.ts';
import { RequestBudget } from '../../src/shares/request-budget.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const BUDGET = 32 * MIB;
const STALL_MS = (STALL_CHECKS + 1) * STALL_CHECK_MS;
const [SLOW, FAST] = [64, 64 * KIB];

function createBudget() {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const clock = {
    now: () => Date.now(),
    setTimer(ms: number, fire: () => void) {
      const timer = setTimeout(fire, ms);
      return { cancel: () => clearTimeout(timer) };
    },
  };
  const logger = { ...silentLogger, warn: vi.fn() };
  const budget = new RequestBudget({ maxClientBytes: BUDGET, maxValueBytes: 4 * MIB }, clock, logger);
  const closed: string[] = [];
  const peak = { bytes: 0 };
  const resumers = new Map<object, () => void>();
  const open = (client: string, subject: string | null = null) =>
    budget.open({
      client,
      subject,
      pauseChanged() {
        resumers.get(this)?.();
      },
      destroy: () => closed.push(client),
    });
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve));

  /** Sends one request in chunks, and resolves with the time until the node has answered it. */
  async function upload(
    bytes: number,
    bytesPerMs: number,
    { subject = null as string | null, answerMs = 10 } = {},
  ) {
    const account = open('uploader', subject);
    const startedAt = clock.now();
    while (account.arriving < bytes && !account.isClosed) {
      if (account.isPaused) await new Promise<void>((resolve) => resumers.set(account.holder, resolve));
      else {
        const chunk = Math.min(64 * KIB, bytes - account.arriving);
        account.received(chunk);
        account.update(account.arriving + chunk, 0);
        peak.bytes = Math.max(peak.bytes, budget.usedBytes);
        await sleep(chunk / bytesPerMs);
      }
    }
    account.completed();
    account.update(0, bytes);
    await sleep(answerMs);
    account.close();
    return clock.now() - startedAt;
  }
  const all = (count: number, start: () => Promise<number>) =>
    Promise.all(Array.from({ length: count }, start));
  async function finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    void work.then(() => (isDone = true));
    while (!isDone && clock.now() < 600_000) await vi.advanceTimersByTimeAsync(100);
    expect(isDone).toBe(true);
    return await work;
  }
  return { budget, logger, closed, peak, open, upload, all, finish };
}

it('slow uploads whose bytes fit are not delayed', async () => {
  const { upload, all, finish } = createBudget();
  const times = await finish(all(20, () => upload(MIB, SLOW)));
  expect(Math.max(...times)).toBeLessThan(MIB / SLOW + 100);
});

it.each([
  ['slow', 60, MIB, SLOW],
  ['fast', 60, 4 * MIB, FAST],
])('%s uploads of several times the budget all finish within its limits', async (_, count, bytes, rate) => {
  const { budget, closed, peak, upload, all, finish } = createBudget();
  await finish(all(count, () => upload(bytes, rate)));
  expect([closed, budget.usedBytes]).toEqual([[], 0]);
  expect(peak.bytes).toBeLessThan(1.75 * BUDGET);
});

it.each([
  ['slow uploads', SLOW, null],
  ["the fast uploads of a ticket's subject", FAST / 16, 'ada'],
])('%s do not hold up a fast one', async (_, rate, subject) => {
  const { budget, upload, all, finish } = createBudget();
  void all(60, () => upload(2 * MIB, rate, { subject, answerMs: 60_000 }));
  await vi.advanceTimersByTimeAsync(15_000);
  expect(budget.usedBytes).toBeGreaterThan(0.75 * BUDGET);
  expect(await finish(upload(MIB, FAST))).toBeLessThan(100);
});

it('finished requests do not pile up while the node answers none, and close no connection', async () => {
  const { closed, peak, upload, all, finish } = createBudget();
  await finish(all(40, () => upload(4 * MIB, FAST, { answerMs: 8_000 })));
  expect(closed).toEqual([]);
  expect(peak.bytes).toBeLessThan(1.75 * BUDGET);
});

it('the oldest request finishes although it exceeds the budget', async () => {
  const { closed, upload, finish } = createBudget();
  expect(await finish(upload(2 * BUDGET, FAST))).toBeLessThan(1_100);
  expect(closed).toEqual([]);
});

it('requests behind a blocking command do not keep the oldest one from finishing', async () => {
  const { open, upload, finish } = createBudget();
  for (let count = 0; count < 6; count++) open('blocked').update(8 * MIB, 0, true);
  expect(await finish(upload(MIB, FAST))).toBeLessThan(100);
});

it('a connection with small requests is read while slow uploads are paused', async () => {
  const { open, upload, all } = createBudget();
  void all(60, () => upload(2 * MIB, SLOW));
  await vi.advanceTimersByTimeAsync(15_000);
  const pipeline = open('pipeline');
  pipeline.received(64 * KIB);
  pipeline.update(100, 64 * KIB);
  expect(pipeline.isPaused).toBe(false);
});

it('stalled connections are closed only while others wait, and only as many as those need', async () => {
  const { logger, closed, open, upload, finish } = createBudget();
  open('small').update(KIB, 0);
  open('larger').update(25 * MIB, 0);
  open('smaller').update(24 * MIB, 0);
  await vi.advanceTimersByTimeAsync(2 * STALL_MS);
  expect(closed).toEqual([]);
  expect(await finish(upload(MIB, FAST))).toBeLessThan(STALL_MS + 100);
  expect(closed).toEqual(['larger']);
  expect(logger.warn).toHaveBeenCalledWith(expect.stringContaining('maxClientBytes'), {
    limit: BUDGET,
    client: 'larger',
    held: 25 * MIB,
    ended: 1,
  });
});

it.each([
  ['the largest connection of the largest subject', [20, 14, 16, 19], 'ada 2'],
  ['a client with the password if ticket holders have little', [60, 2, 3, 4], 'password'],
])('the ceiling closes %s, but not the oldest request', (_, sizes, victim) => {
  const { closed, open } = createBudget();
  open('oldest').update(MIB, 0);
  const accounts = [open('password'), open('ada 1', 'ada'), open('ada 2', 'ada'), open('bob', 'bob')];
  for (const [at, account] of accounts.entries()) account.update((sizes[at] as number) * MIB, 0);
  expect(closed).toEqual([victim]);
});
