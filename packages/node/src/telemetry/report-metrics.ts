import { performance } from '@smalti/platform-node/internal';
import type { Distribution } from '../metrics/distribution.ts';
import type { Measured, Metric } from '../metrics/metric.ts';
import { ignoringFailure } from './ignoring-failure.ts';
import type { OpenTelemetryAttributes, OpenTelemetryMeter } from './open-telemetry.ts';

/** Measurements, and the attributes of their source. */
export interface MetricsSource {
  readonly attributes: OpenTelemetryAttributes;
  readonly measured: readonly Measured[];
  /** Further measurements, which take a moment. OpenTelemetry awaits them. */
  readonly late?: Promise<readonly Measured[]>;
}

/**
 * A gauge's series ends with this value. It must be finite: most versions of the OTLP exporter for JSON write
 * `NaN` as null, for which a collector refuses all metrics of the request.
 */
const ENDED = -1;
/** A former leader's series of this gauge goes on, because the last backup that it knows keeps aging. */
const BACKUP_AGE = 'smalti.archive.age';

/**
 * Reports the measurements that `collectSources` returns whenever the `Meter` is collected.
 *
 * With cumulative temporality, the SDK repeats the last value of a series that is no longer observed. A
 * gauge's series therefore ends with -1, which the supplied alerts ignore.
 *
 * @returns a function that stops reporting.
 */
export function reportMetrics(
  meter: OpenTelemetryMeter,
  metrics: readonly Metric[],
  collectSources: () => readonly MetricsSource[],
): () => void {
  const histograms = new Map<Metric, SampledHistogram>();
  const observables = new Map<Metric, object>();
  for (const metric of metrics) {
    const { name, unit, help: description } = metric;
    const options = { description, unit };
    if (metric.kind === 'histogram') {
      const advice = { explicitBucketBoundaries: [...metric.bounds] };
      histograms.set(metric, new SampledHistogram(meter.createHistogram(name, { ...options, advice })));
    } else if (metric.kind === 'counter')
      observables.set(metric, meter.createObservableCounter(name, options));
    else observables.set(metric, meter.createObservableGauge(name, options));
  }
  const asked = [...observables.values()];
  const remove = (): void => ignoringFailure(() => meter.removeBatchObservableCallback(observe, asked));
  /** The gauges' series at the last collection; null before the first collection starts. */
  let reported: Map<string, Series> | null = null;
  /** Null once reporting has stopped, so that the callback does not keep a closed node alive. */
  let collect: typeof collectSources | null = collectSources;
  const observe: Parameters<OpenTelemetryMeter['addBatchObservableCallback']>[0] = (result) => {
    const current = new Map<string, Series>();
    const now = performance.now();
    const report = (source: OpenTelemetryAttributes, measured: readonly Measured[]): void => {
      for (const { metric, samples, distribution } of measured) {
        if (distribution !== null) histograms.get(metric)?.record(distribution, source);
        const instrument = observables.get(metric);
        if (instrument === undefined) continue;
        for (const { value, labels } of samples) {
          const attributes = { ...source, ...labels };
          result.observe(instrument, value, attributes);
          if (metric.kind !== 'gauge') continue;
          const backupAt = metric.name === BACKUP_AGE ? now - value * 1_000 : null;
          current.set(JSON.stringify([metric.name, attributes]), { instrument, attributes, backupAt });
        }
      }
    };
    const endOtherSeries = (): void => {
      for (const [key, series] of reported ?? []) {
        if (current.has(key)) continue;
        const { instrument, attributes, backupAt } = series;
        const isAging = backupAt !== null && collect !== null;
        if (isAging) current.set(key, series);
        result.observe(instrument, isAging ? (now - backupAt) / 1_000 : ENDED, attributes);
      }
      reported = current;
      if (collect === null && current.size === 0) remove();
    };
    reported ??= current;
    const sources = collect?.() ?? [];
    // A program's own `Meter` may not await the callback, so only the late measurements depend on that.
    for (const { attributes, measured } of sources) report(attributes, measured);
    return Promise.all(
      sources.map(({ attributes, late }) => late?.then((measured) => report(attributes, measured))),
    ).then(endOtherSeries);
  };
  meter.addBatchObservableCallback(observe, asked);
  return () => {
    collect = null;
    // The callback otherwise stays for one more collection, which ends all series.
    if (reported === null) remove();
  };
}

/** One series of a gauge. */
interface Series {
  readonly instrument: object;
  readonly attributes: OpenTelemetryAttributes;
  /** The time of the backup whose age the series reports; null for all other gauges. */
  readonly backupAt: number | null;
}

/** The maximum number of observations recorded per collection, because each takes about a microsecond. */
const MAX_OBSERVATIONS = 1_000;

/**
 * Forwards a distribution to an OpenTelemetry histogram, which accepts only single observations. If there are
 * too many observations, the same fraction of each bucket is recorded, which preserves proportions and means.
 */
class SampledHistogram {
  readonly #histogram: ReturnType<OpenTelemetryMeter['createHistogram']>;
  /** The counts and sums at the last collection, by bucket. */
  #counts: readonly number[] = [];
  #sums: readonly number[] = [];
  /** The fractional observations that are not recorded yet, by bucket. */
  readonly #remainders: number[] = [];

  constructor(histogram: ReturnType<OpenTelemetryMeter['createHistogram']>) {
    this.#histogram = histogram;
  }

  record({ counts, sums }: Distribution, attributes: OpenTelemetryAttributes): void {
    const fresh = counts.map((count, at) => count - (this.#counts[at] ?? 0));
    const all = fresh.reduce((sum, count) => sum + count, 0);
    const share = Math.min(1, MAX_OBSERVATIONS / all);
    for (const [at, count] of fresh.entries()) {
      if (count === 0) continue;
      const mean = ((sums[at] ?? 0) - (this.#sums[at] ?? 0)) / count;
      let owed = (this.#remainders[at] ?? 0) + count * share;
      for (; owed >= 1; owed--) ignoringFailure(() => this.#histogram.record(mean, attributes));
      this.#remainders[at] = owed;
    }
    this.#counts = [...counts];
    this.#sums = [...sums];
  }
}
