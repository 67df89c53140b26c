/** An order of keys. It is asked once for each node on the way to a key, and not for each key of it. */
export interface Order<K> {
  /** How many of the first `size` keys, which are in order, are not after `key`. */
  upTo(keys: readonly K[], size: number, key: K): number;
  isBefore(a: K, b: K): boolean;
  same(a: K, b: K): boolean;
}

/** Latin1 strings in the unsigned order of their bytes: for such strings that is the order of `<`. */
export const textOrder: Order<string> = {
  // Its own search: V8 makes `<` of what it has seen there, and here it sees nothing but strings.
  upTo(keys, size, key) {
    let low = 0;
    let high = size;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (key < (keys[middle] as string)) high = middle;
      else low = middle + 1;
    }
    return low;
  },
  isBefore: (a, b) => a < b,
  same: (a, b) => a === b,
};

/** The order in which `isBefore` is true of keys that are not the same. */
export function orderBy<K>(isBefore: (a: K, b: K) => boolean): Order<K> {
  return {
    upTo(keys, size, key) {
      let low = 0;
      let high = size;
      while (low < high) {
        const middle = (low + high) >> 1;
        if (isBefore(key, keys[middle] as K)) high = middle;
        else low = middle + 1;
      }
      return low;
    },
    isBefore,
    same: (a, b) => !isBefore(a, b) && !isBefore(b, a),
  };
}
