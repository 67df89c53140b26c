import { runLoad } from '../load/run-load.ts';
import { type Server, startRedis } from '../systems/server.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { REDIS } from './peers.ts';
import type { Build, Contender, Row } from './row.ts';

const ITEM_BYTES = 48;
/** Imitates a bulk import: few connections and long pipelines. */
const SHAPE = { connections: 4, depth: 1_000 };
const caseLabel = (keys: number): string => `${keys.toLocaleString('en-US')} keys of ${ITEM_BYTES} B`;

function measureBulkLoad(start: () => Promise<Server>, keys: number): Contender['measure'] {
  return async ({ share }) => {
    const server = await start();
    try {
      const { ms, cpuMs, ownCpuMs, operations } = await runLoad({
        ...{ endpoint: server.endpoint, operation: 'set', bytes: ITEM_BYTES, keys: keys * share, ...SHAPE },
        ...{ together: false, time: null, pids: server.pids },
      });
      const each = (all: number): number => (all * 1_000) / operations;
      return new Map([
        [caseLabel(keys), { value: ms, latency: null, cpuUs: each(cpuMs), loadUs: each(ownCpuMs) }],
      ]);
    } finally {
      await server.close();
    }
  };
}

function createRow(builds: readonly Build[], keys: number): Omit<Row, 'name' | 'title'> {
  return {
    unit: 'ms',
    each: 'key',
    lines: [caseLabel(keys)],
    contenders: [
      ...builds.map(({ name, about, root }) => ({
        name,
        about,
        needs: [],
        measure: measureBulkLoad(() => SmaltiMembers.start({ root }), keys),
      })),
      { ...REDIS, measure: measureBulkLoad(startRedis, keys) },
    ],
  };
}

export function bulkLoadRow(builds: readonly Build[]): Row {
  const title = `Bulk load: ${SHAPE.connections} connections, 1,000 in a pipeline`;
  return { name: 'load', title, ...createRow(builds, 1_000_000) };
}

export function largeBulkLoadRow(builds: readonly Build[]): Row {
  const title = 'Bulk load of ten million keys';
  return { name: 'load-10m', title, slow: true, ...createRow(builds, 10_000_000) };
}
