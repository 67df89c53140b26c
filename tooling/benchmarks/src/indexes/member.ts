/**
 * `node member.ts TASK` runs one of three paged members. It stores the cards without an index, or it declares
 * the index and writes until that is built. It prints its result, and runs until its input ends.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@smalti/config/until';
import { openSmalti, RejectCommand } from 'smalti';
import { cardRow, declared, unindexed } from './card-services.ts';

export interface MemberTask {
  readonly phase: 'fill' | 'backfill';
  readonly rows: number;
  readonly index: number;
  readonly addresses: readonly string[];
  readonly data: string;
  readonly hasDefaultCache: boolean;
}

export interface BackfillResult {
  readonly ms: number;
  /** The CPU time of all threads of this member, in milliseconds. */
  readonly cpuMs: number;
  /** The durations of this member's writes, in milliseconds, in ascending order. */
  readonly writesMs: readonly number[];
  readonly elections: number;
}

const FILL_BATCH_ROWS = 500;
const WRITE_GAP_MS = 20;
const CHECK_GAP_MS = 250;
const MAX_BACKFILL_MS = 3_600_000;

const { phase, rows, index, addresses, data, hasDefaultCache } = JSON.parse(
  process.argv[2] ?? '{}',
) as MemberTask;
const options = {
  data,
  listen: addresses[index] as string,
  peers: addresses.toSpliced(index, 1),
  key: 'k'.repeat(64),
  // These limits are small, because a buffer that fills only in the longer runs looks like growth.
  paging: { overlayBytes: 16 * 2 ** 20, ...(!hasDefaultCache && { cacheBytes: 4 * 2 ** 20 }) },
  limits: { windowBytes: 4 * 2 ** 20, maxInflightBytes: 2 ** 20 },
};

async function report(result: unknown): Promise<void> {
  process.stdout.write(`${JSON.stringify(result)}\n`);
  await once(process.stdin.resume(), 'end');
}

if (phase === 'fill') {
  await using member = await openSmalti({ ...options, machine: unindexed });
  for (let from = 0; index === 0 && from < rows; from += FILL_BATCH_ROWS) {
    const length = Math.min(FILL_BATCH_ROWS, rows - from);
    await member.commands.put(Array.from({ length }, (_, number) => cardRow(from + number, rows)));
  }
  if (index === 0) await member.group.checkpoints.take();
  await report(null);
} else {
  await using member = await openSmalti({ ...options, machine: declared });
  const [startedAt, startCpu, { term }] = [performance.now(), process.cpuUsage(), member.group.status()];
  const isBuilt = () =>
    member.queries.count('').then(
      () => true,
      (error: Error) => (error.cause instanceof RejectCommand ? false : Promise.reject(error)),
    );
  const writesMs: number[] = [];
  // A check between the writes would absorb the delays that they should show.
  let isDone = false;
  void until('the index is built', isBuilt, MAX_BACKFILL_MS, CHECK_GAP_MS).then(() => {
    isDone = true;
  });
  for (let number = index; !isDone; number += addresses.length) {
    const sentAt = performance.now();
    await member.commands.put([cardRow((number * 104_729) % rows, rows, { rank: -number })]);
    writesMs.push(performance.now() - sentAt);
    await sleep(WRITE_GAP_MS);
  }
  const { user, system } = process.cpuUsage(startCpu);
  await report({
    ms: performance.now() - startedAt,
    cpuMs: (user + system) / 1_000,
    writesMs: writesMs.sort((a, b) => a - b),
    elections: member.group.status().term - term,
  } satisfies BackfillResult);
}
