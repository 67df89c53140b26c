import { oneIn, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import {
  failuresOf,
  registerCases,
  reportOf,
  type StateSyncAbility,
  type StateSyncFactory,
  stateSyncSuite,
} from '../src/index.ts';
import { type Bugs, type PlainMessage, plainStrategy } from './plain-strategy.ts';

const ABILITIES: readonly StateSyncAbility[] = ['tolerant', 'asks-again', 'spares-leader', 'reports'];

function plainFactory(bugs: Bugs = {}, abilities = ABILITIES): StateSyncFactory<PlainMessage> {
  return { abilities, create: () => plainStrategy(bugs), heldBytes: 64 * 1024 };
}

registerCases({ describe, it }, 'a plain strategy', oneIn(20, stateSyncSuite(plainFactory())));

describe('the state sync suite', () => {
  /** Runs a case, and returns the reason for its failure, or null. */
  const failure = async (factory: StateSyncFactory<PlainMessage>, id: string): Promise<string | null> => {
    const cases = stateSyncSuite(factory).filter((each) => each.id === `state-sync/${id}`);
    expect(cases, id).toHaveLength(1);
    const [failed] = await failuresOf(cases);
    return failed === undefined ? null : String(failed.error);
  };

  it('has more than 40 cases with unique ids', () => {
    const ids = stateSyncSuite(plainFactory()).map(({ id }) => id);
    expect(ids.length).toBeGreaterThan(40);
    expect(new Set(ids).size).toBe(ids.length);
  });

  it('runs the install cases for a strategy with installs: true, and otherwise says why not', async () => {
    const outcomeWith = async (installs: boolean) => {
      const factory = { abilities: [], create: () => ({ ...plainStrategy({}), installs }) };
      const { cases } = await reportOf(stateSyncSuite(factory).filter(({ id }) => id.endsWith('/pruned')));
      return cases[0];
    };
    expect(await outcomeWith(false)).toMatchObject({ reason: 'the strategy does not have installs: true' });
    expect(await outcomeWith(true)).toMatchObject({
      outcome: 'failed',
      error: {
        message: expect.stringContaining('The broken rule: installs a checkpoint when the log was pruned'),
      },
    });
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
    expect(await failure(plainFactory(bugs), id)).toMatch(why);
  });

  type Strategy = ReturnType<typeof plainStrategy>;
  const fail = (): never => {
    throw new Error('a planted error');
  };
  const oversized = { kind: 'give', id: 1, first: 1, frames: new Uint8Array(20_000) } as const;
  /** Replaces the provider with one that calls `serve` for each request. */
  const serving = (
    serve: (send: () => void, start: (work: () => Promise<void>) => void) => void,
  ): Partial<Strategy> => ({
    createProvider: () => ({
      receive(_message, sender, cx) {
        serve(
          () => cx.sendTo(sender, oversized),
          (work) => cx.start(work, 'serve'),
        );
        return true;
      },
    }),
  });
  const codec = plainStrategy().messages(1);
  const tooLarge =
    /the provider on n\d: sendTo threw RangeError: plain: a message has 20003 bytes, but at most \d+/;

  const faulty: [string, Partial<Strategy>, RegExp][] = [
    ['an oversized message', serving((send) => send()), tooLarge],
    [
      'an error that the provider catches',
      serving((send) => void new Promise(send).catch(() => {})),
      tooLarge,
    ],
    ['a throw in a provider', serving(fail), /receive of its provider threw: a planted error/],
    ['work that rejects', serving((_, start) => start(fail)), /"serve" rejected with Error: a planted error/],
    [
      'a throw in encode',
      { messages: () => ({ ...codec, encode: fail }) },
      /sendTo threw Error: a planted error/,
    ],
    [
      'a throw in decode',
      { messages: () => ({ ...codec, decode: fail }) },
      /cannot decode .*: a planted error/,
    ],
    ['a throw in createSession', { createSession: fail }, /logged: .*createSession.*a planted error/],
    ['a throw in createProvider', { createProvider: fail }, /a planted error/],
    [
      'a throw in a session',
      { createSession: () => ({ poll: fail, receive() {} }) },
      /logged: .*a planted error/,
    ],
  ];
  // Most of these cases run until their time limit, which takes seconds.
  it.runIf(THOROUGH).each(faulty)('shows %s as the cause of a failure', async (_, changed, cause) => {
    const create = () => ({ ...plainStrategy(), ...changed });
    const why = await failure({ ...plainFactory(), create }, 'gap');
    expect(why).toMatch(cause);
  });

  it('lets a strategy ask two peers at once, and counts duplicate data once', async () => {
    expect(await failure(plainFactory({ asksTwo: true }), 'bounded')).toBeNull();
  });

  it('rejects unknown abilities and undeclared progress reports', async () => {
    const misspelt = ['tolerant', 'asks_again'] as never;
    expect(await failure(plainFactory({}, misspelt), 'abilities')).toMatch(
      /unknown abilities: asks_again; expected some of/,
    );
    expect(await failure(plainFactory({}, ['tolerant']), 'undeclared-reports')).toMatch(/declare `reports`/);
  });

  it('fails in the same way in every run', async () => {
    const run = (): Promise<string | null> =>
      failure(plainFactory({ neverSwitchesPeer: true }), 'provider-gone-50');
    expect(await run()).toBe(await run());
  });
});
