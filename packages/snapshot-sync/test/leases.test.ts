import { toPeerId } from '@smalti/core';
import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { snapshotSync } from '../src/index.ts';
import { type Checkpoint, checkpointAt } from './checkpoint-at.ts';
import { Harness } from './harness.ts';

const SOURCE = makeLog(1_000);
const OLD = checkpointAt(SOURCE[299], 2_000);
const NEW = checkpointAt(SOURCE[599], 2_000, (i) => i < 1_000);

function setup(options = {}, checkpoints: readonly Checkpoint[] = [OLD, NEW]) {
  const harness = new Harness({ source: SOURCE, checkpoints, options });
  const provider = harness.add('a', { first: 1 });
  const word = () => provider.provider.safeToPrunePrefix?.(provider.cx);
  const lease = (of: Checkpoint, from = 'j1', nonce = 1, release = false) => {
    const { at, root } = of;
    provider.provider.receive({ type: 'lease', nonce, at, root, release }, toPeerId(from), provider.cx);
  };
  return { harness, provider, word, lease };
}

describe('the compaction limit', () => {
  it('is the newest agreed checkpoint', () => {
    const { provider, word } = setup();
    expect(word()).toBe(600);
    provider.store.data.manifests = [OLD.manifest, { ...NEW.manifest, agreed: false }];
    expect(word()).toBe(300);
  });

  it('is 0 while no checkpoint is agreed', () => {
    const { provider, word } = setup();
    provider.store.data.manifests = [{ ...OLD.manifest, agreed: false }];
    expect(word()).toBe(0);
    const none = snapshotSync().createProvider({ ...provider.cx, snapshots: null });
    expect(none.safeToPrunePrefix?.({ ...provider.cx, snapshots: null })).toBe(0);
  });

  it('H27: keeps the log after a checkpoint that a session fetches, until the lease is released', () => {
    const { word, lease } = setup();
    lease(OLD);
    lease(NEW, 'j2');
    expect(word()).toBe(300);
    lease(OLD, 'j1', 2, true);
    expect(word()).toBe(300);
    lease(OLD, 'j1', 1, true);
    expect(word()).toBe(600);
  });

  it('H27: is not held back by a dead session', () => {
    const { harness, word, lease } = setup({ leaseMs: 10_000 });
    lease(OLD);
    harness.pass(9_000);
    lease(OLD);
    harness.pass(9_000);
    expect(word()).toBe(300);
    harness.pass(1_001);
    expect(word()).toBe(600);
  });

  it('H27: is not held back forever by a live session', () => {
    const { harness, word, lease } = setup({ leaseMs: 10_000, maxLeaseMs: 60_000 });
    for (let i = 0; i < 12; i++) {
      lease(OLD);
      expect(word()).toBe(300);
      harness.pass(5_000);
    }
    lease(OLD);
    expect(word()).toBe(600);
  });
});

