/** The table is copied after this many insertions, plus one for each entry that the last copy had. */
const MIN_INSERTIONS = 1_024;

/**
 * A map for many short-lived entries, such as the calls in flight. V8 links each outgrown table of a `Map` to
 * its successor. Once one table is in the old generation, all later values survive until a full garbage
 * collection. So this map is copied regularly, which starts a new chain. Do not call `set` while iterating.
 */
export class InFlightMap<Key, Value> {
  #map = new Map<Key, Value>();
  #insertionsLeft = MIN_INSERTIONS;

  get size(): number {
    return this.#map.size;
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    if (--this.#insertionsLeft === 0) {
      this.#map = new Map(this.#map);
      this.#insertionsLeft = MIN_INSERTIONS + this.#map.size;
    }
    this.#map.set(key, value);
  }

  delete(key: Key): void {
    this.#map.delete(key);
  }

  /** Returns the keys in the order of their insertion. */
  keys(): IterableIterator<Key> {
    return this.#map.keys();
  }

  /** Returns the values in the order of their insertion. */
  values(): IterableIterator<Value> {
    return this.#map.values();
  }
}
