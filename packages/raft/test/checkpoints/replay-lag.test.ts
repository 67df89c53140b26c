import type { Anchor } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import { ReplayLag, type ReplayLagDeps } from '../../src/checkpoints/replay-lag.ts';

const HEALTHY = {
  isOnline: false,
  hasOwnDatabase: false,
  isQuarantined: false,
  isStuck: false,
  hasSyncFailed: false,
  syncProgress: 0,
};

/** Returns a follower that is 300 entries behind, in a group that agrees on a checkpoint after each 100. */
function createFollower(given: Partial<typeof HEALTHY> = {}) {
  const state = { ...HEALTHY, ...given };
  const timers: (() => void)[] = [];
  const clock = { setTimer: (_: number, fire: () => void) => ({ id: timers.push(fire) }) };
  const consensus = { leads: false, leader: 'n1' as string | null, term: 1 };
  const applier = { at: { index: 0 }, advance: vi.fn() };
  const pager = { beginCatchUp: vi.fn() };
  const skipsInLog = { newestAgreed: { at: { index: 250 } } };
  const driver = {
    commit: 300,
    syncSession: null as { sessionNumber: number; anchor: Anchor } | null,
    repair(anchor: Anchor) {
      driver.syncSession = { sessionNumber: 1, anchor };
      return null;
    },
    step() {
      driver.syncSession = null;
    },
  };
  const lag = new ReplayLag({
    context: { platform: { clock }, consensus, note() {} },
    driver,
    applier,
    pager,
    skipsInLog,
    hasOwnDatabase: state.hasOwnDatabase,
    isOnline: () => state.isOnline,
    isQuarantined: () => state.isQuarantined,
    isStuck: () => state.isStuck,
    hasSyncFailed: () => state.hasSyncFailed,
    syncProgress: () => state.syncProgress,
  } as unknown as ReplayLagDeps);
  let now = 0;
  lag.poll(now);
  /** Lets the group agree on its next checkpoint, and returns the index of the one that is being fetched. */
  function agree(appliedEntries = 100, ms = 3_000) {
    now += ms;
    driver.commit += 100;
    applier.at.index += appliedEntries;
    skipsInLog.newestAgreed = { at: { index: driver.commit - 50 } };
    lag.poll(now);
    return driver.syncSession?.anchor.at.index ?? null;
  }
  return { lag, state, consensus, applier, pager, agree, checkProgress: () => timers.shift()?.() };
}

function createFetchingFollower() {
  const follower = createFollower();
  expect([follower.agree(), follower.agree(), follower.lag.holdsApplying]).toEqual([null, 450, true]);
  return follower;
}

it.each([
  { node: 'keeps its distance', fetches: 450 },
  { node: 'gains', applies: 200, fetches: null },
  { node: 'was sampled a moment ago', ms: 1_000, fetches: null },
  { node: 'is stuck', state: { isStuck: true }, fetches: null },
  { node: 'is in quarantine', state: { isQuarantined: true }, fetches: null },
  { node: 'is online', state: { isOnline: true }, fetches: null },
  { node: 'is online, and lags for long', state: { isOnline: true }, ms: 10_000, fetches: 450 },
  {
    node: 'serves from its own database',
    state: { isOnline: true, hasOwnDatabase: true },
    ms: 10_000,
    fetches: null,
  },
])('a lagging node that $node fetches $fetches', ({ state, applies, ms, fetches }) => {
  const { agree } = createFollower(state);
  expect([agree(), agree(applies, ms)]).toEqual([null, fetches]);
});

it('an offline node that has passed the newest checkpoint only gets a larger overlay', () => {
  const { agree, pager } = createFollower();
  expect([agree(360), agree()]).toEqual([null, null]);
  expect(pager.beginCatchUp).toHaveBeenCalled();
});

describe('a fetch', () => {
  it('learns of newer checkpoints until the install', () => {
    const { lag, agree } = createFetchingFollower();
    expect(agree(0)).toBe(550);
    lag.onInstalled();
    expect([agree(0), lag.holdsApplying]).toEqual([550, false]);
  });

  it('holds applying only while it advances, and ends when the replay has passed it', () => {
    const { lag, state, applier, agree, checkProgress } = createFetchingFollower();
    while (++state.syncProgress < 20) checkProgress();
    expect(lag.holdsApplying).toBe(true);
    for (let i = 0; i < 6; i++) checkProgress();
    expect(applier.advance).toHaveBeenCalledOnce();
    expect([lag.holdsApplying, agree(250)]).toEqual([false, null]);
  });

  it('does not hold applying without a leader', () => {
    const { lag, consensus, agree } = createFetchingFollower();
    consensus.leader = null;
    expect([agree(0), lag.holdsApplying]).toEqual([550, false]);
  });

  it('is cancelled after a failure, and repeated after a pause', () => {
    const { lag, state, agree } = createFetchingFollower();
    state.hasSyncFailed = true;
    expect([agree(0), lag.holdsApplying]).toEqual([null, false]);
    expect([agree(), agree(100, 10_000)]).toEqual([null, 750]);
  });

  it('leaves its session to a repair', () => {
    const { lag, state, agree } = createFetchingFollower();
    Object.assign(state, { isQuarantined: true, hasSyncFailed: true });
    expect([agree(0), lag.holdsApplying]).toEqual([450, false]);
  });
});