describe('a checkpoint', () => {
  it('H27: is kept for a session though it was dropped, and no longer than the session', () => {
    const { harness, provider, lease } = setup({ leaseMs: 10_000 });
    lease(OLD);
    harness.sim.call((done) => provider.store.drop(OLD.at, done));
    harness.pass(9_000);
    expect([...OLD.chunks.keys()].every((name) => provider.store.has(name))).toBe(true);
    harness.pass(5_000);
    expect([...OLD.chunks.keys()].every((name) => provider.store.has(name))).toBe(false);
  });

  it('H27: can be fetched completely by the session that leased it, even after it was dropped', () => {
    const { harness, provider } = setup({ leaseMs: 10_000, batchBytes: 4096 }, [OLD]);
    provider.bytesPerMs = 20;
    harness.joiner.start();
    harness.pass(1_000);
    harness.sim.call((done) => provider.store.drop(OLD.at, done));
    harness.keep(provider.store, NEW.chunks, NEW.manifest);
    harness.anchor = { at: NEW.at, root: NEW.root };
    harness.run();
    expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
    expect(harness.joiner.installs.map(({ at }) => at.index)).toEqual([300]);
    expect(harness.sim.now).toBeGreaterThan(5_000);
  });

  it.each([
    [6_000, 20],
    [1_000, 60],
  ])(
    'H27: is kept for %i ms more as a session makes progress, and given back at its end',
    (leaseMs, bytesPerMs) => {
      const { harness, provider, word } = setup({ leaseMs, batchBytes: 4096 }, [OLD]);
      provider.bytesPerMs = bytesPerMs;
      harness.joiner.start();
      harness.pass(1_000);
      provider.replace(NEW, 1);
      for (let i = 0; i < 80 && harness.joiner.end === null; i++) {
        expect(word()).toBe(300);
        harness.run(200);
      }
      expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
      expect(harness.sim.now).toBeGreaterThan(leaseMs + 2_000);
      harness.pass(100);
      expect(word()).toBe(600);
    },
  );

  it('H27: is released at once when the runtime ends the session, also on peers that the session no longer uses', () => {
    const { harness, provider, word } = setup({ batchBytes: 4096 }, [OLD]);
    const other = harness.add('b', { first: 1, checkpoints: [OLD] });
    provider.bytesPerMs = 20;
    other.bytesPerMs = 20;
    harness.joiner.start();
    harness.pass(1_000);
    for (const { store } of [provider, other]) harness.keep(store, NEW.chunks, NEW.manifest);
    expect([word(), other.provider.safeToPrunePrefix?.(other.cx)]).toEqual([300, 300]);
    harness.joiner.stop();
    harness.pass(1_000);
    expect([word(), other.provider.safeToPrunePrefix?.(other.cx)]).toEqual([600, 600]);
  });

  it('H27: counts against the byte limit once it is superseded, and loses its lease if it exceeds the limit', () => {
    const { harness, provider, word, lease } = setup({ leasedBytes: OLD.manifest.bytes, leaseMs: 10_000 }, [
      OLD,
    ]);
    lease(OLD, 'j1');
    harness.keep(provider.store, NEW.chunks, NEW.manifest);
    const third = checkpointAt(SOURCE[799], 2_000, (i) => i < 500);
    lease(NEW, 'j2');
    harness.keep(provider.store, third.chunks, third.manifest);
    // Each checkpoint was the newest when it was leased. Now both count against the limit, and the earlier
    // lease has priority.
    harness.pass(6_000);
    lease(OLD, 'j1');
    lease(NEW, 'j2');
    expect(harness.warnings).toHaveLength(1);
    harness.pass(6_000);
    lease(OLD, 'j1');
    expect(word()).toBe(300);
    lease(OLD, 'j1', 1, true);
    expect(word()).toBe(800);
  });

  it('H27: is leased to a limited number of sessions and bytes, and further sessions get no lease', () => {
    const older = checkpointAt(SOURCE[199], 2_000);
    const { word, lease, harness } = setup({ leasedBytes: OLD.manifest.bytes + 10 }, [older, OLD, NEW]);
    lease(NEW, 'j0');
    lease(OLD, 'j1');
    // Two joiners that fetch the same checkpoint cost no more than one.
    lease(OLD, 'j2');
    lease(older, 'j3');
    expect(harness.warnings).toHaveLength(1);
    lease(OLD, 'j1', 1, true);
    expect(word()).toBe(300);
    lease(OLD, 'j2', 1, true);
    expect(word()).toBe(600);
    for (let i = 0; i < 30; i++) lease(NEW, `j${i}`);
    expect(harness.warnings.length).toBeGreaterThan(1);
  });

  it('keeps the lease of a superseded checkpoint of 5 GiB by default', () => {
    const large = [OLD, NEW].map((each) => ({ ...each, manifest: { ...each.manifest, bytes: 5 * 2 ** 30 } }));
    const { word, lease } = setup({}, large);
    lease(OLD);
    expect(word()).toBe(300);
  });

  it('H27: cannot be leased from a node that lacks it', () => {
    const { word, lease } = setup();
    lease(checkpointAt(SOURCE[99], 3));
    expect(word()).toBe(600);
  });
});

it('H24: keeps its fetched chunks for as long as the session is fetching', () => {
  const harness = new Harness({ source: SOURCE, checkpoints: [NEW], options: { windowBytes: 64 * 1024 } });
  for (const name of ['a', 'leader']) harness.add(name);
  const { joiner, sim } = harness;
  joiner.putMs = 20_000;
  let minMs = Number.POSITIVE_INFINITY;
  joiner.onPut = () => {
    minMs = Math.min(minMs, joiner.leasedUntil - sim.now);
  };
  joiner.start();
  harness.run(900_000);
  expect(joiner.end).toHaveProperty('done');
  expect(sim.now).toBeGreaterThan(120_000);
  expect(minMs).toBeGreaterThan(60_000);
});
