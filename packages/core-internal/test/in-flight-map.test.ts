import { expect, it } from 'vitest';
import { InFlightMap } from '../src/client-sessions/in-flight-map.ts';

it('keeps its entries in the order of insertion through many copies', () => {
  const [map, model] = [new InFlightMap<number, string>(), new Map<number, string>()];
  for (let key = 0; key < 10_000; key++) {
    for (const each of [map, model]) {
      each.set(key, `${key}`);
      if (key % 7 !== 0) each.delete(key - 100);
    }
  }
  expect([map.size, [...map.keys()], [...map.values()]]).toEqual([
    model.size,
    [...model.keys()],
    [...model.values()],
  ]);
  expect([map.get(9_999), map.get(1)]).toEqual(['9999', undefined]);
});
