/**
 * Runs a node, fills it with one type of data, and sends it every operation with its most expensive
 * arguments. It reports to its parent and then waits to be killed. Started again on the same directory, it
 * reports the state that it has recovered, and deletes that state.
 */
import { silentLogger } from '@smalti/core';
import type { KvCommand, KvResult } from '@smalti/keyspace';
import { isQueryOpcode, type KvStep, operations, TOO_MUCH_WORK } from '@smalti/keyspace/internal';
import { openMember } from '../../src/embedded/open-member.ts';
import { guardedGroup } from '../../src/gateway/guarded-group.ts';
import { BIG_KEY, expensiveArguments, memberName, times } from './expensive-arguments.ts';

export type DataType = keyof typeof FILLERS;

export interface Plan {
  readonly data: string;
  readonly listen: string;
  readonly type: DataType;
  /** The share of the memory limit to fill. */
  readonly share: number;
  readonly seed: number;
  readonly isRestart: boolean;
}

export interface Report {
  readonly keys: number;
  readonly members: number;
  readonly filledShare: number;
  readonly refused: number;
  /** The most CPU time that applying one log entry took. */
  readonly slowest: { readonly op: string; readonly ms: number };
}

const BATCH_SIZE = 1_000;
const batchNames = (from: number) => times(BATCH_SIZE, (index) => memberName(from + index));
const FILLERS = {
  strings: (from) => ({ op: 'mset', items: batchNames(from).map((key) => [key, 'v'.repeat(300)]) }),
  string: () => ({ op: 'append', key: BIG_KEY, value: 'v'.repeat(300 * BATCH_SIZE) }),
  // Values of this size are outside the heap until an `append` copies them into it.
  blobs: (from) => ({ op: 'mset', items: [[memberName(from / BATCH_SIZE), 'v'.repeat(1_500_000)]] }),
  hash: (from) => ({
    op: 'hset',
    key: BIG_KEY,
    when: 'always',
    expiry: 'never',
    items: batchNames(from).map((field) => [field, 'value']),
  }),
  list: () => ({
    op: 'push',
    key: BIG_KEY,
    side: 'right',
    when: 'always',
    values: times(BATCH_SIZE, () => 'element'),
  }),
  set: (from) => ({ op: 'sadd', key: BIG_KEY, members: batchNames(from) }),
  zset: (from) => ({
    op: 'zadd',
    key: BIG_KEY,
    when: { nx: false, xx: false, gt: false, lt: false },
    options: { changed: false, keep: false },
    items: batchNames(from).map((member, index) => [
      ((from + index) * 7_919 + plan.seed) % 1_000_003,
      member,
      null,
    ]),
  }),
  stream: (from) => ({
    op: 'transaction',
    conditions: [],
    steps: [
      { op: 'xgroupadd', key: BIG_KEY, group: 'group', id: 0n, read: null, create: true },
      ...times(BATCH_SIZE, (index) => {
        const id = BigInt(from + index + 1) << 64n;
        return {
          op: 'xadd',
          key: BIG_KEY,
          generate: 'no',
          id,
          create: true,
          trim: null,
          fields: ['field', 'value'],
        } as const;
      }),
    ],
  }),
  jobs: () => ({ op: 'put', name: BIG_KEY, delay: 0, payloads: times(8, () => 'v'.repeat(30_000)) }),
} satisfies Record<string, (from: number) => KvCommand>;

const plan = JSON.parse(process.argv[2] ?? '') as Plan;
const { data, listen } = plan;
const memoryOption = plan.type === 'blobs' ? { maxMemoryBytes: 100_000_000 } : {};
const member = await openMember({
  ...memoryOption,
  data,
  listen,
  key: 'the key of the full node',
  logger: silentLogger,
});
const { machine } = member;
const group = guardedGroup(member.group, member.gateway);
let slowest = { op: '', ms: 0 };
let refused = 0;
let filledCount = 0;

async function send(command: KvCommand): Promise<KvResult | null> {
  try {
    const { result } = await group.execute(command, { timeoutMs: 120_000 });
    if (
      result.kind === 'error' &&
      (result.message.startsWith('OOM') || result.message === TOO_MUCH_WORK.message)
    )
      refused++;
    return result;
  } catch (error) {
    if (!['OUT_OF_MEMORY', 'COMMAND_TOO_LARGE', 'OVERLOADED'].includes((error as { code: string }).code))
      throw error;
    refused++;
    return null;
  }
}

