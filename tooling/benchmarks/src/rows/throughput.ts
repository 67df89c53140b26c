import { histogramFromCounts } from '../distribution.ts';
import type { LoadFigures, LoadTask } from '../load/load-task.ts';
import { loadScript, requestAndReply } from '../load/resp-load-client.ts';
import { fillKeys, runLoad } from '../load/run-load.ts';
import { EtcdMembers } from '../systems/etcd.ts';
import { type Server, startBareServer, startRedis } from '../systems/server.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { BARE_SERVER, ETCD, REDIS } from './peers.ts';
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

export interface Loads {
  readonly operation: LoadTask['operation'];
  readonly lines: ReadonlyMap<string, LoadShape>;
}

const WARM_UP_SHAPE: LoadShape = { connections: 64, depth: 1 };

/** Warms the server up, then runs the load for each line of the result table. */
export async function measureLoads(
  server: Server,
  { operation, lines }: Loads,
  { warmMs, settleMs, ms }: RunSize,
): Promise<Map<string, Measured>> {
  const load = (shape: LoadShape, time: LoadTask['time']): Promise<LoadFigures> =>
    runLoad({
      ...{
        endpoint: server.endpoint,
        operation,
        bytes: ITEM_BYTES,
        keys: KEY_COUNT,
        pids: server.pids,
        together: false,
      },
      ...{ ...shape, time },
    });
  await load(WARM_UP_SHAPE, { warmMs: 0, ms: warmMs });
  const measured = new Map<string, Measured>();
  for (const [line, shape] of lines) {
    // Many connections share few log entries, so the first warm-up leaves the code that runs once per entry uncompiled.
    const time = { warmMs: shape.connections === 1 ? warmMs : settleMs, ms };
    measured.set(line, toThroughput(await load(shape, time), true));
  }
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

function bareServerContender({ operation, lines }: Loads): Contender {
  return {
    ...BARE_SERVER,
    async measure(size) {
      const { request, reply } = requestAndReply({ operation, bytes: ITEM_BYTES });
      const server = await startBareServer(request.length, reply);
      try {
        return await measureLoads(server, { operation, lines }, size);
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
  const shapes = [1, 64, 256].map((connections): [string, LoadShape] => [
    connections === 1 ? '1 connection' : `${connections} connections`,
    { connections, depth: 1 },
  ]);
  const loads: Loads = { operation: 'set', lines: new Map(shapes) };
  return {
    name: 'set',
    title: `SET, ${ITEM_BYTES} B, three processes, every write on the disks of a majority`,
    unit: 'a second',
    each: 'SET',
    lines: [...loads.lines.keys()],
    contenders: [
      ...smaltiContenders(builds, loads),
      { ...ETCD, measure: measureOn(loads, () => EtcdMembers.start()) },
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
      { ...bareServerContender(without), name: 'bare server without a pipeline' },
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
      { ...ETCD, measure: measureOn(loads, () => EtcdMembers.start()) },
      bareServerContender(loads),
    ],
  };
}
