import type { Distribution } from './distribution.ts';
import type { Sample } from './recorder.ts';
import type { Sources } from './sources.ts';

/**
 * A UCUM unit, as in OpenTelemetry. Counted things are written in braces, and a dimensionless value has an
 * empty unit.
 */
export type Unit = 's' | 'By' | '' | `{${string}}`;

interface MetricBase {
  /** The OpenTelemetry name. `prometheusName` derives the Prometheus name from it. */
  readonly name: string;
  readonly unit: Unit;
  readonly help: string;
  /**
   * A description of each label. Label values come from a fixed list, or are member ids, or are queue names
   * (whose number is capped).
   */
  readonly labels?: Readonly<Record<string, string>>;
  /** True if a node reports the metric once per group, and false if once for the whole node. */
  readonly isOfGroup: boolean;
}

/** The value of a metric: a number for one sample without labels, null for no value, or a list of samples. */
export type Reading = number | null | readonly Sample[];

/** A counter, which only grows, or a gauge. */
export interface NumberMetric extends MetricBase {
  readonly kind: 'counter' | 'gauge';
  read(from: Sources): Reading;
}

export interface HistogramMetric extends MetricBase {
  readonly kind: 'histogram';
  /** The upper bounds of the buckets, ascending. */
  readonly bounds: readonly number[];
  read(from: Sources): Distribution;
}

/**
 * The definition of a metric. The Prometheus and OpenTelemetry exports and the reference page are derived
 * from it.
 */
export type Metric = NumberMetric | HistogramMetric;

/**
 * Returns the name at `/metrics`, and in the OpenTelemetry Collector. The Prometheus exporter for Node.js
 * omits the unit.
 */
export function prometheusName({ name, unit, kind }: Pick<Metric, 'name' | 'unit' | 'kind'>): string {
  const suffix = { s: '_seconds', By: '_bytes' }[unit as string] ?? '';
  return `${name.replaceAll('.', '_')}${suffix}${kind === 'counter' ? '_total' : ''}`;
}

/** Converts a reading to samples. */
export function toSamples(reading: Reading): readonly Sample[] {
  if (reading === null) return [];
  return typeof reading === 'number' ? [{ value: reading }] : reading;
}

/** A metric and its current values. */
export interface Measured {
  readonly metric: Metric;
  /** The samples of a counter or a gauge. */
  readonly samples: readonly Sample[];
  /** The distribution of a histogram. */
  readonly distribution: Distribution | null;
}
