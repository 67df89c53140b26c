import { type Anchor, cursor, SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { diskFullError } from './support/engine-session.ts';
import { chunkName, FakeSnapshots } from './support/snapshots.ts';
import { ScriptedStrategy } from './support/strategy.ts';
import { World } from './support/world.ts';

const anchor = (digit: number): Anchor => ({ at: cursor(2, digit), root: chunkName(digit) });

/**
 * A catch-up whose sessions each lease the announced checkpoint, put one new chunk, and fail with an error of
 * their own.
 */
class Download {
  readonly store = new FakeSnapshots();
  readonly world: World;
  readonly engineSession;
  isDiskFull = false;
  #isPutOver = false;

  constructor() {
    const failed = new SmaltiError('CANNOT_SYNC', 'the download broke off');
    const strategy = new ScriptedStrategy('snapshots', {
      createSession: ({ snapshots, anchor: announced, clock }) => {
        this.#isPutOver = false;
        snapshots?.lease(announced?.root ?? null, clock.now() + 110_000);
        const name = String(this.store.leases.length).padStart(64, '0') as Anchor['root'];
        snapshots?.put(new Map([[name, new Uint8Array(1)]]), () => {
          this.#isPutOver = true;
        });
        this.store.puts.shift()?.(this.isDiskFull ? diskFullError() : undefined);
      },
      session: { poll: () => (this.#isPutOver ? { failed } : 'pending') },
    });
    this.world = new World([strategy], {
      tune: (port) => {
        port.snapshots = this.store;
      },
    });
    this.engineSession = this.world.open();
    this.engineSession.anchor = anchor(7);
  }

  /** Fetches for `fetchMs`, and then meets a full disk. */
  async fill(fetchMs = 1_000): Promise<this> {
    this.isDiskFull = false;
    await this.world.run(fetchMs);
    this.isDiskFull = true;
    return this;
  }

  /** Runs for `ms`, and returns true if a live lease then protects the download. */
  async isKeptAfter(ms: number): Promise<boolean> {
    await this.world.run(ms);
    return this.store.leases.some(({ until, released }) => !released && until > this.world.sim.now);
  }
}

describe('the download of failed sessions', () => {
  it('is kept for the next session, also in an episode that replaces this one', async () => {
    const download = new Download();
    await download.world.run(30_000);
    download.world.open();
    await download.world.run();
    expect(download.store.leases.filter(({ released }) => released)).toEqual([]);
  });

  it.each(['replication', 'disk-full'] as const)('is released when the catch-up ends: %s', async (why) => {
    const download = new Download();
    expect(await download.isKeptAfter(1_000)).toBe(true);
    download.world.host.sessionOver(download.engineSession.sessionNumber, why);
    expect(await download.isKeptAfter(0)).toBe(false);
  });

  it('is retried every five seconds on a full disk, whatever error the strategy reports', async () => {
    const { world, store } = await new Download().fill();
    await world.run(60_000);
    const sessions = store.leases.length;
    await world.run(60_000);
    expect(store.leases.length - sessions).toBe(12);
  });

  it('is given up once the disk has been full for ten seconds, until the store has deleted it', async () => {
    const download = await new Download().fill();
    expect(await download.isKeptAfter(9_000)).toBe(true);
    expect(await download.isKeptAfter(6_000)).toBe(false);
    expect(await download.isKeptAfter(60_000)).toBe(false);
  });

  it('is kept through a full disk for as long as it has taken', async () => {
    const download = await new Download().fill(60_000);
    expect(await download.isKeptAfter(55_000)).toBe(true);
    expect(await download.isKeptAfter(10_000)).toBe(false);
  });

  it('is given up only once for each checkpoint', async () => {
    const download = await new Download().fill();
    await download.world.run(15_000);
    download.store.chunks.clear();
    await download.fill(6_000);
    expect(await download.isKeptAfter(300_000)).toBe(true);
    download.engineSession.anchor = anchor(8);
    expect(await download.isKeptAfter(5_000)).toBe(false);
  });
});
