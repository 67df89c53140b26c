/// <reference lib="esnext.temporal" />
import { silentLogger as logger } from '@smalti/core';
import { expect, it } from 'vitest';
import { defineService, mapOf } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';

const HOUR_MS = 3_600_000;
const hour = Temporal.Duration.from({ hours: 1 });

it('a service takes Temporal durations for its calls, tasks and actions', async () => {
  const starts: number[] = [];
  const machine = defineService({
    name: 'example.com/reminders',
    state: { notes: mapOf<string>() },
    commands: { plan: (_, key: string, { schedule }) => schedule(key, hour, 'remind') },
    queries: { count: ({ notes }) => notes.size },
    actions: {
      remind: {
        timeoutMs: hour,
        backoff: hour,
        rateLimit: { limit: 9, windowMs: hour },
        run: (_: undefined, { giveBack }) => starts.push(starts.length) === 1 && giveBack(hour),
      },
    },
  });
  await using cluster = await testCluster({ machine, logger });
  const { commands, queries } = cluster.node('n1');
  await commands.plan('a', { timeoutMs: hour });
  expect(await queries.count(undefined, { timeoutMs: hour, consistency: { maxAgeMs: hour } })).toBe(0);
  const counts: number[] = [];
  for (const ms of [0.9 * HOUR_MS, HOUR_MS, HOUR_MS])
    counts.push(await cluster.advance(ms).then(() => starts.length));
  expect(counts).toEqual([0, 1, 2]);
});

it('a job is put for a Temporal time, and retried after a Temporal duration', async () => {
  await using cluster = await testCluster({ logger });
  const queue = cluster.node('n1').queue<string>('mails');
  const attempts: number[] = [];
  await queue.put('a', { runAt: Temporal.Instant.fromEpochMilliseconds(1) });
  void queue.work(
    ({ attempt }) => {
      if (attempts.push(attempt) === 1) throw new Error('busy');
    },
    { retryMs: () => hour },
  );
  await cluster.advance(0.9 * HOUR_MS);
  expect(attempts).toEqual([1]);
  await cluster.advance(0.2 * HOUR_MS);
  expect(attempts).toEqual([1, 2]);
});
