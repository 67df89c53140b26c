import { readFileSync, rmSync } from 'node:fs';
import { until } from '@smalti/integration-tests/processes';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import { excessGrowth, formatMib } from './usage.ts';

/** A node's live memory after a full garbage collection. Its resident memory is larger. */
export interface LiveMemory {
  /** The live bytes in V8's heap. */
  readonly heapBytes: number;
  /** The live bytes outside the heap, mostly buffers. */
  readonly bufferBytes: number;
  /** The garbage that the collection freed, inside and outside the heap. */
  readonly unneededBytes: number;
  /** The number of sockets, timers and other handles, by kind. */
  readonly handles: Readonly<Record<string, number>>;
}

/** A snapshot of a large heap can take this long on a busy machine. */
const WAIT_TIMEOUT_MS = 60_000;

/**
 * Returns the environment that makes a node report its live memory.
 * @param snapshots the folder for heap snapshots, or null.
 */
export function liveMemoryEnv(
  id: string,
  directory: string,
  snapshots: string | null,
): Record<string, string> {
  return {
    NODE_OPTIONS: `--import=${new URL('report-live.ts', import.meta.url)}`,
    SMALTI_SOAK_LIVE: reportPath(`${directory}/${id}`),
    ...(snapshots === null ? {} : { SMALTI_SOAK_SNAPSHOTS: snapshots }),
  };
}

/**
 * Prints and returns the live memory of each running node. The nodes must have been started with
 * {@link liveMemoryEnv}.
 */
export async function sampleLiveMemory(
  nodes: readonly ChaosNode[],
  print: (line: string) => void,
): Promise<ReadonlyMap<string, LiveMemory>> {
  const found = new Map<string, LiveMemory>();
  for (const node of nodes.filter(({ server }) => server.alive)) {
    const live = await measureLiveMemory(node);
    print(`  ${node.id} ${formatLiveMemory(live)}`);
    found.set(node.id, live);
  }
  return found;
}

/**
 * Lists unexpected growth in live memory, one line each. Garbage does not count, so a run of minutes is
 * enough.
 */
export function liveMemoryGrowth(
  before: ReadonlyMap<string, LiveMemory>,
  after: ReadonlyMap<string, LiveMemory>,
): readonly string[] {
  const figures = ({ heapBytes, bufferBytes }: LiveMemory) => ({ heapBytes, bufferBytes });
  return [...after].flatMap(([id, live]) => {
    const known = before.get(id);
    return known === undefined ? [] : excessGrowth(id, figures(known), figures(live));
  });
}

async function measureLiveMemory({ id, server }: ChaosNode): Promise<LiveMemory> {
  const file = reportPath(server.location.data);
  rmSync(file, { force: true });
  process.kill(server.pid, 'SIGUSR2');
  return until(
    `${id} reports its live memory`,
    () => JSON.parse(readFileSync(file, 'utf8')) as LiveMemory,
    WAIT_TIMEOUT_MS,
  );
}

function formatLiveMemory({ heapBytes, bufferBytes, unneededBytes, handles }: LiveMemory): string {
  const kinds = Object.entries(handles).map(([kind, count]) => `${count} ${kind}`);
  const needed = `${formatMib(heapBytes)} of its heap and ${formatMib(bufferBytes)} outside of it`;
  return `uses ${needed}, excluding ${formatMib(unneededBytes)} of garbage; has ${kinds.join(', ')}`;
}

function reportPath(data: string): string {
  return `${data}.live`;
}
