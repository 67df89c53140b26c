import {
  type Anchor,
  type Entry,
  EntryKind,
  type Index,
  SmaltiError,
  type Snapshot,
  type StoreCallback,
  type Term,
} from '@smalti/core';
import { isNameOf, nameOfChunk } from '@smalti/core/checkpoint';
import { encodeMachineVersion, sessionIdOf } from '@smalti/core-internal';
import { Simulation, simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { HandleCalls } from '../../src/calls/handle-calls.ts';
import type { Request, RequestKind } from '../../src/calls/request.ts';
import { Installer } from '../../src/checkpoints/installer.ts';
import { ApplierHarness, numberedSessionKey, ScriptedLog } from '../machine/support/applier-harness.ts';
import { ListMachine } from '../machine/support/list-machine.ts';
import { FakeChunkStore } from './support/fake-chunk-store.ts';

const SESSION_NUMBER = 3;

/** Supports a second machine version, whose snapshots have the same format. */
class UpgradedMachine extends ListMachine {
  readonly version = 2;
  readonly oldestVersion = 1;

  override emptySnapshot(): Snapshot {
    return super.emptySnapshot(1);
  }
}

/**
 * Plays the engine's role in installs. The test controls whether this fake refuses an install, and when its
 * write completes.
 */
class FakeDriver {
  syncSession: { readonly sessionNumber: number } | null = { sessionNumber: SESSION_NUMBER };
  refusal: string | null = null;
  asked = 0;
  readonly resets: { at: Index; configuration: Index; stamp: number }[] = [];
  done: StoreCallback | null = null;

  mayInstall(): string | null {
    this.asked += 1;
    return this.refusal;
  }

  install(_: number, { at }: Anchor, { index }: Entry, stamp: number, done: StoreCallback): string | null {
    this.resets.push({ at: at.index, configuration: index, stamp });
    this.done = done;
    return null;
  }
}

/** A lagging replica, and a much newer checkpoint whose chunks are all in its store. */
class World {
  readonly sim = new Simulation();
  readonly script = new ScriptedLog(simHasher);
  readonly ahead = new ApplierHarness(this.script, { sim: this.sim, machine: new UpgradedMachine() });
  readonly behind = new ApplierHarness(this.script, {
    sim: this.sim,
    machine: new UpgradedMachine(),
    window: true,
  });
  readonly store = new FakeChunkStore(this.behind.node.ports.scheduler);
  readonly driver = new FakeDriver();
  readonly results: (SmaltiError | null)[] = [];
  readonly installed: number[] = [];
  readonly faults: string[] = [];
  readonly progressedAt: number[] = [];
  refusal: string | null = null;
  readonly installer = new Installer({
    ...this.behind.node.ports,
    store: this.store,
    machine: this.behind.machine,
    genesisEntry: this.script.genesisEntry,
    applier: this.behind.applier,
    driver: this.driver as never,
    refusal: () => this.refusal,
    note: () => {},
    tooOld: () => {},
    deferredLoad: () => null,
    findSkips: (_, done) => done(null),
    installed: ({ anchor }) => {
      this.installed.push(anchor.at.index);
      this.appliedAtNotification = this.behind.applier.at.index;
    },
    fault: (error) => this.faults.push(error.code),
  });
  /** The applied index at the moment when the rest of the replica was notified of the checkpoint. */
  appliedAtNotification = 0;
  anchor!: Anchor;

  static async make(): Promise<World> {
    const world = new World();
    const { script, sim } = world;
    for (let i = 0; i < 10; i++) script.addCommand(`early ${i}`);
    await world.behind.run(sim);
    for (let i = 0; i < 200; i++) script.addCommand(`word ${i}`, 1 + (i % 5));
    script.add(EntryKind.version, encodeMachineVersion(2));
    script.addMarker();
    await world.ahead.run(sim);
    world.anchor = world.store.storeCheckpoint(world.ahead.captured, null);
    for (let i = 0; i < 10; i++) script.addCommand(`late ${i}`);
    await world.ahead.run(sim);
    return world;
  }

  install(anchor = this.anchor): string | null {
    return this.installer.install(
      SESSION_NUMBER,
      anchor,
      (error) => this.results.push(error),
      () => this.progressedAt.push(this.sim.now),
    );
  }

  /** Lets the engine's write complete. */
  async completeWrite(error: SmaltiError | null = null): Promise<void> {
    await this.sim.runUntil(() => this.driver.done !== null, this.sim.now + 10_000);
    this.driver.done?.(error);
    await this.sim.runFor(1_000);
  }

  /** Sends a request and records how it ends. */
  requestInstall(kind: RequestKind): { readonly request: Request; ended: string | null } {
    const { commands } = this.behind;
    const asked: { request: Request; ended: string | null } = { request: null as never, ended: null };
    const command = kind.type === 'fill' ? [] : [new TextEncoder().encode('asked')];
    asked.request = commands.send(command, kind, new HandleCalls(), {}, (error, settlement) => {
      asked.ended = error === null ? `${settlement?.results}` : `${error.code} ${error.outcome}`;
    });
    commands.recordSent(commands.dequeue(1, 1), 1 as Term);
    return asked;
  }
}

describe('an install', () => {
  it('that meets new damage as it replaces the state ends no repair, and leaves applying paused', async () => {
    const world = await World.make();
    world.behind.applier.install = () => false;
    world.install();
    await world.completeWrite();
    expect([world.installed, world.behind.applier.paused, world.installer.isBusy]).toEqual([[], true, false]);
  });

  it('is refused while a diverged state is unsaved, even if that begins during the load', async () => {
    const world = await World.make();
    expect(world.install()).toBeNull();
    world.refusal = 'save first';
    await world.sim.runFor(1_000);
    expect(world.results).toMatchObject([{ code: 'SYNC_REFUSED', message: 'save first' }]);
    expect([world.store.manifests(), world.driver.resets]).toEqual([[], []]);
    expect(world.install()).toBe('save first');
  });

  it('replaces the state with the result of replay up to the anchor, and applying continues after it', async () => {
    const world = await World.make();
    const { behind, ahead, driver, store } = world;
    expect(world.install()).toBeNull();
    expect(world.install()).toBe('an install is already in progress');
    await world.completeWrite();
    const { at } = world.anchor;
    expect(world.results).toEqual([null]);
    expect(world.installed).toEqual([at.index]);
    expect(driver.resets).toEqual([{ at: at.index, configuration: 1, stamp: 1_000 + 10 * at.index }]);
    expect(store.manifests()).toMatchObject([{ anchor: at, root: world.anchor.root, agreed: true }]);
    expect(store.leased).toEqual([]);
    expect(behind.machine.snapshotsAlive).toBe(0);
    expect(behind.applier.at).toEqual(at);
    await behind.run(world.sim);
    expect(behind.machine.items).toEqual(ahead.machine.items);
    const [one, other] = [behind, ahead].map(({ applier }) => applier.sessions.capture());
    expect(one?.items(0, one.length)).toEqual(other?.items(0, other.length));
  });

  it("H43: puts the checkpoint's machine version in force", async () => {
    const world = await World.make();
    const { version } = world.behind.applier;
    expect(version.current).toBe(1);
    world.install();
    await world.completeWrite();
    expect(version.current).toBe(2);
  });

  it('H39: changes nothing before the checkpoint is marked as agreed, and replaces the machine after the log', async () => {
    const world = await World.make();
    const { behind, driver, store, sim } = world;
    const words = behind.machine.words;
    const seen: string[] = [];
    world.install();
    for (let i = 0; i < 1_000 && driver.done === null; i++) {
      sim.step();
      seen.push(`${store.list.length} ${driver.resets.length} ${behind.machine.words.length}`);
    }
    expect([...new Set(seen)]).toEqual(['0 0 10', '1 1 10']);
    await sim.runFor(1_000);
    // The engine considers these entries committed, but they are applied to neither the old state nor the new
    // one.
    behind.applier.advance(world.script.last);
    await sim.runFor(1_000);
    expect(behind.machine.words).toEqual(words);
    await world.completeWrite();
    expect(behind.applier.at.index).toBe(world.script.last);
    expect(behind.faults).toEqual([]);
  });

  it('H19: names a missing or damaged chunk, and keeps the old state', async () => {
    const world = await World.make();
    const { behind, store, sim, driver } = world;
    const chunks = [...store.chunks];
    for (const [chunk, bytes] of chunks) {
      store.chunks.delete(chunk);
      world.results.length = 0;
      expect(world.install()).toBeNull();
      await sim.runFor(1_000);
      expect(world.results).toMatchObject([{ code: 'SYNC_REFUSED', details: { part: chunk } }]);
      store.chunks.set(chunk, bytes);
    }
    expect(chunks.length).toBeGreaterThan(3);
    const chunk = nameOfChunk(new Uint8Array(1), simHasher);
    store.refusal = new SmaltiError('STORAGE_RANGE', 'not whole', { details: { part: chunk } });
    world.results.length = 0;
    world.install();
    await sim.runFor(1_000);
    expect(world.results).toMatchObject([{ code: 'SYNC_REFUSED', details: { part: chunk } }]);
    expect([driver.resets, store.list, store.leased]).toEqual([[], [], []]);
    expect(behind.machine.snapshotsAlive).toBe(0);
    await behind.run(sim);
    expect(behind.machine.items).toEqual(world.ahead.machine.items);
  });

  it.each([
    ['from the store', false],
    ['by a load that began during the fetch', true],
  ])('keeps its lease and reports progress while its chunks are read slowly %s', async (_, isEarly) => {
    const world = await World.make();
    const { store, sim } = world;
    const { clock } = world.behind.node.ports;
    const [get, lease] = [store.get.bind(store), store.lease.bind(store)];
    let until = Number.POSITIVE_INFINITY;
    store.get = (name, done) => {
      expect(clock.now()).toBeLessThan(until);
      clock.setTimer(20_000, () => get(name, done));
    };
    store.lease = (root, end = 0) => {
      until = end;
      const renew = (later: number): void => {
        until = later;
      };
      return { ...lease(root), renew };
    };
    if (isEarly) world.installer.beginEarlyLoad(world.anchor);
    world.install();
    await sim.runUntil(() => world.driver.done !== null, sim.now + 3_600_000);
    expect(sim.now).toBeGreaterThan(60_000);
    expect(world.progressedAt.at(-1)).toBeGreaterThan(sim.now - 21_000);
    await world.completeWrite();
    expect(world.results).toEqual([null]);
  });

  it('that fails keeps applying paused if there was no state before', async () => {
    const world = await World.make();
    const { behind, script, sim } = world;
    const { index } = behind.applier.at;
    behind.applier.pause();
    world.install();
    await world.completeWrite(new SmaltiError('STORAGE_FULL', 'full'));
    behind.applier.advance(script.last);
    await sim.runFor(1_000);
    expect(behind.applier.at.index).toBe(index);
  });

  it('that the engine refuses, or whose write fails, leaves the state as it was', async () => {
    const world = await World.make();
    const { behind, driver, sim } = world;
    driver.refusal = 'no';
    expect(world.install()).toBe('no');
    driver.refusal = null;
    expect(world.install()).toBeNull();
    driver.refusal = 'not any more';
    await sim.runFor(1_000);
    expect(world.results).toMatchObject([{ code: 'SYNC_REFUSED', message: 'not any more' }]);
    driver.refusal = null;
    world.install();
    await world.completeWrite(new SmaltiError('STORAGE_FULL', 'full'));
    expect(world.results[1]).toMatchObject({ code: 'STORAGE_FULL' });
    expect(behind.machine.snapshotsAlive).toBe(0);
    await behind.run(sim);
    expect(behind.machine.items).toEqual(world.ahead.machine.items);
  });

  it('ends with its session, without a callback', async () => {
    const world = await World.make();
    const { behind, driver, sim, store } = world;
    world.install();
    sim.step();
    driver.syncSession = { sessionNumber: SESSION_NUMBER + 1 };
    await sim.runFor(1_000);
    expect([world.results, store.list, store.leased, driver.resets]).toEqual([[], [], [], []]);
    driver.syncSession = { sessionNumber: SESSION_NUMBER };
    expect(world.install()).toBeNull();
    world.installer.close();
    await sim.runFor(1_000);
    expect([world.results, store.list]).toEqual([[], []]);
    expect(behind.machine.snapshotsAlive).toBe(0);
    expect(world.install()).toBe('the group was closed');
  });

  it('stops the node if the checkpoint store has failed', async () => {
    const world = await World.make();
    world.store.refusal = new SmaltiError('STORAGE_FAILED', 'broken');
    world.install();
    await world.sim.runFor(1_000);
    expect(world.faults).toEqual(['STORAGE_FAILED']);
  });

  it('stops applying, and nothing else, if the machine throws', async () => {
    const world = await World.make();
    const { behind } = world;
    behind.machine.installSnapshot = () => {
      throw new Error('no');
    };
    world.install();
    await world.completeWrite();
    expect(world.results).toEqual([null]);
    expect(behind.failures).toMatchObject([{ message: 'installSnapshot of test/list failed: no' }]);
    expect(behind.machine.snapshotsAlive).toBe(0);
  });
});

describe('an expected checkpoint', () => {
  /**
   * Returns the checkpoint's chunks, none of which is stored yet, and a function that delivers a few at a
   * time.
   */
  async function expected() {
    const world = await World.make();
    const { store, installer, sim } = world;
    const chunks = [...store.chunks];
    store.chunks.clear();
    const coming = installer.beginEarlyLoad(world.anchor);
    const come = async (some: typeof chunks): Promise<void> => {
      const put = new Map(some);
      coming?.addChunks(put);
      store.put(put, () => coming?.stored());
      await sim.runFor(10);
    };
    return { world, chunks, coming, come };
  }

  it('is loaded from memory while its chunks arrive, in any order', async () => {
    const { world, chunks, come } = await expected();
    for (const [name, bytes] of chunks) expect(isNameOf(name, bytes, simHasher)).toBe(true);
    for (let i = 0; i < chunks.length; i += 3) await come(chunks.slice(i, i + 3));
    world.store.get = () => expect.unreachable('it was read already');
    expect(world.install()).toBeNull();
    await world.completeWrite();
    expect(world.results).toEqual([null]);
    await world.behind.run(world.sim);
    expect(world.behind.machine.items).toEqual(world.ahead.machine.items);
    expect(world.behind.machine.snapshotsAlive).toBe(0);
  });

  it('is read from the store if the arriving chunks were not verified', async () => {
    const { world, chunks, come } = await expected();
    const own = chunks.map(([name, bytes]) => [name, bytes.slice()] as const);
    await come(own as typeof chunks);
    for (const [, bytes] of own) bytes.fill(0);
    world.install();
    await world.completeWrite();
    expect(world.results).toEqual([null]);
    expect(world.behind.applier.at).toEqual(world.anchor.at);
  });

  it('H19: is not installed if a chunk has not arrived', async () => {
    const { chunks: all } = await expected();
    for (const place of all.keys()) {
      const { world, chunks, come } = await expected();
      const [[missing] = []] = chunks.splice(place, 1);
      await come(chunks);
      world.install();
      await world.sim.runFor(1_000);
      expect(world.results).toMatchObject([{ code: 'SYNC_REFUSED', details: { part: missing } }]);
      expect([world.driver.resets, world.behind.machine.snapshotsAlive]).toEqual([[], 0]);
    }
  });

  it('is not loaded while another is being installed', async () => {
    const world = await World.make();
    world.install();
    expect(world.installer.beginEarlyLoad(world.anchor)).toBeNull();
    await world.completeWrite();
    expect(world.results).toEqual([null]);
    expect(world.installer.beginEarlyLoad(world.anchor)).not.toBeNull();
  });

  it('is released with its session', async () => {
    for (const share of [0, 0.5, 1]) {
      const { world, chunks, coming, come } = await expected();
      await come(chunks.slice(0, Math.ceil(share * chunks.length)));
      coming?.stop();
      await world.sim.runFor(1_000);
      expect(world.behind.machine.snapshotsAlive).toBe(0);
    }
  });
});

describe('an entry that an install skips', () => {
  it('settles its request from the checkpoint’s sessions, or as unknown', async () => {
    const world = await World.make();
    const given = (n: number, sequence: number) =>
      world.requestInstall({
        type: 'given',
        id: { session: sessionIdOf(numberedSessionKey(n)), sequence },
        through: 0,
      });
    const [done, next] = [given(1, 20), given(1, 51)];
    const opened = world.requestInstall({
      type: 'fill',
      id: { session: sessionIdOf(numberedSessionKey(2)), sequence: 0 },
      opening: 1 as Index,
    });
    const fed = world.requestInstall({ type: 'feed' });
    const own = world.requestInstall({ type: 'session' });
    world.install();
    await world.completeWrite();
    expect(done.ended).toMatch(/^stored /);
    expect(next.ended).toBeNull();
    expect(opened.ended).toBe('undefined');
    expect(fed.ended).toBe('UNKNOWN_OUTCOME unknown');
    expect(own.ended).toBeNull();
    // The command's session may have opened and expired within the skipped entries.
    const { commands } = world.behind;
    commands.onUnknownSession({ session: numberedSessionKey(1_000), sequence: 1, through: 0, opening: 1 });
    expect(own.ended).toBe('SESSION_UNKNOWN unknown');
  });

  it('is not seen by watchers, unlike the anchor and later entries', async () => {
    const world = await World.make();
    const { watches } = world.behind;
    const { at } = world.anchor;
    const seen: string[] = [];
    for (const index of [at.index - 1, at.index, at.index + 1]) {
      watches.add(index as Index, {
        reached: ({ index: now }) => seen.push(`${index} at ${now}`),
        skipped: ({ index: now }) => seen.push(`${index} skipped by ${now}`),
      });
    }
    world.install();
    await world.completeWrite();
    expect(seen).toEqual([`${at.index - 1} skipped by ${at.index}`, `${at.index} at ${at.index}`]);
    await world.behind.run(world.sim);
    expect(seen.at(-1)).toBe(`${at.index + 1} at ${at.index + 1}`);
  });

  it('is applied again after a repair, if the state had gone further', async () => {
    const world = await World.make();
    const { behind, sim } = world;
    await behind.run(sim);
    const last = behind.applier.at;
    behind.machine.items = [];
    world.install();
    await world.completeWrite();
    await sim.runUntil(() => behind.applier.at.index === last.index, sim.now + 1_000);
    expect(behind.applier.at).toEqual(last);
    // Code that tracks entries restarts at the installed checkpoint's index, and must not miss any later
    // entry.
    expect(world.appliedAtNotification).toBe(world.anchor.at.index);
    expect(behind.machine.items).toEqual(world.ahead.machine.items);
  });
});
