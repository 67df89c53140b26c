/** A FIFO queue with random access. */
export class Fifo<T> {
  #items: (T | undefined)[] = [];
  /** The number of consumed slots at the start of the array. */
  #head = 0;

  get size(): number {
    return this.#items.length - this.#head;
  }

  at(index: number): T | undefined {
    return this.#items[this.#head + index];
  }

  add(item: T): void {
    this.#items.push(item);
  }

  shift(): T | undefined {
    const first = this.#items[this.#head];
    if (this.size === 0) return undefined;
    this.#items[this.#head++] = undefined;
    if (this.#head > 32 && this.#head * 2 > this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
    return first;
  }

  /**
   * Counts the leading items that satisfy `isSo`, by binary search. All such items must precede the others.
   */
  countWhile(isSo: (item: T) => boolean): number {
    let [from, to] = [0, this.size];
    while (from < to) {
      const middle = (from + to) >>> 1;
      if (isSo(this.at(middle) as T)) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}
