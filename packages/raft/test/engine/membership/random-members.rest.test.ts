import { often } from '@smalti/config/thorough';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { arbitraryEvent, arbitraryEventWithCheckpoints, MemberHistory } from '../support/member-history.ts';

/** Set SMALTI_RUNS to run more histories. */
const RUNS = Number(process.env.SMALTI_RUNS ?? often(100, 400));

it('H4: random membership changes with crashes, partitions and transfers keep all of Raft’s guarantees', {
  timeout: 3_600_000,
}, async () => {
  let changes = 0;
  let transfers = 0;
  await fc.assert(
    fc.property(fc.array(arbitraryEvent, { minLength: 30, maxLength: 120 }), (events) => {
      const { counts } = new MemberHistory(events);
      changes += counts.changes;
      transfers += counts.transfers;
    }),
    { numRuns: RUNS, seed: 7 },
  );
  // Check that the histories did enough to be meaningful.
  expect(changes).toBeGreaterThan(RUNS);
  expect(transfers).toBeGreaterThan(RUNS / 4);
});

it('H4: no member is lost when the membership changes and logs are compacted up to the commit', {
  timeout: 3_600_000,
}, async () => {
  let changes = 0;
  let installs = 0;
  await fc.assert(
    fc.property(fc.array(arbitraryEventWithCheckpoints, { minLength: 30, maxLength: 120 }), (events) => {
      const { cluster, counts } = new MemberHistory(events);
      changes += counts.changes;
      for (const { fetchers } of cluster.nodes.values()) {
        for (const fetcher of fetchers) installs += fetcher.installs;
      }
    }),
    { numRuns: RUNS, seed: 7 },
  );
  expect(changes).toBeGreaterThan(RUNS);
  expect(installs).toBeGreaterThan(RUNS / 4);
});
