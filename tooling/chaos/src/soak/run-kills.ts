import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { type PageUsage, TestBrowser } from '@smalti/integration-tests/browser';
import { until } from '@smalti/integration-tests/processes';
import { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import { timeUntilWritable } from '../cluster/writable.ts';
import { checkHealed, WRITABLE_WITHIN_MS } from '../run/check-healed.ts';
import { BoundedLoad } from './bounded-load.ts';
import { type LiveMemory, liveMemoryEnv, liveMemoryGrowth, sampleLiveMemory } from './live-memory.ts';
import type { SoakOptions } from './run-soak.ts';
import {
  excessGrowth,
  formatMib,
  formatMs,
  formatUsage,
  measureAllUsage,
  minimumUsage,
  type Usage,
} from './usage.ts';

const KILL_INTERVAL_MS = 60_000;
const DOWN_MS = 10_000;
const NODE_COUNT = 3;
/**
 * This node serves the dashboard and is never killed, so that it lives long enough to reveal leaks. It
 * becomes the leader only as a last resort.
 */
const DASHBOARD_NODE = NODE_COUNT - 1;
/** About a hundred writes a second. */
const LIGHT_PACE = Object.freeze({ clients: 1, depth: 4, pauseMs: 60 });
/** Frequent checkpoints, so that logs are compacted even under a light load. */
const CHECKPOINT_OPTIONS = Object.freeze({ everyBytes: 4 * 1024 * 1024, keepBytes: 1024 * 1024 });
const HEALTHY_TEXT = `All ${NODE_COUNT} nodes are healthy`;
/**
 * The growth of live memory is checked only in runs of at least this many rounds. By half that number, all
 * keys are written and the hot code is compiled.
 */
const MIN_MEMORY_CHECK_ROUNDS = 10;
/**
 * Resource growth is checked only in runs of at least this many rounds. In a shorter run, heaps are still
 * growing because of uncollected garbage.
 */
const MIN_GROWTH_CHECK_ROUNDS = 30;
const REPORT_EVERY_ROUNDS = 5;

/** The resource use at the end of a round. */
interface UsageSample {
  readonly nodes: ReadonlyMap<string, Usage>;
  readonly page: PageUsage;
}

/**
 * Kills a node every minute, alternating between the leader and a follower, while another node's dashboard is
 * open in a browser.
 *
 * @returns the problems found, one line each.
 */
export async function runKills({ lengthMs, snapshots, print }: SoakOptions): Promise<readonly string[]> {
  await using browser = await TestBrowser.open();
  await using cluster = await ChaosCluster.start({
    nodes: NODE_COUNT,
    nemeses: [],
    timing: {},
    diskBytes: 0,
    checkpoints: CHECKPOINT_OPTIONS,
    flags: (number) => (number === DASHBOARD_NODE ? ['--preference', 'reluctant'] : []),
    env: (id, directory) => liveMemoryEnv(id, directory, id === `n${DASHBOARD_NODE + 1}` ? snapshots : null),
  });
  const { processes, problems, nodes } = cluster;
  const load = new BoundedLoad(nodes, LIGHT_PACE);
  const looks: UsageSample[] = [];
  /** The live memory at the start, middle and end. */
  const needed: ReadonlyMap<string, LiveMemory>[] = [];
  try {
    const page = await browser.page(`http://${nodes[DASHBOARD_NODE]?.server.http}/`);
    let term = await fetchHighestTerm(cluster);
    const rounds = Math.max(1, Math.round(lengthMs / KILL_INTERVAL_MS));
    for (let round = 1; round <= rounds; round++) {
      const next = pause(KILL_INTERVAL_MS, undefined, { ref: false });
      term = await killOne(cluster, round, term, print);
      await next;
      problems.push(...needlessElections(round, term, await fetchHighestTerm(cluster)));
      await until(`the page says: ${HEALTHY_TEXT}`, async () => {
        return (await page.locator('#state').textContent()) === HEALTHY_TEXT;
      });
      const look = { nodes: measureAllUsage(nodes), page: await browser.measureUsage(page) };
      looks.push(look);
      if (round === 1 || round % REPORT_EVERY_ROUNDS === 0) printUsage(look, print);
      if ([1, Math.ceil(rounds / 2), rounds].includes(round))
        needed.push(await sampleLiveMemory(nodes, print));
    }
    const [, middle, end] = needed;
    if (rounds >= MIN_MEMORY_CHECK_ROUNDS && middle && end) problems.push(...liveMemoryGrowth(middle, end));
    if (looks.length < MIN_GROWTH_CHECK_ROUNDS) print('the run was too short to detect resource growth');
    else problems.push(...findGrowth(looks));
  } catch (error) {
    problems.push((error as Error).stack ?? String(error));
  }
  await load.stop();
  problems.push(...browser.pageErrors.map((complaint) => `the page complained: ${complaint}`));
  const { done, refused, lost } = load.counts;
  print(`${done} commands done, ${refused} refused, ${lost} connections lost`);
  processes.keepDirectory ||= problems.length > 0;
  if (processes.keepDirectory) print(`the data and the logs are kept in ${processes.directory}`);
  return problems;
}

/** Kills and restarts one node. Returns the term that the cluster should now stay in. */
async function killOne(
  cluster: ChaosCluster,
  round: number,
  before: number,
  print: SoakOptions['print'],
): Promise<number> {
  const stalls = monitorEventLoopDelay();
  stalls.enable();
  const leader = await cluster.leader();
  const isLeadersTurn = round % 2 === 1 && leader.number !== DASHBOARD_NODE;
  const killed = isLeadersTurn ? leader : pickFollower(cluster, leader);
  await killed.kill();
  const gapMs = await timeUntilWritable(cluster.nodes, WRITABLE_WITHIN_MS);
  if (gapMs === null)
    cluster.problems.push(`no write within ${WRITABLE_WITHIN_MS} ms of killing ${killed.id}`);
  const term = killed === leader ? await fetchHighestTerm(cluster) : before;
  await pause(DOWN_MS);
  await killed.restart();
  const { recoveredMs } = await checkHealed(cluster);
  stalls.disable();
  const what = `killed ${killed.id}, ${killed === leader ? 'which led' : 'which followed'}`;
  const terms = term === before ? 'no election' : `term ${term} after ${before}`;
  const times = `writable after ${formatMs(gapMs)}, all back ${formatMs(recoveredMs)} after its start`;
  // On a busy machine, a leader may stall for longer than its followers' election timeout.
  print(
    `${round}: ${what}: ${terms}, ${times}; this process was blocked for ${formatMs(stalls.max / 1e6)} at most`,
  );
  return term;
}

function pickFollower({ nodes }: ChaosCluster, leader: ChaosNode): ChaosNode {
  const found = nodes.find((node) => node !== leader && node.number !== DASHBOARD_NODE);
  if (found === undefined) throw new Error('nobody follows');
  return found;
}

/** Returns the highest term that any node knows. Each election starts a new term. */
async function fetchHighestTerm(cluster: ChaosCluster): Promise<number> {
  return Math.max(0, ...(await cluster.statuses()).map(({ term }) => term));
}

function needlessElections(round: number, settled: number, now: number): string[] {
  if (now === settled) return [];
  return [`${round}: term ${now} after ${settled}, and no kill explains that`];
}

/**
 * Lists the resources that grew between the end of the run's first third and its last rounds. During the
 * first third, heaps are still growing to their steady size.
 */
function findGrowth(looks: readonly UsageSample[]): string[] {
  const some = Math.floor(looks.length / 10);
  const third = Math.floor(looks.length / 3);
  const [early, late] = [looks.slice(third, third + some), looks.slice(-some)];
  const of = (id: string, part: readonly UsageSample[]): Usage =>
    minimumUsage(part.flatMap(({ nodes }) => nodes.get(id) ?? []));
  const ids = [...(looks[0]?.nodes.keys() ?? [])];
  const pages = [early, late].map((part) => minimumUsage(part.map(({ page }) => page)));
  const [before, after] = pages as [PageUsage, PageUsage];
  return [
    ...ids.flatMap((id) => excessGrowth(id, of(id, early), of(id, late))),
    ...excessGrowth('the page', before, after),
  ];
}

function printUsage({ nodes, page }: UsageSample, print: SoakOptions['print']): void {
  for (const [id, usage] of nodes) print(`  ${id}: ${formatUsage(usage)}`);
  const { memoryBytes, heapBytes, elements, listeners } = page;
  const heap = `a heap of ${formatMib(heapBytes)}, ${elements} elements, ${listeners} listeners`;
  print(`  the page: ${formatMib(memoryBytes)}, ${heap}`);
}
