import { readFileSync } from 'node:fs';
import { FileName, layoutOf, type NodePlace } from '../start/layout.ts';

/** Where `smalti start` keeps everything, and the ports that its nodes have, unless it is told otherwise. */
export const START_DATA = '.smalti';
export const START_PORT = 7_000;

/** The nodes that `smalti start` has made in this folder; nobody if it has made none here. */
export function startedNodes(data = START_DATA): readonly Pick<NodePlace, 'id' | 'http'>[] {
  try {
    const made = JSON.parse(readFileSync(`${data}/${FileName.marker}`, 'utf8')) as Record<string, unknown>;
    const { nodes, basePort = START_PORT } = made;
    const areNumbers = Number.isInteger(nodes) && Number.isInteger(basePort);
    return areNumbers ? layoutOf(data, Number(nodes), Number(basePort)).nodes : [];
  } catch {
    // What is wrong with it, `start` says; other nodes can be asked all the same.
    return [];
  }
}
