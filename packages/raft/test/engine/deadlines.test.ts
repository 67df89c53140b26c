import { describe, expect, it } from 'vitest';
import { EngineHarness, heartbeat } from './support/engine-harness.ts';
import { key, TIMING } from './support/members.ts';

/** Fires each deadline exactly when it is due, and checks that it has then passed. */
function runsOnDeadlines(harness: EngineHarness, ticks: number): void {
  for (let i = 0; i < ticks; i++) {
    harness.tick();
    expect(harness.engine.nextDeadline()).toBeGreaterThan(harness.now);
  }
}

describe('deadlines', () => {
  it('expire when they are due, despite floating-point rounding', () => {
    for (let i = 0; i < 300; i++) {
      // Try fractional milliseconds, because floating-point addition and subtraction rarely round-trip.
      const follower = new EngineHarness();
      follower.now = i * 1.000_71 + i / 7;
      follower.step({ type: 'tick' });
      follower.receive('b', heartbeat(2));
      follower.step({ type: 'read', id: 1 });
      expect(follower.engine.nextDeadline()).toBeLessThanOrEqual(follower.now + TIMING.electionMinMs);
      runsOnDeadlines(follower, 3);

      const leader = new EngineHarness();
      leader.now = i * 1.000_71 + i / 7;
      leader.winElection();
      leader.step({ type: 'persisted', seq: leader.writes[0] ?? 0 });
      runsOnDeadlines(leader, 10);
      expect(leader.engine.role).not.toBe('leader');
    }
  });

  it('exist in every role', () => {
    const harness = new EngineHarness();
    for (const role of ['follower', 'pre-candidate'] as const) {
      expect(harness.engine.role).toBe(role);
      expect(Number.isFinite(harness.engine.nextDeadline())).toBe(true);
      harness.tick();
    }
    harness.winElection();
    expect(harness.engine.nextDeadline()).toBe(harness.now);
    harness.step({ type: 'step-down', reason: 'a test', lasting: false });
    expect(harness.engine.nextDeadline()).toBe(harness.now + 2 * TIMING.electionMaxMs);
    harness.step({ type: 'unbonded', peer: key('b') });
  });
});
