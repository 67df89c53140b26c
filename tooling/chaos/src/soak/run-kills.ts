import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { type PageUsage, TestBrowser } from '@smalti/integration-tests/browser';
import { until } from '@smalti/integration-tests/processes';
import { Field } from '../field/field.ts';
import type { Subject } from '../field/subject.ts';
import { writable } from '../field/writable.ts';
import { checkHealed, WRITABLE_WITHIN_MS } from '../run/check-healed.ts';
import { BoundedLoad } from './bounded-load.ts';
import { grownLive, type Live, liveMemoryEnv, lookAtLive } from './live.ts';
import type { SoakOptions } from './run-soak.ts';
import { growth, mebibytes, minimumOf, shown, shownMs, type Usage, usagesOf } from './usage.ts';

const EVERY_MS = 60_000;
const DOWN_MS = 10_000;
const NODES = 3;
/**
 * This node serves the dashboard and is never killed, so that it lives long enough to reveal leaks. It becomes the leader only as a last
 * resort.
 */
const SPARED = NODES - 1;
/** About a hundred writes a second. */
const LIGHT = Object.freeze({ clients: 1, depth: 4, pauseMs: 60 });
/** Frequent checkpoints, so that logs are compacted even under a light load. */
const CHECKPOINTS = Object.freeze({ everyBytes: 4 * 1024 * 1024, keepBytes: 1024 * 1024 });
const IS_WELL = `All ${NODES} nodes are healthy`;
/**
 * The growth of live memory is checked only in runs of at least this many rounds. By half that number, all keys are written and the hot
 * code is compiled.
 */
const SETTLED_ROUNDS = 10;
/**
 * Resource growth is checked only in runs of at least this many rounds. In a shorter run, heaps are still growing because of uncollected
 * garbage.
 */
const ENOUGH_ROUNDS = 30;
const REPORT_EVERY_ROUNDS = 5;

/** The resource use at the end of a round. */
interface UsageSample {
  readonly nodes: ReadonlyMap<string, Usage>;
  readonly page: PageUsage;
}

/**
 * Kills a node every minute, alternating between the leader and a follower, while another node's dashboard is open in a
 * browser.
 *
 * @returns the problems found, one line each.
 */
export async function runKills({ lengthMs, snapshots, say }: SoakOptions): Promise<readonly string[]> {
  await using browser = await TestBrowser.open();
  await using field = await Field.start({
    nodes: NODES,
    nemeses: [],
    timing: {},
    diskBytes: 0,
    checkpoints: CHECKPOINTS,
    flags: (number) => (number === SPARED ? ['--preference', 'reluctant'] : []),
    env: (id, directory) => liveMemoryEnv(id, directory, id === `n${SPARED + 1}` ? snapshots : null),
  });
  const { cluster, faults, subjects } = field;
  const load = new BoundedLoad(subjects, LIGHT);
  const looks: UsageSample[] = [];
  /** The live memory at the start, middle and end. */
  const needed: ReadonlyMap<string, Live>[] = [];
  try {
    const page = await browser.page(`http://${subjects[SPARED]?.node.http}/`);
    let term = await termOf(field);
    const rounds = Math.max(1, Math.round(lengthMs / EVERY_MS));
    for (let round = 1; round <= rounds; round++) {
      const next = pause(EVERY_MS, undefined, { ref: false });
      term = await killOne(field, round, term, say);
      await next;
      faults.push(...needlessElections(round, term, await termOf(field)));
      await until(`the page says: ${IS_WELL}`, async () => {
        return (await page.locator('#state').textContent()) === IS_WELL;
      });
      const look = { nodes: usagesOf(subjects), page: await browser.usageOf(page) };
      looks.push(look);
      if (round === 1 || round % REPORT_EVERY_ROUNDS === 0) report(look, say);
      if ([1, Math.ceil(rounds / 2), rounds].includes(round)) needed.push(await lookAtLive(subjects, say));
    }
    const [, middle, end] = needed;
    if (rounds >= SETTLED_ROUNDS && middle && end) faults.push(...grownLive(middle, end));
    if (looks.length < ENOUGH_ROUNDS) say('the run was too short to detect resource growth');
    else faults.push(...grown(looks));
  } catch (error) {
    faults.push((error as Error).stack ?? String(error));
  }
  await load.stop();
  faults.push(...browser.complaints.map((complaint) => `the page complained: ${complaint}`));
  const { done, refused, lost } = load.counts;
  say(`${done} commands done, ${refused} refused, ${lost} connections lost`);
  cluster.keep ||= faults.length > 0;
  if (cluster.keep) say(`the data and the logs are kept in ${cluster.directory}`);
  return faults;
}

