import { EtcdMembers } from '../systems/etcd.ts';
import type { Server } from '../systems/server.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { listEtcds } from './peers.ts';
import type { Build, Contender, Measured, Row } from './row.ts';
import { ITEM_BYTES, type LoadShape, type Loads, measureLoads } from './throughput.ts';

/** A cluster of three nodes is already measured by the `set` benchmark. */
const CLUSTER_SIZES = [5, 7];
const CONNECTION_COUNTS = [64, 256];
const caseLabel = (nodes: number, connections: number): string =>
  `${nodes} nodes, ${connections} connections`;

function measure(start: (nodes: number) => Promise<Server>): Contender['measure'] {
  return async (size) => {
    const all = new Map<string, Measured>();
    for (const nodes of CLUSTER_SIZES) {
      const shapes = CONNECTION_COUNTS.map((connections): [string, LoadShape] => [
        caseLabel(nodes, connections),
        { connections, depth: 1 },
      ]);
      const loads: Loads = { operation: 'set', lines: new Map(shapes) };
      const server = await start(nodes);
      try {
        for (const [line, measured] of await measureLoads(server, loads, size)) all.set(line, measured);
      } finally {
        await server.close();
      }
    }
    return all;
  };
}

export function nodesRow(builds: readonly Build[]): Row {
  return {
    name: 'nodes',
    title: `SET, ${ITEM_BYTES} B, with more nodes, each a process`,
    unit: 'a second',
    each: 'SET',
    lines: CLUSTER_SIZES.flatMap((nodes) =>
      CONNECTION_COUNTS.map((connections) => caseLabel(nodes, connections)),
    ),
    contenders: [
      ...builds.map(({ name, about, root }) => ({
        name,
        about,
        needs: [],
        measure: measure((nodes) => SmaltiMembers.start({ root, nodes })),
      })),
      ...listEtcds().map((etcd) => ({
        ...etcd,
        measure: measure((nodes) => EtcdMembers.start(etcd.program, null, nodes)),
      })),
    ],
  };
}
