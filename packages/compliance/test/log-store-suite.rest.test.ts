import { describe, expect, it } from 'vitest';
import {
  failuresOf,
  type LogStoreFactory,
  logStoreSuite,
  registerCases,
  type SimulatedLogStore,
  simulatedLogStore,
} from '../src/index.ts';
import { type Bugs, openJournal } from './journal-store.ts';

const journal = (bugs: Bugs = {}, more: Partial<SimulatedLogStore> = {}): LogStoreFactory =>
  simulatedLogStore({ open: (ports, node) => openJournal(ports, node, bugs), ...more });

/**
 * Returns the suite without the cases that the journal fails by design: it only grows, and takes any damage
 * for a torn write. The slow cases of realistic size have their own planted bugs.
 */
const journalSuite: typeof logStoreSuite = (...args) =>
  logStoreSuite(...args).filter(({ id }) => !/-frees|damaged-|unreadable-|(many|large)-entries/.test(id));

registerCases({ describe, it }, 'a journal', journalSuite(journal()));
registerCases(
  { describe, it },
  'a journal on a disk that tears sectors',
  journalSuite(journal({}, { tornSectors: true }), { seeds: 10 }),
);

describe('the log store suite', () => {
  const found = async (factory: LogStoreFactory): Promise<readonly string[]> =>
    (await failuresOf(journalSuite(factory, { seeds: 10 }))).map(({ id }) => id);

  it.each<[string, Bugs, string]>([
    ['acknowledges before it is durable', { acknowledgesEarly: true }, 'crash-completed'],
    ['never syncs', { skipsSync: true }, 'crash-completed'],
    ['forgets truncations when it recovers', { forgetsTruncation: true }, 'crash-truncated'],
    ['reorders callbacks', { reordersCallbacks: true }, 'ordered-completions'],
    ['drops the suffix in a reset (H36)', { resetDropsSuffix: true }, 'reset-keeps-suffix'],
    ['forgets votes (H5)', { forgetsVotes: true }, 'crash-vote'],
    ['trusts torn records', { believesTornRecords: true }, 'crash-anywhere'],
    ['keeps a refused write', { keepsWhatWasRefused: true }, 'full'],
    ['drops damaged records while it refuses them', { refusesDamageOnce: true }, 'refusal'],
  ])('detects a store that %s', async (_, bugs, id) => {
    expect(await found(journal(bugs))).toContain(`log-store/${id}`);
  });

  it('detects a disk that ignores syncs', async () => {
    expect(await found(journal({}, { disk: { ignoreSync: true } }))).toContain('log-store/crash-completed');
  });

  it('skips cases of abilities that are not declared', () => {
    const cases = logStoreSuite(journal({}, { abilities: ['reopen'] }));
    expect(cases.filter(({ missing }) => missing.length > 0).map(({ id }) => id)).toContain(
      'log-store/crash-vote',
    );
    const titles: string[] = [];
    const record = (kind: string) => (title: string) => titles.push(`${kind}: ${title}`);
    const runner = {
      describe: (_: string, body: () => void) => body(),
      it: Object.assign(record('run'), { skip: record('skip') }),
    };
    registerCases(runner, 'x', cases);
    expect(titles).toHaveLength(cases.length + 1);
    expect(titles.filter((title) => title.startsWith('skip')).join()).toContain('(not declared: crash)');
  });

  it('rejects unknown abilities, and durability that cannot be tested', async () => {
    expect(await found(journal({}, { abilities: ['reopn' as never] }))).toContain('log-store/abilities');
    expect(await found(journal({}, { abilities: ['reopen'] }))).toContain('log-store/durable');
  });

  it('uses no undeclared ability of a harness', async () => {
    const asked: string[] = [];
    const shy: LogStoreFactory = {
      abilities: [],
      create: async (seed) =>
        new Proxy(await journal().create(seed), {
          get(target, name) {
            asked.push(String(name));
            return Reflect.get(target, name, target);
          },
        }),
    };
    expect(await found(shy)).toEqual(['log-store/durable']);
    expect(asked).toContain('open');
    for (const name of ['crash', 'fill', 'free', 'breakDown']) expect(asked).not.toContain(name);
  });

  it('fails in the same way for the same seed', async () => {
    const failure = async (): Promise<string> => {
      const [failed] = await failuresOf(
        logStoreSuite(journal({ skipsSync: true }), { seeds: 3 }).filter(({ id }) =>
          id.endsWith('crash-anywhere'),
        ),
      );
      return String(failed?.error);
    };
    expect(await failure()).toBe(await failure());
  });
});
