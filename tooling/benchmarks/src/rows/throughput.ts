import { histogramFromCounts } from '../distribution.ts';
import type { LoadFigures, LoadTask } from '../load/load-task.ts';
import { loadScript, requestAndReply } from '../load/resp-load-client.ts';
import { fillKeys, runLoad } from '../load/run-load.ts';
import { EtcdMembers } from '../systems/etcd.ts';
import { type Server, startBareServer, startRedis } from '../systems/server.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { BARE_SERVER, listEtcds, REDIS } from './peers.ts';
import type { Build, Contender, Measured, Row, RunSize } from './row.ts';

/** The combined size of key and value, in bytes. */
export const ITEM_BYTES = 128;
const KEY_COUNT = 10_000;

export type LoadShape = Pick<LoadTask, 'connections' | 'depth'>;

/** Converts a load's figures into a result in operations per second. */
export function toThroughput(figures: LoadFigures, loadIsApart: boolean): Measured {
  const { operations, ms, cpuMs, ownCpuMs } = figures;
  const steps = histogramFromCounts(figures.steps);
  return {
    value: (operations * 1_000) / ms,
    latency: { p50: steps.quantile(0.5), p99: steps.quantile(0.99) },
    cpuUs: (cpuMs * 1_000) / operations,
    loadUs: loadIsApart ? (ownCpuMs * 1_000) / operations : null,
  };
}

/** V8 needs about this many commits to optimize the code that runs once for each of them. */
const WARM_UP_COMMITS = 12_000;
const MEASURED_COMMITS = 4_000;

export function coldAndWarmLines(subject: string): [cold: string, warm: string] {
  return [
    `${subject}, cold (first ${MEASURED_COMMITS.toLocaleString('en-US')} commits)`,
    `${subject}, warm (after ${WARM_UP_COMMITS.toLocaleString('en-US')} commits)`,
  ];
}

/**
 * Measures sequential commits on a fresh system, and again after a number of them that is the same for every
 * system.
 */
export async function measureColdAndWarm(
  subject: string,
  { share }: RunSize,
  commit: (count: number) => Promise<LoadFigures>,
): Promise<Map<string, Measured>> {
  const [coldLine, warmLine] = coldAndWarmLines(subject);
  const cold = await commit(MEASURED_COMMITS * share);
  await commit((WARM_UP_COMMITS - MEASURED_COMMITS) * share);
  const warm = await commit(MEASURED_COMMITS * share);
  return new Map([
    [coldLine, toThroughput(cold, true)],
    [warmLine, toThroughput(warm, true)],
  ]);
}

export interface Loads {
  readonly operation: LoadTask['operation'];
  readonly lines: ReadonlyMap<string, LoadShape>;
  /** If true, a single connection is measured cold and warm before the `lines`. */
  readonly startsCold?: boolean;
}

const SINGLE_CONNECTION_LABEL = '1 connection';
const WARM_UP_SHAPE: LoadShape = { connections: 64, depth: 1 };

/** Warms the server up, then runs the load for each line of the result table. */
export async function measureLoads(
  server: Server,
  { operation, lines, startsCold }: Loads,
  size: RunSize,
): Promise<Map<string, Measured>> {
  const { warmMs, settleMs, ms } = size;
  const load = (shape: LoadShape, time: LoadTask['time'], keys = KEY_COUNT): Promise<LoadFigures> =>
    runLoad({
      ...{
        endpoint: server.endpoint,
        operation,
        bytes: ITEM_BYTES,
        keys,
        pids: server.pids,
        together: false,
      },
      ...{ ...shape, time },
    });
  const measured = startsCold
    ? await measureColdAndWarm(SINGLE_CONNECTION_LABEL, size, (count) =>
        load({ connections: 1, depth: 1 }, null, count),
      )
    : new Map<string, Measured>();
  await load(WARM_UP_SHAPE, { warmMs: 0, ms: warmMs });
  for (const [line, shape] of lines)
    measured.set(line, toThroughput(await load(shape, { warmMs: settleMs, ms }), true));
  return measured;
}

