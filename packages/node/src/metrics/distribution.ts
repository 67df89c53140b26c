/** The bucket counts and sums of a histogram. Individual observations are not kept. */
export class Distribution {
  /** The upper bounds of the buckets, ascending. An extra bucket holds the values above the last bound. */
  readonly bounds: readonly number[];
  /** The number of observations in each bucket. */
  readonly counts: number[];
  /** The sum of the observations in each bucket. */
  readonly sums: number[];

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Array<number>(bounds.length + 1).fill(0);
    this.sums = new Array<number>(bounds.length + 1).fill(0);
  }

  get count(): number {
    return this.counts.reduce((sum, count) => sum + count, 0);
  }

  get sum(): number {
    return this.sums.reduce((sum, each) => sum + each, 0);
  }

  add(value: number, times = 1): void {
    let at = 0;
    while (at < this.bounds.length && value > (this.bounds[at] as number)) at++;
    this.counts[at] = (this.counts[at] as number) + times;
    this.sums[at] = (this.sums[at] as number) + value * times;
  }
}
