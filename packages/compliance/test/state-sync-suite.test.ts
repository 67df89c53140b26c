import { oneIn } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import {
  failuresOf,
  registerCases,
  type StateSyncAbility,
  type StateSyncFactory,
  stateSyncSuite,
} from '../src/index.ts';
import { type Bugs, type PlainMessage, plainStrategy } from './plain-strategy.ts';

const ABILITIES: readonly StateSyncAbility[] = ['tolerant', 'asks-again', 'spares-leader', 'reports'];

function plain(bugs: Bugs = {}, abilities = ABILITIES): StateSyncFactory<PlainMessage> {
  return { abilities, create: () => plainStrategy(bugs), heldBytes: 64 * 1024 };
}

registerCases({ describe, it }, 'a plain strategy', oneIn(20, stateSyncSuite(plain())));

describe('the state sync suite', () => {
  /** Runs a case, and returns the reason for its failure, or null. */
  const failure = async (factory: StateSyncFactory<PlainMessage>, id: string): Promise<string | null> => {
    const cases = stateSyncSuite(factory).filter((each) => each.id === `state-sync/${id}`);
    expect(cases, id).toHaveLength(1);
    const [failed] = await failuresOf(cases);
    return failed === undefined ? null : String(failed.error);
  };

  it('has more than 40 cases with unique ids', () => {
    const ids = stateSyncSuite(plain()).map(({ id }) => id);
    expect(ids.length).toBeGreaterThan(40);
    expect(new Set(ids).size).toBe(ids.length);
  });

  const broken: [string, Bugs, string, RegExp][] = [
    ['never retries a request', { asksOnce: true }, 'first-lost', /timed out/],
    ['trusts any run', { believesAnyRun: true }, 'lie-first', /timed out|sessions of \w+ failed/],
    ['fails on the first damaged entry', { diesOfDamage: true }, 'lie-damaged-end', /sessions of \w+ failed/],
    ['fails on garbage', { diesOfGarbage: true }, 'lie-garbage', /sessions of \w+ failed/],
    ['never ends', { neverEnds: true }, 'gap', /./],
    ['reports done too early', { doneEarly: true }, 'gap', /it reported done at \d+ .*but has not finished/],
    ['stalls when its provider dies', { neverSwitchesPeer: true }, 'provider-gone-50', /./],
    ['fetches everything before it writes anything', { buffersEverything: true }, 'bounded', /its bound is/],
    ['ignores its end', { ignoresClose: true }, 'ended-by-close', /observe its signal/],
    ['uses its own randomness', { ownRandomness: true }, 'deterministic', /differ/],
    ['reports progress that decreases', { countsBackwards: true }, 'gap', /reports \d+ bytes after/],
    ['writes above the ceiling', { aboveCeiling: true }, 'ceiling', /asks for \d+, above/],
    ['decodes any bytes as a message', { readsAnything: true }, 'codec-garbage', /./],
    ['throws on an invalid request', { providerThrows: true }, 'pruned-everywhere', /threw on a message/],
    ['floods its peers with requests', { floodsPeers: true }, 'again-and-again', /requests were sent/],
    ['fails without a reason', { throwsPlainError: true }, 'deadline', /CANNOT_SYNC/],
    ['changes its identity each time', { changesItsName: true }, 'identity', /name, signature and versions/],
  ];
  it.each(oneIn(6, broken))('detects a strategy that %s', async (_, bugs, id, why) => {
    expect(await failure(plain(bugs), id)).toMatch(why);
  });

  it('lets a strategy ask two peers at once, and counts duplicate data once', async () => {
    expect(await failure(plain({ asksTwo: true }), 'bounded')).toBeNull();
  });

  it('rejects unknown abilities and undeclared progress reports', async () => {
    const misspelt = ['tolerant', 'asks_again'] as never;
    expect(await failure(plain({}, misspelt), 'abilities')).toMatch(
      /unknown abilities: asks_again; expected some of/,
    );
    expect(await failure(plain({}, ['tolerant']), 'undeclared-reports')).toMatch(/declare `reports`/);
  });

  it('fails in the same way in every run', async () => {
    const run = (): Promise<string | null> => failure(plain({ neverSwitchesPeer: true }), 'provider-gone-50');
    expect(await run()).toBe(await run());
  });
});
