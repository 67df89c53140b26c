import type { ClusterView, EventReport, NodeReport } from '@smalti/node/view';
import { milliseconds } from './format.ts';

/** Equal events within this many milliseconds count as one, because the clocks of the nodes differ slightly. */
const DEDUP_WINDOW_MS = 5_000;
const MAX_EVENTS = 30;
/** Nodes keep their latency samples for about as long as the page takes to measure this many rates. */
const RECENT_RATE_COUNT = 10;

/** Merges the events of all nodes, newest first, without duplicates. */
export function mergeEvents({ members }: ClusterView): EventReport[] {
  const all = members.flatMap(({ report }) => report?.events ?? []).sort((a, b) => a.time - b.time);
  const last = new Map<string, number>();
  const distinct = all.filter(({ key, time }) => {
    const before = last.get(key);
    last.set(key, time);
    return before === undefined || time - before > DEDUP_WINDOW_MS;
  });
  return distinct.reverse().slice(0, MAX_EVENTS);
}

interface Sample {
  readonly time: number;
  /** The highest index that any node has applied so far. */
  readonly applied: number;
  readonly reports: readonly NodeReport[];
}

/** The number of writes per second, for each sample of the cluster view. */
export class WriteRates {
  /** The newest rate of log entries. Many writes can share one entry. */
  entriesPerSecond = 0;
  readonly #maxSamples: number;
  readonly #rates: number[] = [];
  #lastSample: Sample | null = null;

  /** @param maxSamples the number of samples to keep. */
  constructor(maxSamples: number) {
    this.#maxSamples = maxSamples;
  }

  /** The rates, oldest first. */
  get all(): readonly number[] {
    return this.#rates;
  }

  get newest(): number | null {
    return this.#rates.at(-1) ?? null;
  }

  addSample({ time, members }: ClusterView): void {
    const last = this.#lastSample;
    if (last !== null && time <= last.time) return;
    const reports = members.flatMap(({ report }) => report ?? []);
    const applied = Math.max(last?.applied ?? 0, ...reports.map((report) => report.applied));
    this.#lastSample = { time, applied, reports };
    if (last === null) return;
    this.entriesPerSecond = ((applied - last.applied) * 1_000) / (time - last.time);
    this.#rates.push(this.entriesPerSecond * writesPerEntry(last.reports, reports));
    if (this.#rates.length > this.#maxSamples) this.#rates.shift();
  }
}

/**
 * Returns the writes per log entry between two samples, on the node that was furthest ahead. The nodes' counters cannot be used directly,
 * because each starts with its process, and races while its node catches up. Without a counter, an entry counts as one write.
 */
function writesPerEntry(earlier: readonly NodeReport[], later: readonly NodeReport[]): number {
  for (const before of [...earlier].sort((a, b) => b.applied - a.applied)) {
    const now = later.find(({ id, incarnation }) => id === before.id && incarnation === before.incarnation);
    if (now?.writes === undefined || before.writes === undefined) continue;
    const hasRestarted = now.upMs < before.upMs || now.writes < before.writes;
    if (!hasRestarted && now.applied > before.applied)
      return (now.writes - before.writes) / (now.applied - before.applied);
  }
  return 1;
}

/**
 * Describes the write latency of the node with the most samples. Nodes sample only while a dashboard is open, so only the rates can show
 * that there are no writes.
 */
export function describeLatency({ members }: ClusterView, rates: readonly number[]): string {
  const [busiest] = members
    .flatMap(({ report }) => report?.commands ?? [])
    .sort((a, b) => b.looked - a.looked);
  if (busiest !== undefined)
    return `Latency: median ${milliseconds(busiest.halfMs)} ms, 99th percentile ${milliseconds(busiest.mostMs)} ms.`;
  const isIdle = rates.length > 0 && rates.slice(-RECENT_RATE_COUNT).every((rate) => rate === 0);
  return isIdle ? 'No recent writes.' : 'Latency: not measured yet.';
}