/** Kills and restarts one node. Returns the term that the cluster should now stay in. */
async function killOne(
  field: Field,
  round: number,
  before: number,
  say: SoakOptions['say'],
): Promise<number> {
  const stalls = monitorEventLoopDelay();
  stalls.enable();
  const leader = await field.leader();
  const isLeadersTurn = round % 2 === 1 && leader.number !== SPARED;
  const killed = isLeadersTurn ? leader : followerOf(field, leader);
  await killed.kill();
  const gapMs = await writable(field.subjects, WRITABLE_WITHIN_MS);
  if (gapMs === null) field.faults.push(`no write within ${WRITABLE_WITHIN_MS} ms of killing ${killed.id}`);
  const term = killed === leader ? await termOf(field) : before;
  await pause(DOWN_MS);
  await killed.restart();
  const { backMs } = await checkHealed(field);
  stalls.disable();
  const what = `killed ${killed.id}, ${killed === leader ? 'which led' : 'which followed'}`;
  const terms = term === before ? 'no election' : `term ${term} after ${before}`;
  const times = `writable after ${shownMs(gapMs)}, all back ${shownMs(backMs)} after its start`;
  // On a busy machine, a leader may stall for longer than its followers' election timeout.
  say(
    `${round}: ${what}: ${terms}, ${times}; this process was blocked for ${shownMs(stalls.max / 1e6)} at most`,
  );
  return term;
}

function followerOf({ subjects }: Field, leader: Subject): Subject {
  const found = subjects.find((subject) => subject !== leader && subject.number !== SPARED);
  if (found === undefined) throw new Error('nobody follows');
  return found;
}

/** Returns the highest term that any node knows. Each election starts a new term. */
async function termOf(field: Field): Promise<number> {
  return Math.max(0, ...(await field.statuses()).map(({ term }) => term));
}

function needlessElections(round: number, settled: number, now: number): string[] {
  if (now === settled) return [];
  return [`${round}: term ${now} after ${settled}, and no kill explains that`];
}

/**
 * Lists the resources that grew between the end of the run's first third and its last rounds. During the first third, heaps are still
 * growing to their steady size.
 */
function grown(looks: readonly UsageSample[]): string[] {
  const some = Math.floor(looks.length / 10);
  const third = Math.floor(looks.length / 3);
  const [early, late] = [looks.slice(third, third + some), looks.slice(-some)];
  const of = (id: string, part: readonly UsageSample[]): Usage =>
    minimumOf(part.flatMap(({ nodes }) => nodes.get(id) ?? []));
  const ids = [...(looks[0]?.nodes.keys() ?? [])];
  const pages = [early, late].map((part) => minimumOf(part.map(({ page }) => page)));
  const [before, after] = pages as [PageUsage, PageUsage];
  return [
    ...ids.flatMap((id) => growth(id, of(id, early), of(id, late))),
    ...growth('the page', before, after),
  ];
}

function report({ nodes, page }: UsageSample, say: SoakOptions['say']): void {
  for (const [id, usage] of nodes) say(`  ${id}: ${shown(usage)}`);
  const { memoryBytes, heapBytes, elements, listeners } = page;
  const heap = `a heap of ${mebibytes(heapBytes)}, ${elements} elements, ${listeners} listeners`;
  say(`  the page: ${mebibytes(memoryBytes)}, ${heap}`);
}
