import type { Measured, Metric } from '../metrics/metric.ts';
import { ignoringFailure } from './ignoring-failure.ts';
import type { OpenTelemetryAttributes, OpenTelemetryMeter } from './open-telemetry.ts';
import { SampledHistogram } from './sampled-histogram.ts';

/** Measurements, and the attributes of their source. */
export interface MetricsSource {
  readonly attributes: OpenTelemetryAttributes;
  readonly measured: readonly Measured[];
  /** Further measurements, which take a moment. OpenTelemetry awaits them. */
  readonly late?: Promise<readonly Measured[]>;
}

/**
 * Reports the measurements that `collectSources` returns whenever the `Meter` is collected.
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
  const observe: Parameters<OpenTelemetryMeter['addBatchObservableCallback']>[0] = (result) => {
    const report = (attributes: OpenTelemetryAttributes, measured: readonly Measured[]): void => {
      for (const { metric, samples, distribution } of measured) {
        if (distribution !== null) histograms.get(metric)?.record(distribution, attributes);
        const instrument = observables.get(metric);
        if (instrument === undefined) continue;
        for (const { value, labels } of samples) {
          result.observe(instrument, value, { ...attributes, ...labels });
        }
      }
    };
    const sources = collectSources();
    // A program's own `Meter` may not await the callback, so only the late measurements depend on that.
    for (const { attributes, measured } of sources) report(attributes, measured);
    return Promise.all(
      sources.map(({ attributes, late }) => late?.then((measured) => report(attributes, measured))),
    );
  };
  const asked = [...observables.values()];
  meter.addBatchObservableCallback(observe, asked);
  return () => ignoringFailure(() => meter.removeBatchObservableCallback(observe, asked));
}
