import { readFileSync } from 'node:fs';
import { FileName, layoutOf, type NodePlace } from '../local-cluster/layout.ts';

/** The default data directory and base port of `smalti start`. */
export const START_DATA = '.smalti';
export const START_PORT = 7_000;

/** Returns the nodes that `smalti start` has created in this folder, if any. */
export function startedNodes(data = START_DATA): readonly Pick<NodePlace, 'id' | 'http'>[] {
  try {
    const made = JSON.parse(readFileSync(`${data}/${FileName.marker}`, 'utf8')) as Record<string, unknown>;
    const { nodes, basePort = START_PORT } = made;
    const areNumbers = Number.isInteger(nodes) && Number.isInteger(basePort);
    return areNumbers ? layoutOf(data, Number(nodes), Number(basePort)).nodes : [];
  } catch {
    // Ignore an invalid marker file (the file in which `smalti start` records its nodes). `smalti start` reports the problem, and other
    // commands can still contact other nodes.
    return [];
  }
}
