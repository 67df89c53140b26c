import { fillKeys, runLoad } from '../load/run-load.ts';
import { residentMemory } from '../resident-memory.ts';
import { EtcdMembers } from '../systems/etcd.ts';
import { type Members, untilCaughtUp } from '../systems/members.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { MANUAL_CHECKPOINTS } from './catch-up.ts';
import { listEtcds } from './peers.ts';
import type { Build, Contender, Measured, Row, RunSize } from './row.ts';
import { toThroughput } from './throughput.ts';

const ITEM_BYTES = 48;
const MIB = 1024 * 1024;
/** With fewer keys, the program itself accounts for most of the memory. */
const KEY_COUNT = 1_000_000;
const caseLabel = (keys: number): string => `${keys.toLocaleString('en-US')} keys`;

async function timeSeconds(what: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await what();
  return (performance.now() - began) / 1_000;
}

/** Fills a new group and measures everything that may grow with its state. */
async function measureAtSize(
  members: Members,
  named: number,
  { share, warmMs, ms }: RunSize,
): Promise<Measured> {
  const keys = named * share;
  const memory = (): number[] =>
    [members.leading, members.watched].map(({ pid }) => residentMemory(pid) / MIB);
  const [empty = 0] = memory();
  await fillKeys(members.endpoint, keys, ITEM_BYTES, { together: true });
  const figures = await runLoad({
    ...{ endpoint: members.endpoint, operation: 'set', connections: 64, depth: 1, together: false },
    ...{ bytes: ITEM_BYTES, keys, time: { warmMs, ms }, pids: members.pids },
  });
  const [leader = 0, follower = 0] = memory();
  const checkpoint = members.checkpoint && (await timeSeconds(() => members.checkpoint?.() as Promise<void>));
  await members.untilIdle();
  await members.crash();
  const target = await members.leaderApplied();
  const start = await timeSeconds(async () => {
    members.restart();
    await untilCaughtUp(members, target);
  });
  const more = {
    'leader MiB': leader,
    'follower MiB': follower,
    ...(checkpoint === undefined ? {} : { 'checkpoint s': checkpoint }),
    'start s': start,
    ...(named < KEY_COUNT ? {} : { 'B / key': ((leader - empty) * MIB) / keys }),
  };
  return { ...toThroughput(figures, true), more };
}

function measure(start: () => Promise<Members>, sizes: readonly number[]): Contender['measure'] {
  return async (size) => {
    const all = new Map<string, Measured>();
    for (const keys of sizes) {
      const members = await start();
      try {
        all.set(caseLabel(keys), await measureAtSize(members, keys, size));
      } finally {
        await members.close();
      }
    }
    return all;
  };
}

function createRow(
  builds: readonly Build[],
  sizes: readonly number[],
  peers: readonly Contender[],
): Omit<Row, 'name' | 'title'> {
  return {
    unit: 'a second',
    each: 'SET',
    lines: sizes.map(caseLabel),
    contenders: [
      ...builds.map(({ name, about, root }) => ({
        name,
        about,
        needs: [],
        measure: measure(
          () => SmaltiMembers.start({ root, config: { checkpoints: MANUAL_CHECKPOINTS } }),
          sizes,
        ),
      })),
      ...peers,
    ],
  };
}

export function keysRow(builds: readonly Build[]): Row {
  const sizes = [10_000, KEY_COUNT];
  const etcds = listEtcds().map((etcd) => ({
    ...etcd,
    measure: measure(() => EtcdMembers.start(etcd.program), sizes),
  }));
  return {
    name: 'keys',
    title: `SET with more keys of ${ITEM_BYTES} B`,
    ...createRow(builds, sizes, etcds),
  };
}

/** This benchmark omits etcd, because three etcd members would need more than 20 GiB. */
export function manyKeysRow(builds: readonly Build[]): Row {
  const title = `SET with ten million keys of ${ITEM_BYTES} B`;
  return { name: 'keys-10m', title, slow: true, ...createRow(builds, [10 * KEY_COUNT], []) };
}
