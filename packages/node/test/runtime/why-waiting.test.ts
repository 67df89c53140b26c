import type { GroupStatus } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { whyWaiting } from '../../src/runtime/readiness.ts';

const refused = {
  code: 'UNKNOWN_GROUP',
  detail: 'this group is not known here',
  address: '127.0.0.1:9002',
  claimed: null,
};

function status(changes: object): GroupStatus {
  const at = { index: 0, term: 0 };
  const none = { leader: null, trouble: null, refusals: [], bonds: [], applied: at, committed: at };
  return { ...none, ...changes } as unknown as GroupStatus;
}

describe('why a node is not online', () => {
  it.each([
    ['its log is not open', null, 'it is opening its log'],
    ['nobody leads', status({}), 'it cannot reach a leader'],
    ['it has trouble', status({ trouble: 'the disk is full' }), 'the disk is full'],
    [
      'a peer was refused',
      status({ refusals: [refused], trouble: 'blank: …', role: 'blank' }),
      '127.0.0.1:9002: UNKNOWN_GROUP this group is not known here',
    ],
    [
      'the group has removed it, and another member is down',
      status({ refusals: [refused], trouble: 'not counted: …', role: 'follower' }),
      'not counted: …',
    ],
    [
      'a peer was refused, and later accepted',
      status({ refusals: [refused], bonds: [{ id: 'n2', address: '127.0.0.1:9002' }] }),
      'it cannot reach a leader',
    ],
    [
      'it has much to apply',
      status({ leader: 'n2', applied: { index: 5 }, committed: { index: 9 }, refusals: [refused] }),
      'it has applied 5 of 9 entries, and is catching up',
    ],
    [
      'it fetches a checkpoint',
      status({
        leader: 'n2',
        sync: {
          session: { strategy: 'auto-sync', progress: { phase: 'fetching', bytesDone: 4, bytesTotal: 9 } },
        },
      }),
      'it is catching up with auto-sync: fetching, 4 of 9 bytes',
    ],
    [
      'its leader has committed nothing yet',
      status({ leader: 'n2', applied: { index: 9 }, committed: { index: 9 } }),
      'it has applied 9 of 9 entries, and is waiting for more',
    ],
    [
      'it has a leader, and no space for its entries',
      status({ leader: 'n2', applied: { index: 9 }, committed: { index: 9 }, trouble: 'the disk is full' }),
      'it has applied 9 of 9 entries; the disk is full',
    ],
  ])('%s', (_, given, why) => {
    expect(whyWaiting(given)).toBe(why);
  });
});
