/** How many observations were of which size: what a histogram is made of. Nothing is kept of each. */
export class Distribution {
  /** The upper bounds of the buckets, rising. What is larger than the last one has a bucket of its own. */
  readonly bounds: readonly number[];
  /** How many there are in each bucket. */
  readonly counts: number[];
  /** The sum of those in each bucket. */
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
