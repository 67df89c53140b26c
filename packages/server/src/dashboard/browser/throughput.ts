import type { QueueSummary } from '@smalti/node/view';

/** The number of samples kept for each queue. The dashboard takes one per second. */
export const MAX_SAMPLES = 60;
/** The current rate is the average over this many samples. */
const AVERAGED_SAMPLES = 5;
/**
 * Samples that are closer together than the minimum would be noisy. A gap above the maximum means that the page was hidden, and the
 * history starts again.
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
