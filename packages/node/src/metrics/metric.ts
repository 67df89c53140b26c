import type { Distribution } from './distribution.ts';
import type { Sample } from './recorder.ts';
import type { Sources } from './sources.ts';

/** By UCUM, as OpenTelemetry writes units; what is counted stands in braces, and what is neither has none. */
export type Unit = 's' | 'By' | '' | `{${string}}`;

interface Described {
  /** As OpenTelemetry has it; `prometheusName` gives the other. */
  readonly name: string;
  readonly unit: Unit;
  readonly help: string;
  /** What each label says. Their values are of lists that are closed, or members of the group. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Of a node with several groups there is one of each. All else is of the whole node. */
  readonly isOfGroup: boolean;
}

/** What is read: a sample without labels is a number, and nothing is null. */
export type Reading = number | null | readonly Sample[];

/** A counter, which only grows, or a gauge. */
export interface NumberMetric extends Described {
  readonly kind: 'counter' | 'gauge';
  read(from: Sources): Reading;
}

export interface HistogramMetric extends Described {
  readonly kind: 'histogram';
  /** The upper bounds of its buckets, rising. */
  readonly bounds: readonly number[];
  read(from: Sources): Distribution;
}

/** All that is to be said of a metric: what Prometheus and OpenTelemetry get, and the page of the manual, follow from it. */
export type Metric = NumberMetric | HistogramMetric;

/** Returns the name at `/metrics`, and in the OpenTelemetry Collector. The Prometheus exporter for Node.js omits the unit. */
export function prometheusName({ name, unit, kind }: Pick<Metric, 'name' | 'unit' | 'kind'>): string {
  const suffix = { s: '_seconds', By: '_bytes' }[unit as string] ?? '';
  return `${name.replaceAll('.', '_')}${suffix}${kind === 'counter' ? '_total' : ''}`;
}

/** The samples of a reading. */
export function samplesOf(reading: Reading): readonly Sample[] {
  if (reading === null) return [];
  return typeof reading === 'number' ? [{ value: reading }] : reading;
}

/** A metric, and what was read of it. */
export interface Measured {
  readonly metric: Metric;
  /** Of a counter or a gauge. */
  readonly samples: readonly Sample[];
  /** Of a histogram. */
  readonly distribution: Distribution | null;
}
