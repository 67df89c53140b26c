import { readFileSync, rmSync } from 'node:fs';
import { until } from '@smalti/integration-tests/processes';
import type { Subject } from '../field/subject.ts';
import { growth, mebibytes } from './usage.ts';

/** What a node needs, when all has been collected that it does not: what it has of the machine is more. */
export interface Live {
  /** Of the heap of V8. */
  readonly heapBytes: number;
  /** Outside of it, in buffers above all. */
  readonly bufferBytes: number;
  /** What it had of both besides, and nobody had collected yet. */
  readonly unneededBytes: number;
  /** Sockets, timers and the like, by their kind. */
  readonly handles: Readonly<Record<string, number>>;
}

/** A snapshot of a large heap takes that long, where others need the machine. */
const PATIENCE_MS = 60_000;

/** What a node is started with, to tell what it needs. @param snapshots where it puts one of its heap each time; null for none. */
export function tellingLive(id: string, directory: string, snapshots: string | null): Record<string, string> {
  return {
    NODE_OPTIONS: `--import=${new URL('tell-live.ts', import.meta.url)}`,
    SMALTI_SOAK_LIVE: fileOf(`${directory}/${id}`),
    ...(snapshots === null ? {} : { SMALTI_SOAK_SNAPSHOTS: snapshots }),
  };
}

/** Says what each living node needs, and gives it. They must have been started with {@link tellingLive}. */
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

/** What nodes need more of than before, and should not; a line each. Nothing that was not collected counts: minutes are enough. */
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
    `${id} tells what it needs`,
    () => JSON.parse(readFileSync(file, 'utf8')) as Live,
    PATIENCE_MS,
  );
}

function shownLive({ heapBytes, bufferBytes, unneededBytes, handles }: Live): string {
  const kinds = Object.entries(handles).map(([kind, count]) => `${count} ${kind}`);
  const needed = `${mebibytes(heapBytes)} of its heap and ${mebibytes(bufferBytes)} outside of it`;
  return `needs ${needed}, and not ${mebibytes(unneededBytes)} more; has ${kinds.join(', ')}`;
}

function fileOf(data: string): string {
  return `${data}.live`;
}
