import type { Meter } from '@smalti/core';
import { Distribution } from './distribution.ts';

type Labels = Readonly<Record<string, string>>;

interface LabelledCount {
  readonly labels: Labels;
  value: number;
}

/** The maximum number of label sets per name. Counts with further label sets are dropped. */
const MAX_SERIES = 200;

/**
 * Aggregates the measurements that a node's components report. Durations arrive in milliseconds, and are
 * stored in seconds. Names that no metric uses are aggregated too, because that costs little memory beyond
 * the name itself.
 */
export class Recorder implements Meter {
  readonly #counts = new Map<string, Map<string, LabelledCount>>();
  readonly #gauges = new Map<string, number>();
  readonly #distributions = new Map<string, Distribution>();
  readonly #onObserve: ((name: string, value: number, times: number) => void) | null;

  /**
   * @param bounds the bucket bounds of each recorded distribution, in seconds, by its reported name.
   * @param onObserve is also called with each observation.
   */
  constructor(
    bounds: ReadonlyMap<string, readonly number[]>,
    onObserve: ((name: string, value: number, times: number) => void) | null = null,
  ) {
    for (const [name, each] of bounds) this.#distributions.set(name, new Distribution(each));
    this.#onObserve = onObserve;
  }

  count(name: string, by = 1, labels: Labels = NO_LABELS): void {
    const series = this.#counts.get(name) ?? new Map<string, LabelledCount>();
    if (series.size === 0) this.#counts.set(name, series);
    const key = labels === NO_LABELS ? '' : Object.values(labels).join('\0');
    const known = series.get(key);
    if (known !== undefined) known.value += by;
    else if (series.size < MAX_SERIES) series.set(key, { value: by, labels });
  }

  gauge(name: string, value: number): void {
    this.#gauges.set(name, value);
  }

  observe(name: string, value: number): void {
    this.observeMany(name, value, 1);
  }

  observeMany(name: string, value: number, times: number): void {
    this.#distributions.get(name)?.add(value / 1_000, times);
    this.#onObserve?.(name, value, times);
  }

  /** Returns the counts under a name, one for each label set. */
  samples(name: string): readonly Sample[] {
    return [...(this.#counts.get(name)?.values() ?? [])].map(({ value, labels }) => ({ value, labels }));
  }

  /** Returns the sum of the counts under a name. */
  total(name: string): number {
    return this.samples(name).reduce((sum, { value }) => sum + value, 0);
  }

  /** Returns the last value of a gauge; null if it was never set. */
  level(name: string): number | null {
    return this.#gauges.get(name) ?? null;
  }

  distribution(name: string): Distribution {
    const found = this.#distributions.get(name);
    if (found === undefined) throw new Error(`${name} is not a histogram`);
    return found;
  }
}

const NO_LABELS: Labels = Object.freeze({});

/** A value and its labels. */
export interface Sample {
  readonly value: number;
  readonly labels?: Readonly<Record<string, string>>;
}
