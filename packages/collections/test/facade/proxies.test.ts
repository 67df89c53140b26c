import { expect, it } from 'vitest';
import * as api from '../../src/index.ts';
import { setUp } from '../support.ts';

/** Vue wraps an extensible object in a proxy if it has one of these tags. */
const WRAPPED = /^\[object (Object|Array|(Weak)?(Map|Set))\]$/;
const isWrapped = (value: object) => Object.isExtensible(value) && WRAPPED.test({}.toString.call(value));

it('Vue wraps no instance of a class of the typed API', () => {
  const classes = Object.entries(api).filter(([name]) => /^(?!Kv|MemberScan|.*Error$)[A-Z][a-z]/.test(name));
  const wrapped = classes.filter(([, each]) =>
    isWrapped(Object.create(Reflect.get(each as object, 'prototype'))),
  );
  expect(classes.length).toBeGreaterThan(14);
  expect(wrapped.map(([name]) => name)).toEqual([]);
});

it('Vue wraps no iterator', () => {
  const map = setUp().collections.map('m');
  expect([map.watch({ signal: AbortSignal.abort() }), map.entries()].map(isWrapped)).toEqual([false, false]);
});

it('Vue does not wrap the snapshot of a mirror', async () => {
  using mirror = await setUp().collections.map('m').mirror();
  expect(isWrapped(mirror.getSnapshot())).toBe(false);
});
