/**
 * `node machine-member.ts PLACE` runs one of three members with a `defineMachine` state, from the given
 * checkout.
 */
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { EmbeddedOptions } from './embedded.ts';

/** The startup options of a member. */
export interface MachineOptions extends EmbeddedOptions {
  readonly paging: boolean;
  readonly checkpoints: object;
}

/**
 * The keys that a task uses: `count` of the first `items`, scattered unless that is all of them. Each `round`
 * has other keys and values.
 */
export interface KeySelection {
  readonly items: number;
  readonly count: number;
  readonly round: number;
}

/** A task for a member, which answers with a {@link MachineReport}. */
export type MachineTask =
  ({ readonly type: 'write' | 'read' } & KeySelection) | { readonly type: 'checkpoint' | 'report' };

/** A member's state after its start, or after a task. */
export interface MachineReport {
  /** The duration of the start or the task. */
  readonly ms: number;
  readonly leads: boolean;
  readonly peers: number;
  readonly applied: number;
  /** The marker of the newest agreed checkpoint on this member, or 0. */
  readonly marker: number;
  /** The index up to which the log is compacted. */
  readonly pruned: number;
}

/** The items of one command or query. Every count is a multiple of it. */
const BATCH_ITEMS = 1_000;
/** A prime that divides no item count, so that stepping by it visits each key once. */
const KEY_STRIDE = 618_041;

const { index, ports, directory, root, paging, checkpoints } = JSON.parse(
  process.argv[2] ?? '{}',
) as MachineOptions;
const { defineMachine, mapOf, openSmalti } = (await import(
  join(root, 'packages/smalti/dist/index.js')
)) as typeof import('smalti');

function keyOf({ items, count, round }: KeySelection, i: number): string {
  const number = count === items ? i : ((round * count + i) * KEY_STRIDE) % items;
  return `user:${String(number).padStart(9, '0')}`;
}

/** Returns 100 hexadecimal digits, with which an item has about 120 bytes. */
function generateValue(seed: number): string {
  const parts: string[] = [];
  for (let i = 0, state = seed; i < 20; i++) {
    state = Math.imul(state ^ (state >>> 15), 0x2c1b_3c6d) + 0x297a_2d39;
    parts.push(((state >>> 12) | 0x10_0000).toString(16).slice(1));
  }
  return parts.join('');
}

const machine = defineMachine({
  name: 'bench/texts',
  state: { texts: mapOf<string>() },
  commands: {
    write({ texts }, rows: [key: string, text: string][]) {
      for (const [key, text] of rows) texts.set(key, text);
    },
  },
  queries: {
    count: ({ texts }, keys: string[]) => keys.filter((key) => texts.get(key) !== undefined).length,
  },
});

const [listen = '', ...peers] = [...ports.slice(index), ...ports.slice(0, index)].map(
  (port) => `127.0.0.1:${port}`,
);
let began = performance.now();
const member = await openSmalti({
  ...{ machine, data: directory, listen, peers, key: 'k'.repeat(64), checkpoints },
  ...(paging && { paging }),
});
await member.queries.count(['user:000005000']);

async function runBatch(task: MachineTask & KeySelection, from: number): Promise<void> {
  const keys = Array.from({ length: BATCH_ITEMS }, (_, i) => keyOf(task, from + i));
  const options = { timeoutMs: 120_000 };
  if (task.type === 'write')
    await member.commands.write(
      keys.map((key, i) => [key, generateValue(task.round * task.items + from + i)]),
      options,
    );
  else if ((await member.queries.count(keys, options)) !== BATCH_ITEMS) throw new Error('a key is missing');
}

function sendReport(): void {
  const { role, bonds, applied, checkpoints: stored } = member.group.status();
  const figures: MachineReport = {
    ms: performance.now() - began,
    leads: role === 'leader',
    peers: bonds.length,
    applied: applied.index,
    marker: stored?.kept.findLast(({ agreed }) => agreed)?.anchor.index ?? 0,
    pruned: stored?.pruned ?? 0,
  };
  process.stdout.write(`${JSON.stringify(figures)}\n`);
}

sendReport();
for await (const line of createInterface({ input: process.stdin })) {
  const task = JSON.parse(line) as MachineTask;
  began = performance.now();
  if (task.type === 'checkpoint') {
    // Without a command since the last checkpoint, `take` returns that one.
    await member.commands.write([]);
    await member.group.checkpoints.take();
  }
  if ('count' in task) for (let from = 0; from < task.count; from += BATCH_ITEMS) await runBatch(task, from);
  sendReport();
}
process.exit();
