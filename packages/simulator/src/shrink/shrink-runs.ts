/** Runs candidate lists within a budget, and caches the results so that no list runs twice. */
export class ShrinkRuns<Item> {
  readonly #run: (items: readonly Item[]) => Promise<boolean>;
  readonly #maxRuns: number;
  readonly #results = new Map<string, boolean>();
  readonly #itemIds = new Map<Item, number>();
  #runCount = 0;
  #isBudgetSpent = false;

  constructor(run: (items: readonly Item[]) => Promise<boolean>, limit: number) {
    this.#run = run;
    this.#maxRuns = limit;
  }

  get count(): number {
    return this.#runCount;
  }

  /** True if a run was requested after the budget was exhausted. */
  get usedUp(): boolean {
    return this.#isBudgetSpent;
  }

  /**
   * Returns whether the items reproduce the failure. Once the budget is exhausted, untried lists count as
   * passing.
   */
  async fails(items: readonly Item[]): Promise<boolean> {
    const key = items.map((item) => this.#idOf(item)).join();
    const known = this.#results.get(key);
    if (known !== undefined) return known;
    if (this.#runCount >= this.#maxRuns) {
      this.#isBudgetSpent = true;
      return false;
    }
    this.#runCount++;
    const failed = await this.#run(items);
    this.#results.set(key, failed);
    return failed;
  }

  #idOf(item: Item): number {
    const number = this.#itemIds.get(item) ?? this.#itemIds.size;
    this.#itemIds.set(item, number);
    return number;
  }
}
