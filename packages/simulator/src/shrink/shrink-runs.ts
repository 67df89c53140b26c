/** Runs candidate lists within a budget, and caches the results so that no list runs twice. */
export class ShrinkRuns<Item> {
  readonly #run: (items: readonly Item[]) => Promise<boolean>;
  readonly #limit: number;
  readonly #results = new Map<string, boolean>();
  readonly #numbers = new Map<Item, number>();
  #count = 0;
  #usedUp = false;

  constructor(run: (items: readonly Item[]) => Promise<boolean>, limit: number) {
    this.#run = run;
    this.#limit = limit;
  }

  get count(): number {
    return this.#count;
  }

  /** True if a run was requested after the budget was exhausted. */
  get usedUp(): boolean {
    return this.#usedUp;
  }

  /** Returns whether the items reproduce the failure. Once the budget is exhausted, untried lists count as passing. */
  async fails(items: readonly Item[]): Promise<boolean> {
    const key = items.map((item) => this.#numberOf(item)).join();
    const known = this.#results.get(key);
    if (known !== undefined) return known;
    if (this.#count >= this.#limit) {
      this.#usedUp = true;
      return false;
    }
    this.#count++;
    const failed = await this.#run(items);
    this.#results.set(key, failed);
    return failed;
  }

  #numberOf(item: Item): number {
    const number = this.#numbers.get(item) ?? this.#numbers.size;
    this.#numbers.set(item, number);
    return number;
  }
}
