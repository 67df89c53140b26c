/**
 * Measures builds, and prints the {@link Readings} of each as JSON. The arguments are `counts` or `time`, the
 * share of the full size, and the checkouts.
 */
import { Session } from 'node:inspector/promises';
import { getHeapStatistics } from 'node:v8';
import type { Costs, Reading, Readings } from './meter.ts';
import { Follower, Leader, type LoadedBuild, loadBuild, type Pass, preparePass } from './replicas.ts';
import { allWorkloads, type TypedWorkload, type Workload } from './workloads.ts';

/** Each build runs a workload for this long to warm up, and then for as long again to be timed. */
const TIMED_MS = 600;
/** A pass of BullMQ jobs can take that long by itself, and V8 needs several to optimize the interpreter. */
const MIN_TIMED_PASSES = 8;

/** Runs `work`, and returns what it cost. */
type CostGauge = (work: () => void) => Promise<Reading>;

type Fuel = { value: number };
declare const WebAssembly: {
  Instance: new (...args: unknown[]) => { readonly exports: { readonly fuel?: Fuel } };
};

/**
 * Intercepts the refills of every Lua interpreter that starts from now on. Returns a function that returns
 * all fuel used so far.
 */
function startFuelCounter(): () => number {
  const { Instance } = WebAssembly;
  const tanks: Fuel[] = [];
  let refilled = 0;
  WebAssembly.Instance = class {
    readonly exports: { readonly fuel?: Fuel };

    constructor(...args: unknown[]) {
      const { exports } = new Instance(...args);
      const tank = exports.fuel ?? { value: 0 };
      tanks.push(tank);
      refilled += tank.value;
      const fuel = {
        get value() {
          return tank.value;
        },
        set value(value) {
          refilled += value - tank.value;
          tank.value = value;
        },
      };
      this.exports = { ...exports, fuel };
    }
  };
  return () => tanks.reduce((used, { value }) => used - value, refilled);
}

async function countingGauge(): Promise<CostGauge> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false });
  const usedFuel = startFuelCounter();
  return async (work) => {
    await session.post('Profiler.takePreciseCoverage');
    // The young generation is so large that no collection follows this one during the work.
    globalThis.gc?.();
    const [fuelBefore, bytesBefore] = [usedFuel(), getHeapStatistics().used_heap_size];
    work();
    const bytes = getHeapStatistics().used_heap_size - bytesBefore;
    const { result } = await session.post('Profiler.takePreciseCoverage');
    const calls = result
      .filter(({ url }) => url.includes('/packages/'))
      .flatMap(({ functions }) => functions)
      .reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0);
    return { calls, bytes, fuel: usedFuel() - fuelBefore };
  };
}

const timingGauge: CostGauge = async (work) => {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return { cpuUs: user + system };
};

const [mode, share = '1', ...roots] = process.argv.slice(2);
const gauge = mode === 'counts' ? await countingGauge() : timingGauge;
const builds = await Promise.all(roots.map(loadBuild));

/** Runs the requests on a new leader and a new follower. */
async function runPass(build: LoadedBuild, { setup, requests, version }: Pass): Promise<Costs> {
  const [leader, follower] = [await Leader.start(build, version), new Follower(build, version)];
  let log = leader.serve(setup);
  follower.apply(log);
  return {
    leader: await gauge(() => {
      log = leader.serve(requests);
    }),
    follower: await gauge(() => follower.apply(log)),
  };
}

function meanReading(passes: readonly Reading[], operations: number): Reading {
  const mean: Reading = {};
  for (const pass of passes)
    for (const [name, value] of Object.entries(pass) as [keyof Reading, number][])
      mean[name] = (mean[name] ?? 0) + value / operations / passes.length;
  return mean;
}

/**
 * Returns each build's mean cost of an operation. The builds take turns after each pass, so that a slow phase
 * of the machine hits them alike.
 */
async function measure(workload: Workload | TypedWorkload): Promise<Costs[]> {
  const count = Math.ceil(workload.operations * Number(share));
  const planned = builds.map((build) => preparePass(build, workload, count));
  const passes = builds.map((): Costs[] => []);
  const end = mode === 'counts' ? 0 : performance.now() + TIMED_MS * builds.length * Number(share);
  const turns = [...builds.entries()];
  const minPasses = mode === 'counts' ? 1 : MIN_TIMED_PASSES;
  for (let pass = 0; pass < minPasses || performance.now() < end; pass++) {
    for (const [at, build] of turns) passes[at]?.push(await runPass(build, planned[at] as Pass));
    // A pass pays for collecting the garbage of the one before, so no build may always run first.
    turns.reverse();
  }
  return passes.map((all) => ({
    leader: meanReading(
      all.map(({ leader }) => leader),
      count,
    ),
    follower: meanReading(
      all.map(({ follower }) => follower),
      count,
    ),
  }));
}

const workloads = allWorkloads();
// All workloads warm up first, because the code of a real node has seen many kinds of commands.
for (const workload of workloads) await measure(workload);
const readings = builds.map((): Readings => ({}));
for (const workload of workloads) {
  const costs = await measure(workload);
  for (const [at, each] of readings.entries()) each[workload.name] = costs[at] as Costs;
}
process.stdout.write(JSON.stringify(readings));
