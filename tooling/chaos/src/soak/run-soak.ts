import { setTimeout as pause } from 'node:timers/promises';
import { Field } from '../field/field.ts';
import { checkHealed } from '../run/check-healed.ts';
import { BoundedLoad } from './bounded-load.ts';
import { grownLive, type Live, liveMemoryEnv, lookAtLive } from './live.ts';
import { SOAK_FAULTS } from './soak-faults.ts';
import { growth, minimumOf, shown, shownMs, type Usage, usagesOf } from './usage.ts';

export interface SoakOptions {
  /** The total duration in milliseconds. */
  readonly lengthMs: number;
  /** The folder for heap snapshots, or null for none. */
  readonly snapshots: string | null;
  readonly say: (line: string) => void;
}

/**
 * The fraction of the run that is free of faults at the start, and again at the end. At the start, logs, checkpoints and heaps grow to
 * their steady size.
 */
const CALM = 0.15;
/** The final fraction of a calm period, during which resource use is sampled. */
const SAMPLED_FRACTION = 1 / 3;
const POLL_INTERVAL_MS = 1_000;
/**
 * Resource growth is checked only in runs of at least this length. In a shorter run, logs and heaps have not reached their steady size
 * at the first sample.
 */
const GROWN_MS = 30 * 60_000;
/**
 * The growth of live memory is checked only in runs of at least this length. After half this time, all keys are written and the hot code
 * is compiled.
 */
const SETTLED_MS = 10 * 60_000;
const NODES = 3;
const DISK_BYTES = 4 * 1024 ** 3;

/** @returns the problems found, one line each. */
export async function runSoak({ lengthMs, snapshots, say }: SoakOptions): Promise<readonly string[]> {
  await using field = await Field.start({
    nodes: NODES,
    nemeses: ['disk-full', 'clock'],
    timing: {},
    diskBytes: DISK_BYTES,
    env: (id, directory) => liveMemoryEnv(id, directory, snapshots),
  });
  const { faults, subjects } = field;
  const load = new BoundedLoad(subjects);
  try {
    const before = await calm(field, CALM * lengthMs);
    report('at the beginning', before, say);
    await lookAtLive(subjects, say);
    let middle: ReadonlyMap<string, Live> = new Map();
    for (const [number, { name, begin }] of SOAK_FAULTS.entries()) {
      const { done } = load.counts;
      const fault = await begin(field);
      say(`${name}: ${fault.what}`);
      await pause(((1 - 2 * CALM) * lengthMs) / SOAK_FAULTS.length);
      const meanwhile = usagesOf(subjects);
      await fault.heal();
      report(`  ${load.counts.done - done} commands later`, meanwhile, say);
      const { writableMs, backMs } = await checkHealed(field);
      say(`  healed: writable after ${shownMs(writableMs)}, all back after ${shownMs(backMs)}`);
      if (faults.length > 0) break;
      if (number + 1 === SOAK_FAULTS.length / 2) middle = await lookAtLive(subjects, say);
    }
    const after = await calm(field, CALM * lengthMs);
    report('at the end', after, say);
    const end = await lookAtLive(subjects, say);
    if (lengthMs >= SETTLED_MS) faults.push(...grownLive(middle, end));
    if (lengthMs < GROWN_MS) say('the run was too short to detect resource growth');
    else for (const [id, usage] of after) faults.push(...growth(id, before.get(id) ?? usage, usage));
  } catch (error) {
    faults.push((error as Error).stack ?? String(error));
  }
  await load.stop();
  const { done, refused, lost } = load.counts;
  say(`${done} commands done, ${refused} refused, ${lost} connections lost`);
  field.cluster.keep ||= faults.length > 0;
  if (field.cluster.keep) say(`the data and the logs are kept in ${field.cluster.directory}`);
  return faults;
}

/** Waits, and returns each node's resource use at the end. */
async function calm({ subjects }: Field, ms: number): Promise<ReadonlyMap<string, Usage>> {
  await pause(ms * (1 - SAMPLED_FRACTION));
  const looks: ReadonlyMap<string, Usage>[] = [];
  for (const until = performance.now() + ms * SAMPLED_FRACTION; performance.now() < until; ) {
    looks.push(usagesOf(subjects));
    await pause(POLL_INTERVAL_MS);
  }
  return new Map(subjects.map(({ id }) => [id, minimumOf(looks.flatMap((look) => look.get(id) ?? []))]));
}

function report(when: string, of: ReadonlyMap<string, Usage>, say: (line: string) => void): void {
  for (const [id, usage] of of) say(`${when}, ${id}: ${shown(usage)}`);
}
