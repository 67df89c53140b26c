import type { Meter } from '@smalti/core';
import { Distribution } from './distribution.ts';

type Labels = Readonly<Record<string, string>>;

interface Counted {
  readonly labels: Labels;
  value: number;
}

/** Of one name, so many sets of labels are told apart; what comes with others is not counted. */
const MOST_SERIES = 200;

/**
 * Adds up what the parts of a node tell their meter, for whoever looks. Times come in milliseconds, and are kept in seconds.
 * What nobody has described is added up, too: it takes no more than its name.
 */
export class Recorder implements Meter {
  readonly #counts = new Map<string, Map<string, Counted>>();
  readonly #gauges = new Map<string, number>();
  readonly #distributions = new Map<string, Distribution>();
  readonly #heard: ((name: string, value: number, times: number) => void) | null;

  /**
   * @param bounds of the distributions that are kept, in seconds, by what the meter is told of.
   * @param heard is told each observation, too.
   */
  constructor(
    bounds: ReadonlyMap<string, readonly number[]>,
    heard: ((name: string, value: number, times: number) => void) | null = null,
  ) {
    for (const [name, each] of bounds) this.#distributions.set(name, new Distribution(each));
    this.#heard = heard;
  }

  count(name: string, by = 1, labels: Labels = NONE): void {
    const series = this.#counts.get(name) ?? new Map<string, Counted>();
    if (series.size === 0) this.#counts.set(name, series);
    const key = labels === NONE ? '' : Object.values(labels).join('\0');
    const known = series.get(key);
    if (known !== undefined) known.value += by;
    else if (series.size < MOST_SERIES) series.set(key, { value: by, labels });
  }

  gauge(name: string, value: number): void {
    this.#gauges.set(name, value);
  }

  observe(name: string, value: number): void {
    this.observeMany(name, value, 1);
  }

  observeMany(name: string, value: number, times: number): void {
    this.#distributions.get(name)?.add(value / 1_000, times);
    this.#heard?.(name, value, times);
  }

  /** What was counted under a name, by its labels. */
  samples(name: string): readonly Sample[] {
    return [...(this.#counts.get(name)?.values() ?? [])].map(({ value, labels }) => ({ value, labels }));
  }

  /** The same as one number. */
  total(name: string): number {
    return this.samples(name).reduce((sum, { value }) => sum + value, 0);
  }

  /** What a gauge was set to; null if it was not. */
  level(name: string): number | null {
    return this.#gauges.get(name) ?? null;
  }

  distribution(name: string): Distribution {
    const found = this.#distributions.get(name);
    if (found === undefined) throw new Error(`no distribution is kept of ${name}`);
    return found;
  }
}

const NONE: Labels = Object.freeze({});

/** A value, and what it is of. */
export interface Sample {
  readonly value: number;
  readonly labels?: Readonly<Record<string, string>>;
}
