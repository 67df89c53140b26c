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
 * Reports the measurements that `collectSources` returns whenever the `Meter` is collected.
 *
 * With cumulative temporality, the SDK repeats the last value of a series that is no longer observed. A
 * gauge's series therefore ends with `NaN`, on which no alert acts.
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
    const report = (source: OpenTelemetryAttributes, measured: readonly Measured[]): void => {
      for (const { metric, samples, distribution } of measured) {
        if (distribution !== null) histograms.get(metric)?.record(distribution, source);
        const instrument = observables.get(metric);
        if (instrument === undefined) continue;
        for (const { value, labels } of samples) {
          const attributes = { ...source, ...labels };
          result.observe(instrument, value, attributes);
          if (metric.kind === 'gauge')
            current.set(JSON.stringify([metric.name, attributes]), { instrument, attributes });
        }
      }
    };
    const endOtherSeries = (): void => {
      for (const [key, { instrument, attributes }] of reported ?? [])
        if (!current.has(key)) result.observe(instrument, Number.NaN, attributes);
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
