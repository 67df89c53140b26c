import type { Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { endLease, holdsLease, renewLease } from '../../../src/engine/reads/lease.ts';
import { newCore } from '../../../src/engine/state/core.ts';
import {
  configuration,
  createEngineOptions,
  createLog,
  createLogMetadata,
  hardState,
  key,
} from '../support/members.ts';

describe('the lease of a leader', () => {
  it('is over for the rest of its term once it has asked a follower to campaign', () => {
    const shape = createLogMetadata(createLog(configuration(['a', 'b', 'c']), []));
    const recovered = { hardState: hardState(1, null, 1), shape, lastStamp: 0 };
    const core = newCore(createEngineOptions(key('a'), 1, { leaseMs: 90 }), recovered, 0);
    core.role = 'leader';
    renewLease(core, 0);
    expect(holdsLease(core)).toBe(true);
    endLease(core);
    renewLease(core, 0);
    expect(holdsLease(core)).toBe(false);
    core.term = 2 as Term;
    renewLease(core, 0);
    expect(holdsLease(core)).toBe(true);
  });

  it('ends with a new configuration, until a quorum of that has answered', () => {
    const shape = createLogMetadata(createLog(configuration(['a', 'b', 'c']), []));
    const recovered = { hardState: hardState(1, null, 1), shape, lastStamp: 0 };
    const core = newCore(createEngineOptions(key('a'), 1, { leaseMs: 90 }), recovered, 0);
    core.role = 'leader';
    core.lease = { since: 0, configuration: configuration(['a', 'b', 'c']), term: core.term };
    expect(holdsLease(core)).toBe(false);
    renewLease(core, 0);
    expect(holdsLease(core)).toBe(true);
  });
});
