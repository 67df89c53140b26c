import { readFileSync, rmSync } from 'node:fs';
import { until } from '@smalti/integration-tests/processes';
import type { Subject } from '../field/subject.ts';
import { growth, mebibytes } from './usage.ts';

/** A node's live memory after a full garbage collection. Its resident memory is larger. */
export interface Live {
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

/** Returns the environment that makes a node report its live memory. @param snapshots the folder for heap snapshots, or null. */
export function liveMemoryEnv(
  id: string,
  directory: string,
  snapshots: string | null,
): Record<string, string> {
  return {
    NODE_OPTIONS: `--import=${new URL('report-live.ts', import.meta.url)}`,
    SMALTI_SOAK_LIVE: fileOf(`${directory}/${id}`),
    ...(snapshots === null ? {} : { SMALTI_SOAK_SNAPSHOTS: snapshots }),
  };
}

/** Prints and returns the live memory of each running node. The nodes must have been started with {@link liveMemoryEnv}. */
export async function lookAtLive(
  subjects: readonly Subject[],
  say: (line: string) => void,
): Promise<ReadonlyMap<string, Live>> {
  const found = new Map<string, Live>();
  for (const subject of subjects.filter(({ node }) => node.alive)) {
    const live = await liveOf(subject);
    say(`  ${subject.id} ${shownLive(live)}`);
    found.set(subject.id, live);
  }
  return found;
}

/** Lists unexpected growth in live memory, one line each. Garbage does not count, so a run of minutes is enough. */
export function grownLive(
  before: ReadonlyMap<string, Live>,
  after: ReadonlyMap<string, Live>,
): readonly string[] {
  const figures = ({ heapBytes, bufferBytes }: Live) => ({ heapBytes, bufferBytes });
  return [...after].flatMap(([id, live]) => {
    const known = before.get(id);
    return known === undefined ? [] : growth(id, figures(known), figures(live));
  });
}

async function liveOf({ id, node }: Subject): Promise<Live> {
  const file = fileOf(node.place.data);
  rmSync(file, { force: true });
  process.kill(node.pid, 'SIGUSR2');
  return until(
    `${id} reports its live memory`,
    () => JSON.parse(readFileSync(file, 'utf8')) as Live,
    WAIT_TIMEOUT_MS,
  );
}

function shownLive({ heapBytes, bufferBytes, unneededBytes, handles }: Live): string {
  const kinds = Object.entries(handles).map(([kind, count]) => `${count} ${kind}`);
  const needed = `${mebibytes(heapBytes)} of its heap and ${mebibytes(bufferBytes)} outside of it`;
  return `uses ${needed}, excluding ${mebibytes(unneededBytes)} of garbage; has ${kinds.join(', ')}`;
}

function fileOf(data: string): string {
  return `${data}.live`;
}