function usedShare(): number {
  const { used = 0, limit = 1 } = member.memory?.use ?? {};
  return used / limit;
}

/** Uncollected garbage counts as used memory, so the node's memory is measured after a collection. */
async function fill(): Promise<void> {
  for (let rounds = 0; rounds < 3 || (rounds < 10 && usedShare() < plan.share - 0.05); rounds++) {
    while (usedShare() < plan.share) {
      const result = await send(FILLERS[plan.type](filledCount));
      if (result === null || result.kind === 'error') break;
      filledCount += BATCH_SIZE;
    }
    globalThis.gc?.();
    await send({ op: 'persist', key: 'absent' });
  }
}

/** Measures the event loop's thread alone, because the garbage collector's other threads block no timer. */
function measureEntries(): void {
  const apply = machine.apply.bind(machine);
  machine.apply = (command, context) => {
    const before = process.threadCpuUsage();
    const result = apply(command, context);
    const ms = process.threadCpuUsage(before).user / 1_000;
    const op = command.op === 'transaction' ? `transaction of ${command.steps[0]?.op}` : command.op;
    if (ms > slowest.ms) slowest = { op, ms };
    return result;
  };
}

/**
 * Yields each operation with each of its argument lists. The flags say whether it is a command, and whether
 * it can be a transaction step.
 */
function* operationCases(): Iterable<{ step: KvStep; isCommand: boolean; isStep: boolean }> {
  const table: Record<string, () => readonly object[]> = expensiveArguments(filledCount, plan.seed, 20_000);
  for (const { op, number, allowedInTransaction } of operations) {
    const all = table[op]?.();
    if (all === undefined)
      throw new Error(`add the most expensive arguments of ${op} to expensive-arguments.ts`);
    for (const each of all)
      yield {
        step: { op, ...each } as KvStep,
        isCommand: !isQueryOpcode(number),
        isStep: allowedInTransaction !== false,
      };
  }
}

/** A failing last step undoes the transaction, so the node's memory stays full. */
async function sendAndUndo(step: KvStep, count: number): Promise<void> {
  const fail: KvStep = { op: 'rename', key: 'absent', to: 'absent', when: 'always' };
  await send({ op: 'transaction', conditions: [], steps: [...times(count, () => step), fail], whole: true });
}

/** Long arguments are repeated less often, because the sender shares the heap with the node. */
function repeatCount(step: KvStep, max: number): number {
  return Math.max(
    1,
    Math.min(
      max,
      Math.floor(
        500_000 / JSON.stringify(step, (_, each) => (typeof each === 'bigint' ? `${each}` : each)).length,
      ),
    ),
  );
}

/** These operations empty the node, so they are sent after the restart. */
const DELETING_OPS = ['del', 'expire', 'expireat', 'flushall', 'flushdbs', 'getdel'];

function report(filledShare: number): void {
  const figures: Report = { keys: machine.size, members: bigKeySize(), filledShare, refused, slowest };
  process.send?.(figures);
}

function bigKeySize(): number {
  const sizes = (['hash', 'list', 'set', 'zset'] as const).map((type) =>
    machine.query({ op: 'size', key: BIG_KEY, type }),
  );
  sizes.push(machine.query({ op: 'xlen', key: BIG_KEY }));
  return sizes.reduce((sum, size) => sum + (size.kind === 'integer' ? Number(size.value) : 0), 0);
}

process.on('disconnect', () => process.exit());
while (member.group.status().machineVersion.inForce < machine.version)
  await member.group.when.advanced('applied');
if (plan.isRestart) {
  await send({ op: 'persist', key: 'absent' });
  report(usedShare());
  for (const { step } of operationCases()) if (DELETING_OPS.includes(step.op)) await send(step as KvCommand);
  report(usedShare());
} else {
  await fill();
  const filledShare = usedShare();
  measureEntries();
  const appends = times(100, (index) => ({ op: 'append', key: memberName(index), value: 'v' }) as const);
  await Promise.all(appends.map(send));
  for (const { step, isStep } of operationCases()) {
    if (isStep) await sendAndUndo(step, repeatCount(step, 200));
  }
  for (const { step, isCommand } of operationCases()) {
    if (!isCommand || DELETING_OPS.includes(step.op)) continue;
    const before = machine.memory;
    await Promise.all(times(repeatCount(step, 10), () => send(step as KvCommand)));
    if (machine.memory < 0.9 * before) await fill();
  }
  await fill();
  report(filledShare);
}
