/**
 * Calls `next` at once unless `value` is a promise, so that calls with synchronous schemas keep their order.
 */
export function whenResolved<T, Next>(
  value: T | Promise<T>,
  next: (value: T) => Next | Promise<Next>,
): Next | Promise<Next> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/** Maps the items and awaits the results together. It returns them at once if none is a promise. */
export function allResolved<Item, T>(
  items: readonly Item[],
  map: (item: Item) => T | Promise<T>,
): T[] | Promise<T[]> {
  const results: (T | Promise<T>)[] = [];
  try {
    for (const item of items) results.push(map(item));
  } catch (error) {
    // The rejection of an earlier item would otherwise be unhandled.
    void Promise.allSettled(results);
    throw error;
  }
  return results.some((each) => each instanceof Promise) ? Promise.all(results) : (results as T[]);
}

/** Returns the result of `run`, or `otherwise` if it throws or rejects. */
export function orElse<T, Other>(
  run: () => T | Promise<T>,
  otherwise: Other,
): T | Other | Promise<T | Other> {
  try {
    const result = run();
    return result instanceof Promise ? result.catch(() => otherwise) : result;
  } catch {
    return otherwise;
  }
}
