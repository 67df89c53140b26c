import { expect, it } from 'vitest';
import { deepFreeze } from '../src/values/deep-freeze.ts';

const create = () => ({
  list: [{ n: 1 }],
  map: new Map([['a', { n: 1 }]]),
  set: new Set([[1]]),
  at: new Date(5),
});

it.each<(value: ReturnType<typeof create>) => unknown>([
  ({ list }) => list.pop(),
  ({ list }) => Object.assign(list[0] as object, { n: 2 }),
  ({ map }) => map.clear(),
  ({ map }) => Object.assign(map.get('a') as object, { n: 2 }),
  ({ set }) => set.add([2]),
  ({ set }) => [...set][0]?.pop(),
  ({ at }) => at.setFullYear(2000),
])('refuses the change %s', (change) => {
  const value = deepFreeze(create());
  expect(() => change(value)).toThrow(TypeError);
  expect(structuredClone(value)).toEqual(create());
});

it('leaves bytes and instances of other classes as they are', () => {
  const { bytes, url } = deepFreeze({ bytes: Uint8Array.of(1), url: new URL('http://a/') });
  expect([Object.isFrozen(bytes), Object.isFrozen(url)]).toEqual([false, false]);
});

it('freezes a value of any depth', () => {
  const innermost: unknown[] = [];
  deepFreeze(Array.from({ length: 100_000 }).reduce((inner) => [inner], innermost));
  expect(Object.isFrozen(innermost)).toBe(true);
});
