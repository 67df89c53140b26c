import type {
  ClusterView,
  EventReport,
  MemberView,
  NodeReport,
  QueueSummary,
} from '@smalti/node/internal/view';
import { milliseconds } from './format.ts';
import { conditionOf, logEndOf } from './health.ts';

/**
 * Equal events within this many milliseconds count as one, because the clocks of the nodes differ slightly.
 */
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
    // A term has one election, however late a returning node learns of it.
    const canRecur = !key.startsWith('leader ');
    return before === undefined || (canRecur && time - before > DEDUP_WINDOW_MS);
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
  /** False if no node of the newest sample is online. The rates then start again. */
  isKnown = true;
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
    // The cluster may be writing while all nodes in view are cut off from it.
    this.isKnown = reports.some(({ online }) => online);
    if (!this.isKnown) {
      this.#lastSample = null;
      this.#rates.length = 0;
      return;
    }
    const applied = Math.max(last?.applied ?? 0, ...reports.map((report) => report.applied));
    this.#lastSample = { time, applied, reports };
    if (last === null) return;
    const entriesPerSecond = ((applied - last.applied) * 1_000) / (time - last.time);
    this.#rates.push(entriesPerSecond * writesPerEntry(last.reports, reports));
    if (this.#rates.length > this.#maxSamples) this.#rates.shift();
  }
}

/**
 * Returns the writes per log entry between two samples, on the node that was furthest ahead. The nodes'
 * counters cannot be used directly, because each starts with its process, and races while its node catches
 * up. Without a counter, an entry counts as one write.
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

/** A shorter lag is not shown, because the reports in one view can be almost a second apart. */
const MIN_SHOWN_LAG_MS = 2_000;

/**
 * Tells by time whether a member lags. A number of entries would say little, because a busy group commits
 * thousands within one round trip.
 */
export class LagWatch {
  /** The commit indexes of the views that are younger than {@link MIN_SHOWN_LAG_MS}, oldest first. */
  #recent: { readonly time: number; readonly committed: number }[] = [];
  /** A member that keeps up has the entries up to this index. */
  #dueIndex = 0;

  addSample(view: ClusterView): void {
    const { time } = view;
    const due = this.#recent.findLast((sample) => sample.time <= time - MIN_SHOWN_LAG_MS);
    this.#dueIndex = due?.committed ?? this.#dueIndex;
    this.#recent = this.#recent.filter((sample) => sample.time > time - MIN_SHOWN_LAG_MS);
    this.#recent.push({ time, committed: commitIndexOf(view) });
  }

  /** Returns the number of committed entries that a member lacks, or 0 if it keeps up. */
  entriesBehind(view: ClusterView, member: MemberView): number {
    const end = logEndOf(view, member);
    if (end === null) return 0;
    const isWorking = ['leader', 'follower'].includes(conditionOf(view, member));
    return isWorking && end >= this.#dueIndex ? 0 : Math.max(0, commitIndexOf(view) - end);
  }
}

function commitIndexOf({ members }: ClusterView): number {
  return Math.max(...members.map(({ report }) => report?.committed ?? 0));
}

/**
 * Describes the write latency of the node with the most samples. Nodes sample only while a dashboard is open,
 * so only the rates can show that there are no writes.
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

/** The number of samples kept for each queue. The dashboard takes one per second. */
export const MAX_SAMPLES = 60;
/** The current rate is the average over this many samples. */
const AVERAGED_SAMPLES = 5;
/**
 * Samples that are closer together than the minimum would be noisy. A gap above the maximum means that the
 * page was hidden, and the history starts again.
 */
const MIN_INTERVAL_MS = 500;
const MAX_INTERVAL_MS = 10_000;

/** Jobs per second. */
export interface Throughput {
  readonly completed: number;
  readonly failed: number;
}

interface History {
  readonly time: number;
  readonly totals: Throughput;
  readonly rates: readonly Throughput[];
}

/** The histories of the queues that were polled last, by their encoded names. */
let histories = new Map<string, History>();

/** Derives rates from the running totals of the queues, and forgets all other queues. */
export function sampleThroughput(queues: readonly QueueSummary[], time: number): void {
  histories = new Map(
    queues.map(({ encodedName, totals }) => [
      encodedName,
      appendSample(histories.get(encodedName), totals, time),
    ]),
  );
}

function appendSample(history: History | undefined, totals: Throughput, time: number): History {
  if (history === undefined || time - history.time > MAX_INTERVAL_MS) return { time, totals, rates: [] };
  if (time - history.time < MIN_INTERVAL_MS) return history;
  // The totals of an idle queue restart at 0.
  const rate = (outcome: keyof Throughput): number =>
    (Math.max(0, totals[outcome] - history.totals[outcome]) * 1_000) / (time - history.time);
  const rates = [...history.rates, { completed: rate('completed'), failed: rate('failed') }];
  return { time, totals, rates: rates.slice(-MAX_SAMPLES) };
}

/** Returns the rates of a queue, oldest first. */
export function ratesOf({ encodedName }: QueueSummary): readonly Throughput[] {
  return histories.get(encodedName)?.rates ?? [];
}

/** Returns the recent average; null until the queue has been sampled twice. */
export function currentRate(queue: QueueSummary, outcome: keyof Throughput): number | null {
  const recent = ratesOf(queue).slice(-AVERAGED_SAMPLES);
  return recent.length === 0 ? null : recent.reduce((sum, each) => sum + each[outcome], 0) / recent.length;
}
