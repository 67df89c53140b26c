import { often } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { type Crash, InterruptedChange } from '../support/interrupted-change.ts';
import { formatTitle, type MemberCase, memberCases } from '../support/member-cases.ts';

/**
 * The exhaustive run takes most of an hour: `pnpm --filter @smalti/raft members:exhaustive`, with
 * SMALTI_MEMBERS as the number of nodes. The default run tries every change, but only a sample of the
 * crashes.
 */
const isExhaustive = process.env.npm_lifecycle_event === 'members:exhaustive';
const members = process.env.SMALTI_MEMBERS ?? (isExhaustive ? '4' : undefined);
const whole = members === undefined ? null : Number(members);
const NODES = whole ?? 3;
const ONE_IN = whole === null ? often(23, 7) : 1;

/** Yields a crash of every node at each of the `steps` steps, with its writes either lost or durable. */
function* crashes(of: MemberCase, steps: number): Generator<Crash> {
  for (let after = 0; after < steps; after++) {
    for (const { name } of of)
      for (const landed of [false, true]) yield { after, node: name, durableWrites: landed };
  }
}

function run(of: MemberCase, force: boolean, crash: Crash | null): InterruptedChange {
  try {
    return new InterruptedChange(of, force, crash);
  } catch (error) {
    const output = `${formatTitle(of)}${force ? ', by force' : ''}, ${JSON.stringify(crash)}`;
    throw new Error(`${output}: ${(error as Error).message}`, { cause: error });
  }
}

describe('H4: every membership change, interrupted by a crash of any node at any step,', () => {
  it.each([
    ['with the leader handing over first', false],
    ['by force', true],
  ])('converges with nothing lost, %s', { timeout: 8 * 3_600_000 }, (_how, force) => {
    let tried = 0;
    let count = 0;
    for (const of of memberCases(NODES)) {
      const { steps } = run(of, force, null);
      for (const crash of crashes(of, steps)) {
        count += 1;
        if (count % ONE_IN !== 0) continue;
        run(of, force, crash);
        tried += 1;
      }
    }
    // Check that the run exercised enough cases to be meaningful.
    expect(tried).toBeGreaterThan(whole === null ? 6_000 / ONE_IN : 800);
    if (whole !== null) console.log(`${memberCases(NODES).length} changes, ${tried} crashes`);
  });
});
