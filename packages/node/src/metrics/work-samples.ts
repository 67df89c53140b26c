import { isUtf8 } from 'node:buffer';
import type { KvMachine } from '@smalti/keyspace';
import type { LockView } from '@smalti/keyspace/internal';
import type { QueueView } from '@smalti/keyspace/internal/wire';
import { KEYSPACE_SIGNATURE } from '../machine/node-machine.ts';
import { percentEncoded, queryJson, scanQueues, storedText } from '../machine/queue-scan.ts';
import { askForWorkers, type ClusterWorkers } from '../peer-queries/cluster-workers.ts';
import { type KvService, timeOf } from '../service/node-service.ts';
import type { Sample } from './recorder.ts';
import type { Sources } from './sources.ts';

/**
 * The maximum number of distinct values of the label `queue`. The queues whose names sort first get their own
 * series.
 */
export const MAX_LABELLED_QUEUES = 100;
/**
 * The label under which gauges report the queues beyond `MAX_LABELLED_QUEUES`. A real name with parentheses
 * is percent-encoded, so it cannot collide.
 */
export const OTHER_QUEUES_LABEL = '(other)';
export const MAX_LOCKS_SCANNED = 1_000;

/** The queues and locks of a node's state. */
interface QueuesAndLocks {
  /** Group time, and how far it is ahead of calendar time. */
  readonly time: number;
  readonly leadMs: number;
  readonly queues: readonly QueueView[];
  /**
   * The queues that have a worker on this node but nothing in the state, as far as labels are left for them.
   */
  readonly idleQueues: readonly QueueView[];
  readonly locks: readonly LockView[];
  /** Absent until {@link collectWorkers} has finished. */
  workers?: ClusterWorkers;
}

const scanCache = new WeakMap<Sources, QueuesAndLocks>();

/**
 * Scans the state once each time that metrics are collected. Returns null for a custom machine, and while
 * there is no group.
 */
export function scanWorkOnce(from: Sources): QueuesAndLocks | null {
  const { machine, group } = from.service;
  if (group === null || machine?.signature !== KEYSPACE_SIGNATURE) return null;
  const work = scanCache.get(from) ?? scanWork(from.service as KvService);
  scanCache.set(from, work);
  return work;
}

/** Asks the members for the workers of the queues that {@link scanWorkOnce} has found. */
export async function collectWorkers(from: Sources): Promise<void> {
  const work = scanWorkOnce(from);
  if (work === null) return;
  const names = [...work.queues, ...work.idleQueues].map(({ name }) => name);
  work.workers = await askForWorkers(from.service as KvService, names);
}

function scanWork(service: KvService): QueuesAndLocks {
  const { machine } = service;
  const queues = scanQueues(machine);
  const stored = new Set(queues.map(({ name }) => name));
  const idleQueues = service.workerCounts.names
    .filter((name) => !stored.has(name))
    .sort()
    .slice(0, Math.max(0, MAX_LABELLED_QUEUES - queues.length))
    .map((name) => queryJson<QueueView>(machine, { op: 'queuestats', name }));
  return { time: timeOf(service), leadMs: machine.leadMs, queues, idleQueues, locks: scanLocks(machine) };
}

function scanLocks(machine: KvMachine): readonly LockView[] {
  const all: LockView[] = [];
  while (all.length < MAX_LOCKS_SCANNED) {
    const page = queryJson<LockView[]>(machine, { op: 'locks', after: all.at(-1)?.name ?? null });
    if (page.length === 0) break;
    all.push(...page);
  }
  return all.slice(0, MAX_LOCKS_SCANNED);
}

/**
 * Returns a sample for each labelled queue that has a value.
 *
 * @param combine merges the values of the other queues into one sample. Without `combine` those queues are
 *   omitted, as for counters: a sum over a changing set of queues would not be monotonic.
 */
export function perQueue(
  from: Sources,
  read: (queue: QueueView, time: number) => number | null,
  combine?: (a: number, b: number) => number,
  labels: Readonly<Record<string, string>> = {},
): Sample[] {
  const { queues = [], idleQueues = [], time = 0 } = scanWorkOnce(from) ?? {};
  const values = new Map<string, number>();
  for (const [rank, queue] of [...queues, ...idleQueues].entries()) {
    const isLabelled = rank < MAX_LABELLED_QUEUES;
    const value = isLabelled || combine !== undefined ? read(queue, time) : null;
    if (value === null) continue;
    const label = isLabelled ? formatLabel(queue.name) : OTHER_QUEUES_LABEL;
    const earlier = values.get(label);
    values.set(label, earlier === undefined || combine === undefined ? value : combine(earlier, value));
  }
  return [...values].map(([queue, value]) => ({ value, labels: { queue, ...labels } }));
}

/**
 * Returns the name itself if it is plain text, and otherwise its percent-encoding, so that no two queues
 * share a label.
 */
function formatLabel(name: string): string {
  const text = storedText(name);
  return isUtf8(Buffer.from(name, 'latin1')) && !/[\p{C}%()]/u.test(text) ? text : percentEncoded(name);
}
