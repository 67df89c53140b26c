import { stat } from 'node:fs/promises';
import { join } from 'node:path';

const HOST = '127.0.0.1';

/** The default data directory and base port of `smalti start`. */
export const START_DATA_DIR = '.smalti';
export const START_BASE_PORT = 7_000;

/** The addresses and paths of one node of `smalti start`. */
export interface NodeLayout {
  readonly id: string;
  readonly resp: string;
  readonly http: string;
  readonly listen: string;
  readonly data: string;
  readonly log: string;
}

/** The paths and nodes of a group that `smalti start` runs. */
export interface Layout {
  readonly directory: string;
  readonly basePort: number;
  readonly marker: string;
  readonly keyFile: string;
  /** The file with the token for the admin API. */
  readonly tokenFile: string;
  readonly lock: string;
  readonly nodes: readonly NodeLayout[];
}

/** Files in the directory besides those of the nodes. */
export const FileName = Object.freeze({
  marker: 'cluster.json',
  key: 'group.key',
  token: 'admin.token',
  lock: 'start.lock',
});

/**
 * Assigns the ports of node i, counted from 1: Redis on base + i, HTTP on base + 1000 + i, and peers on
 * base + 2000 + i.
 */
export function createLayout(data: string, nodes: number, basePort: number): Layout {
  return {
    directory: data,
    basePort,
    marker: join(data, FileName.marker),
    keyFile: join(data, FileName.key),
    tokenFile: join(data, FileName.token),
    lock: FileName.lock,
    nodes: Array.from({ length: nodes }, (_, at) => {
      const id = nodeId(at + 1);
      const port = basePort + at + 1;
      return {
        id,
        resp: `${HOST}:${port}`,
        http: `${HOST}:${port + 1_000}`,
        listen: `${HOST}:${port + 2_000}`,
        data: join(data, id),
        log: join(data, logName(id)),
      };
    }),
  };
}

/** The id of node number i, from 1; its directory has the same name. */
export function nodeId(i: number): string {
  return `n${i}`;
}

/** The name of a node's log file. */
export function logName(id: string): string {
  return `${id}.log`;
}

/** Returns true for a name that `start` creates in its directory. */
export function isStartName(name: string): boolean {
  return Object.values<string>(FileName).includes(name) || /^n\d+(\.log)?$/.test(name);
}

/**
 * Returns true if the file exists and is not empty. A process that is killed while creating a file leaves it
 * empty.
 */
export async function isNonEmptyFile(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => null);
  return found !== null && found.size > 0;
}