/** @param start starts an empty server. */
function measureOn(loads: Loads, start: () => Promise<Server>): Contender['measure'] {
  return async (size) => {
    const server = await start();
    try {
      if (loads.operation === 'get') await fillKeys(server.endpoint, KEY_COUNT, ITEM_BYTES);
      if (loads.operation === 'script') await loadScript(server.endpoint);
      return await measureLoads(server, loads, size);
    } finally {
      await server.close();
    }
  };
}

function bareServerContender(loads: Loads): Contender {
  return {
    ...BARE_SERVER,
    async measure(size) {
      const { request, reply } = requestAndReply({ operation: loads.operation, bytes: ITEM_BYTES });
      const server = await startBareServer(request.length, reply);
      try {
        return await measureLoads(server, loads, size);
      } finally {
        await server.close();
      }
    },
  };
}

const smaltiContenders = (builds: readonly Build[], loads: Loads): Contender[] =>
  builds.map(({ name, about, root }) => ({
    name,
    about,
    needs: [],
    measure: measureOn(loads, () => SmaltiMembers.start({ root })),
  }));

export function setCommandRow(builds: readonly Build[]): Row {
  const shapes = [64, 256].map((connections): [string, LoadShape] => [
    `${connections} connections`,
    { connections, depth: 1 },
  ]);
  const loads: Loads = { operation: 'set', lines: new Map(shapes), startsCold: true };
  return {
    name: 'set',
    title: `SET, ${ITEM_BYTES} B, three processes, every write on the disks of a majority`,
    unit: 'a second',
    each: 'SET',
    lines: [...coldAndWarmLines(SINGLE_CONNECTION_LABEL), ...loads.lines.keys()],
    contenders: [
      ...smaltiContenders(builds, loads),
      ...listEtcds().map((etcd) => ({
        ...etcd,
        measure: measureOn(loads, () => EtcdMembers.start(etcd.program)),
      })),
      bareServerContender(loads),
    ],
  };
}

export function scriptRow(builds: readonly Build[]): Row {
  const lines = new Map([['64 connections', { connections: 64, depth: 1 }]]);
  const sets = smaltiContenders(builds, { operation: 'set', lines });
  return {
    name: 'script',
    title: `A Lua script of five lines that reads and writes ${ITEM_BYTES} B, three processes`,
    unit: 'a second',
    each: 'call',
    lines: [...lines.keys()],
    contenders: [
      ...smaltiContenders(builds, { operation: 'script', lines }),
      ...sets.map((each) => ({ ...each, name: `${each.name}, SET`, about: 'plain SET, without a script' })),
    ],
  };
}

export function pipelineRow(builds: readonly Build[]): Row {
  const line = '64 connections';
  const loads: Loads = { operation: 'set', lines: new Map([[line, { connections: 64, depth: 16 }]]) };
  const without: Loads = { operation: 'set', lines: new Map([[line, { connections: 64, depth: 1 }]]) };
  return {
    name: 'pipeline',
    title: `SET, ${ITEM_BYTES} B, 16 in a pipeline`,
    unit: 'a second',
    each: 'SET',
    lines: [line],
    contenders: [
      ...smaltiContenders(builds, loads),
      { ...REDIS, measure: measureOn(loads, startRedis) },
      {
        ...bareServerContender(without),
        name: 'bare server without a pipeline',
        about: 'one Node.js process that only replies, with one request in flight on each connection',
      },
    ],
  };
}

export function getCommandRow(builds: readonly Build[]): Row {
  const loads: Loads = {
    operation: 'get',
    lines: new Map([['64 connections', { connections: 64, depth: 1 }]]),
  };
  return {
    name: 'get',
    title: `GET, linearizable, ${ITEM_BYTES} B`,
    unit: 'a second',
    each: 'GET',
    lines: [...loads.lines.keys()],
    contenders: [
      ...smaltiContenders(builds, loads),
      ...listEtcds().map((etcd) => ({
        ...etcd,
        measure: measureOn(loads, () => EtcdMembers.start(etcd.program)),
      })),
      bareServerContender(loads),
    ],
  };
}
