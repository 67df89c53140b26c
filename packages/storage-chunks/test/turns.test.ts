import { type Clock, type Hasher, type StoreCallback, toHex } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { describe, expect, it } from 'vitest';
import { checkpoint, SMALL, World } from './world.ts';

/** The simulated cost of one hash, as on a slow host. */
const HASH_MS = 1;
/** The longest permitted event loop turn: one time slice, plus the hash that is in progress when it ends. */
const TURN_MS = 2 + HASH_MS;

function slowWorld() {
  const world = new World();
  const { clock } = world.node.ports;
  let spentMs = 0;
  const slow = {
    hasher: {
      ...nodeHasher,
      sha256: (...parts: readonly Uint8Array[]) => {
        spentMs += HASH_MS;
        return nodeHasher.sha256(...parts);
      },
      sha256Hex: (bytes: Uint8Array) => {
        spentMs += HASH_MS;
        return toHex(nodeHasher.sha256(bytes));
      },
    } satisfies Hasher,
    clock: {
      now: () => clock.now() + spentMs,
      wallNow: () => clock.wallNow(),
      setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
    } satisfies Clock,
  };
  const store = world.open({ ...SMALL, batchBytes: 1024 * 1024 }, slow);
  /** Runs until `isOver` or idle. Returns the duration of the longest turn and the total, in milliseconds. */
  const turns = (isOver: () => boolean): { longest: number; all: number } => {
    const began = spentMs;
    let longest = 0;
    for (let before = spentMs; !isOver() && world.sim.step(); before = spentMs) {
      longest = Math.max(longest, spentMs - before);
    }
    return { longest, all: spentMs - began };
  };
  const during = (submit: (done: StoreCallback) => void): { longest: number; all: number } => {
    let reported = false;
    submit((error) => {
      expect(error).toBe(null);
      reported = true;
    });
    const spent = turns(() => reported);
    expect(reported).toBe(true);
    return spent;
  };
  return { world, store, turns, during };
}

describe('the event loop is blocked for only milliseconds, however slow the machine is', () => {
  const first = checkpoint(1, 2_000);
  const second = checkpoint(2, 2_000);

  it('while chunks are put', () => {
    const { store, during } = slowWorld();
    // Copy the chunks, as if received from a peer: locally created chunks count as verified already.
    const chunks = new Map([...first.chunks].map(([name, bytes]) => [name, bytes.slice()]));
    const { longest, all } = during((done) => store.put(chunks, done));
    expect(all).toBeGreaterThan(300);
    expect(longest).toBeLessThanOrEqual(TURN_MS);
    // The chunks are not hashed again on a second put.
    expect(during((done) => store.put(chunks, done)).all).toBe(0);
  });

  it('while a checkpoint is checked for completeness', () => {
    const { store, during } = slowWorld();
    during((done) => store.put(first.chunks, done));
    const { longest, all } = during((done) => store.commit(first.manifest, done));
    expect(all).toBeGreaterThan(50);
    expect(longest).toBeLessThanOrEqual(TURN_MS);
  });

  it('while garbage is collected', () => {
    const { world, store, during, turns } = slowWorld();
    for (const { chunks, manifest } of [first, second]) {
      during((done) => store.put(chunks, done));
      during((done) => store.commit(manifest, done));
    }
    during((done) => store.drop(first.manifest.anchor, done));
    const { longest, all } = turns(() => false);
    expect(all).toBeGreaterThan(50);
    expect(longest).toBeLessThanOrEqual(TURN_MS);
    const gone = [...first.chunks.keys()].filter((name) => !store.has(name));
    expect(gone.length).toBeGreaterThan(50);
    expect(world.missing(store, second)).toEqual([]);
  });
});
