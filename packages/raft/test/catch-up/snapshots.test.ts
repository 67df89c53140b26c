import { type Anchor, cursor, SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { diskFullError, type FakeEngineSession } from './support/engine-session.ts';
import { report } from './support/report.ts';
import { chunkName, FakeSnapshots } from './support/snapshots.ts';
import { ScriptedStrategy, type SessionCx } from './support/strategy.ts';
import { catchErrorCode, World } from './support/world.ts';

const MINUTES = 120_000;
const ANCHOR: Anchor = { at: cursor(2, 5), root: chunkName(7) };

interface Setup {
  readonly world: World;
  readonly sync: ScriptedStrategy;
  readonly store: FakeSnapshots;
  readonly cx: SessionCx;
  readonly engineSession: FakeEngineSession;
}

async function setup(stallMs = 1_000): Promise<Setup> {
  const sync = new ScriptedStrategy('snapshots');
  const store = new FakeSnapshots();
  const world = new World([sync], {
    stallMs,
    tune: (port) => {
      port.snapshots = store;
    },
  });
  const engineSession = world.open();
  engineSession.anchor = ANCHOR;
  await world.run();
  return { world, sync, store, cx: sync.cx, engineSession };
}

function snapshots({ cx }: Setup) {
  if (cx.snapshots === null) throw new Error('this node keeps checkpoints');
  return cx.snapshots;
}

/** Records the result of a callback. */
function reported() {
  const answers: (SmaltiError | null)[] = [];
  return { answers, done: (error: SmaltiError | null) => void answers.push(error) };
}

describe('the checkpoints of a session', () => {
  it('are null if the node keeps none', async () => {
    const sync = new ScriptedStrategy('snapshots');
    const world = new World([sync]);
    world.open();
    await world.run();
    expect([sync.cx.snapshots, sync.providerCx?.snapshots]).toEqual([null, null]);
  });

  it('that would replace a more durable log are offered only as a last resort, and never for a repair', async () => {
    const fails = { failed: new SmaltiError('CANNOT_SYNC', 'nobody has the entries') };
    const given: boolean[] = [];
    const sync = new ScriptedStrategy('snapshots', {
      createSession: (cx) => given.push(cx.snapshots !== null),
      session: { poll: () => fails },
    });
    const world = new World([sync], {
      tune: (port) => {
        port.snapshots = new FakeSnapshots();
        port.compactsLog = false;
      },
    });
    const engineSession = world.open();
    for (const [i, mustInstall] of [false, false, true].entries()) {
      engineSession.mustInstall = mustInstall;
      while (given.length <= i) await world.run(50);
    }
    expect(given).toEqual([false, true, false]);
  });

  it('are not served by a diverged node, but are available for its own repair', async () => {
    const all = await setup();
    const { world, sync, store, cx } = all;
    store.all.push({ anchor: cursor(1, 2), root: chunkName(1), format: 1, bytes: 9, agreed: true });
    store.chunks.set(chunkName(1), new Uint8Array(9));
    const seen = async () => {
      const served = sync.providerCx?.snapshots;
      const got: number[] = [];
      const keep = (who: 'others' | 'own') => (_: unknown, bytes: Uint8Array | null) =>
        void got.push(who === 'others' ? (bytes?.length ?? 0) : -(bytes?.length ?? 0));
      served?.get(chunkName(1), keep('others'));
      cx.snapshots?.get(chunkName(1), keep('own'));
      for (const answer of store.gets.splice(0)) answer();
      await world.run();
      got.sort((a, b) => a - b);
      return [served?.manifests().length, served?.has(chunkName(1)), cx.snapshots?.manifests().length, got];
    };
    expect(await seen()).toEqual([1, true, 1, [-9, 9]]);
    world.diverged = true;
    expect(await seen()).toEqual([0, false, 1, [-9, 0]]);
    world.diverged = false;
    expect(await seen()).toEqual([1, true, 1, [-9, 9]]);
  });

  it('are exposed unchanged', async () => {
    const all = await setup();
    const manifest = { anchor: cursor(1, 2), root: chunkName(1), format: 1, bytes: 9, agreed: true };
    all.store.all.push(manifest);
    all.store.chunks.set(chunkName(1), new Uint8Array(9));
    const [seen] = snapshots(all).manifests();
    expect(seen).toEqual({ ...manifest });
    expect([snapshots(all).has(chunkName(1)), snapshots(all).has(chunkName(2))]).toEqual([true, false]);
    expect(() => snapshots(all).has('../../etc' as never)).toThrow(RangeError);
    expect(all.sync.providerCx?.snapshots?.manifests()).toEqual([manifest]);
    expect(all.sync.providerCx?.snapshots).not.toHaveProperty('put');
  });

  it('are read during its turns, 256 at a time', async () => {
    const all = await setup();
    const lengths: (number | null)[] = [];
    all.store.chunks.set(chunkName(1), new Uint8Array(9));
    for (let i = 0; i < 256; i++) {
      snapshots(all).get(chunkName(i === 0 ? 1 : 2), (_, bytes) => lengths.push(bytes?.length ?? null));
    }
    expect(catchErrorCode(() => snapshots(all).get(chunkName(1), () => {}))).toBe('SYNC_REFUSED');
    for (const answer of all.store.gets.splice(0)) answer();
    expect(lengths).toEqual([]);
    await all.world.run();
    expect(lengths).toEqual([9, ...Array.from({ length: 255 }, () => null)]);
    snapshots(all).get(chunkName(1), () => {});
    expect(all.store.gets).toHaveLength(1);
  });

  it('H20: are stored 16 MiB at a time, except for a single larger put', async () => {
    const all = await setup();
    const { answers, done } = reported();
    const large = new Map([[chunkName(1), new Uint8Array(17 * 1024 * 1024)]]);
    snapshots(all).put(large, done);
    expect(catchErrorCode(() => snapshots(all).put(new Map([[chunkName(2), new Uint8Array(1)]]), done))).toBe(
      'SYNC_REFUSED',
    );
    all.store.puts.shift()?.();
    await all.world.run();
    expect(answers).toEqual([null]);
    snapshots(all).put(new Map([[chunkName(2), new Uint8Array(1)]]), done);
    all.store.puts.shift()?.(diskFullError());
    await all.world.run();
    expect(answers[1]?.code).toBe('STORAGE_FULL');
  });

  it('stop the group if their store fails fatally, however the session reacts', async () => {
    const broken = new SmaltiError('STORAGE_FAILED', 'the disk is gone');
    const all = await setup();
    const { answers, done } = reported();
    snapshots(all).put(new Map([[chunkName(1), new Uint8Array(1)]]), done);
    all.store.puts.shift()?.(broken);
    expect(all.world.faults).toEqual([broken]);
    await all.world.run();
    expect(answers).toEqual([broken]);

    const late = await setup();
    snapshots(late).put(new Map([[chunkName(1), new Uint8Array(1)]]), done);
    late.world.host.close();
    late.store.puts.shift()?.(broken);
    await late.world.run();
    expect([late.world.faults, answers.length]).toEqual([[broken], 1]);

    const reading = await setup();
    reading.store.refusal = broken;
    snapshots(reading).get(chunkName(1), () => {});
    reading.sync.providerCx?.snapshots?.get(chunkName(1), () => {});
    for (const answer of reading.store.gets.splice(0)) answer();
    expect(reading.world.faults).toEqual([broken, broken]);
  });

  it('do not stop the group on a temporary error', async () => {
    const all = await setup();
    for (const error of [diskFullError(), new SmaltiError('STORAGE_CLOSED', 'closed')]) {
      snapshots(all).put(new Map([[chunkName(1), new Uint8Array(1)]]), () => {});
      all.store.puts.shift()?.(error);
      await all.world.run();
    }
    expect(all.world.faults).toEqual([]);
  });

  it('H27: are retained by leases that last two minutes, and end with the catch-up', async () => {
    const all = await setup();
    const lease = snapshots(all).lease(chunkName(1), Number.POSITIVE_INFINITY);
    const other = snapshots(all).lease(null, 500);
    const [first, second] = all.store.leases;
    expect([first?.root, first?.until, second?.until]).toEqual([chunkName(1), MINUTES, 500]);
    await all.world.run(100);
    lease.renew(10 * MINUTES);
    expect(first?.until).toBe(MINUTES + 100);
    other.release();
    expect(second?.released).toBe(true);
    all.world.host.sessionOver(all.engineSession.sessionNumber, 'elected');
    lease.renew(20 * MINUTES);
    expect([first?.until, first?.released]).toEqual([MINUTES + 100, true]);
    expect(catchErrorCode(() => snapshots(all))).toBe('CONTEXT_REVOKED');
  });

  it('H27: are kept by at most 16 unexpired leases', async () => {
    const all = await setup();
    for (let i = 0; i < 16; i++) snapshots(all).lease(null, 50);
    expect(catchErrorCode(() => snapshots(all).lease(null, 50))).toBe('SYNC_REFUSED');
    await all.world.run(50);
    snapshots(all).lease(null, 500);
    expect(all.store.leases).toHaveLength(17);
  });

  it('are revoked with the session: no callbacks, and no further requests', async () => {
    const all = await setup();
    const view = snapshots(all);
    const { answers, done } = reported();
    view.put(new Map([[chunkName(1), new Uint8Array(1)]]), done);
    view.get(chunkName(1), (error) => answers.push(error));
    all.world.host.sessionOver(all.engineSession.sessionNumber, 'elected');
    all.store.puts.shift()?.();
    all.store.gets.shift()?.();
    await all.world.run();
    expect(answers).toEqual([]);
    expect(catchErrorCode(() => view.has(chunkName(1)))).toBe('CONTEXT_REVOKED');
    expect(catchErrorCode(() => view.manifests())).toBe('CONTEXT_REVOKED');
    expect(catchErrorCode(() => view.put(new Map(), () => {}))).toBe('CONTEXT_REVOKED');
    expect(catchErrorCode(() => view.lease(null, 1))).toBe('CONTEXT_REVOKED');
  });
});

describe('an install', () => {
  it('takes the announced checkpoint, and advances verified', async () => {
    const all = await setup();
    expect(all.cx.anchor).toEqual(ANCHOR);
    expect(all.cx.mustInstall).toBe(false);
    all.engineSession.mustInstall = true;
    expect(all.cx.mustInstall).toBe(true);
    const { answers, done } = reported();
    all.cx.install(ANCHOR, done);
    all.engineSession.completeInstall();
    expect(answers).toEqual([]);
    await all.world.run();
    expect(answers).toEqual([null]);
    expect(all.cx.verified).toEqual(ANCHOR.at);
  });

  it('runs one at a time, and a refusal is delivered asynchronously with its reason', async () => {
    const all = await setup();
    const { answers, done } = reported();
    all.cx.install({ at: ANCHOR.at, root: chunkName(8) }, done);
    all.cx.install({ at: ANCHOR.at, root: 'x' } as never, done);
    all.cx.install(null as never, done);
    all.cx.install(ANCHOR, () => {});
    all.cx.install(ANCHOR, done);
    expect(answers).toEqual([]);
    await all.world.run();
    expect(answers.map((error) => error?.code)).toEqual(Array.from({ length: 4 }, () => 'SYNC_REFUSED'));
    expect(answers[0]?.message).toContain('no leader has announced');
    expect(answers[3]?.message).toContain('an install is already in progress');
    expect(all.world.host.status().session).not.toBeNull();
    expect(catchErrorCode(() => all.cx.install(ANCHOR, null as never))).toBe('TypeError');
  });

  it('names a missing chunk, and can be retried', async () => {
    const all = await setup();
    const { answers, done } = reported();
    all.cx.install(ANCHOR, done);
    all.engineSession.completeInstall(
      new SmaltiError('SYNC_REFUSED', 'a chunk is missing', { details: { part: chunkName(3) } }),
    );
    await all.world.run();
    expect(answers[0]?.details).toMatchObject({ part: chunkName(3) });
    all.cx.install(ANCHOR, done);
    all.engineSession.completeInstall();
    await all.world.run();
    expect(answers[1]).toBeNull();
  });

  it('reports a full disk, and then ends the session', async () => {
    const all = await setup();
    const { answers, done } = reported();
    all.cx.install(ANCHOR, done);
    all.engineSession.completeInstall(diskFullError());
    await all.world.run();
    expect(answers[0]?.code).toBe('STORAGE_FULL');
    expect(all.sync.calls.at(-1)).toBe('session 1 close');
    expect(all.world.host.status().failure?.message).toContain('no room');
  });

  it('does not call back after the session has ended', async () => {
    const all = await setup();
    const { answers, done } = reported();
    all.cx.install(ANCHOR, done);
    all.world.host.sessionOver(all.engineSession.sessionNumber, 'elected');
    all.engineSession.completeInstall();
    await all.world.run();
    expect(answers).toEqual([]);
  });

  it('may take any time while it reads chunks, and times out once it stops', async () => {
    const { world, cx, engineSession } = await setup();
    cx.install(ANCHOR, () => {});
    for (let i = 0; i < 10; i++) {
      await world.run(15_000);
      engineSession.installs[0]?.progressed();
    }
    await world.run(15_000);
    expect(catchErrorCode(() => cx.snapshots)).not.toBe('CONTEXT_REVOKED');
    await world.run(7_000);
    expect(catchErrorCode(() => cx.snapshots)).toBe('CONTEXT_REVOKED');
  });

  it('may go twenty stall timeouts without progress', async () => {
    for (const ms of [19_000, 22_000]) {
      const all = await setup();
      const { answers, done } = reported();
      all.cx.install(ANCHOR, done);
      await all.world.run(ms);
      const lives = ms < 20_000;
      expect(all.sync.count('session 1 close')).toBe(lives ? 0 : 1);
      if (!lives) continue;
      all.engineSession.completeInstall(new SmaltiError('SYNC_REFUSED', 'planted'));
      await all.world.run(900);
      expect(answers).toHaveLength(1);
      expect(all.sync.count('session 1 close')).toBe(0);
      await all.world.run(200);
      expect(all.sync.count('session 1 close')).toBe(1);
    }
  });
});

describe('chunks', () => {
  it.each([true, false])('that are read keep a session alive only if they differ: %s', async (differ) => {
    const all = await setup();
    const isOpen = () => all.sync.count('session 1 close') === 0;
    all.store.get = (_, done) => done(null, new Uint8Array(1));
    for (let i = 0; i < 60 && isOpen(); i++) {
      all.cx.snapshots?.get(String(differ ? i : 1).padStart(64, '0') as never, () => {});
      await all.world.run(500);
    }
    expect(isOpen()).toBe(differ);
  });

  it('reset the stall timer indefinitely if they are new and durable, but not if they already existed', async () => {
    for (const fresh of [true, false]) {
      const all = await setup();
      let bytes = 0;
      for (let i = 0; i < 60; i++) {
        if (all.sync.count('session 1 close') > 0) break;
        // The reported progress grows whether or not the session stores new chunks.
        all.cx.report(report(++bytes));
        if (fresh) all.store.chunks.clear();
        all.cx.snapshots?.put(new Map([[chunkName(1), new Uint8Array(1)]]), () => {});
        all.store.puts.shift()?.();
        await all.world.run(500);
      }
      expect(all.sync.count('session 1 close')).toBe(fresh ? 0 : 1);
    }
  });
});
