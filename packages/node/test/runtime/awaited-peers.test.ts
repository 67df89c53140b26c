import type { GroupStatus } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { describeAwaitedPeers } from '../../src/runtime/readiness.ts';

const why = 'waiting for n2, n3 to bootstrap the cluster';

function status(changes: object = {}): GroupStatus {
  const founding = { missing: ['n2', 'n3'], why };
  return { founding, bonds: [], refusals: [], ...changes } as unknown as GroupStatus;
}

function refusal(code: string, claimed: string | null = null): object {
  return { code, detail: '', address: 'n2:9001', claimed };
}

describe('an uninitialized node reports ready', () => {
  it('after waiting five seconds for peers that do not answer', () => {
    expect(describeAwaitedPeers(status(), 4_999)).toBeNull();
    expect(describeAwaitedPeers(status(), 5_000)).toBe(why);
    expect(describeAwaitedPeers(status({ refusals: [refusal('LINK_LOST')] }), 5_000)).toBe(why);
  });

  it.each([
    ['it belongs to a group, or is to join one', { founding: null }],
    ['all peers are connected', { founding: { missing: [], why } }],
    ['a connected peer belongs to a group', { founding: { missing: null, why } }],
    ['a member has refused it', { refusals: [refusal('WRONG_CLUSTER', 'n2')] }],
    ['the others have another key', { refusals: [refusal('UNKNOWN_GROUP'), refusal('LINK_LOST')] }],
  ])('unless %s', (_, changes) => {
    expect(describeAwaitedPeers(status(changes), 60_000)).toBeNull();
  });

  it('also if it was refused by a peer that has since connected', () => {
    const refusals = [refusal('UNKNOWN_GROUP', 'n2')];
    expect(describeAwaitedPeers(status({ refusals, bonds: [{ id: 'n2', address: '' }] }), 5_000)).toBe(why);
  });
});
