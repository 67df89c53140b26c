/** Opens the data in `samples.tar.gz`, which no release after 0.8.0 can write. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { THOROUGH } from '@smalti/config/thorough';
import { PROGRAM } from '@smalti/integration-tests/processes';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { LIBRARY_0_8, LibraryProcess } from '../../src/library-process.ts';
import { CARTS_KEY, readSampleFacts, unpackSamples } from '../../src/sample-facts.ts';
import { run } from '../../src/surface/run.ts';
import { resetClocks, setClocksAfter } from '../clocks.ts';

const facts = readSampleFacts();
let scratch: ReturnType<typeof unpackSamples>;
const at = (name: string): string => join(scratch.path, name);
const configOf = (name: string): string[] => ['--config', join(LIBRARY_0_8.today.path, '..', name)];

beforeEach(() => {
  setClocksAfter(facts.at);
  scratch = unpackSamples();
});

afterEach(() => {
  scratch[Symbol.dispose]();
  resetClocks();
});

async function smalti(...words: string[]): Promise<string> {
  const { code, out, error } = await run(PROGRAM, words);
  expect(code, error).toBe(0);
  return out;
}

describe('logged commands whose calls are now refused keep the results of 0.8.0', () => {
  async function readCarts(definition: 'machine' | 'service', options: object) {
    await using member = new LibraryProcess(LIBRARY_0_8.today);
    await member.call('openCarts', definition, options);
    return await member.call('readCarts');
  }

  it('which ignored the extra arguments, and deleted the row of an updater without a result', () => {
    expect(facts.carts).toHaveProperty('cleared', {});
    expect(facts.carts).toHaveProperty('rows', {
      taken: { count: 2 },
      lasting: { count: 3 },
      numbered: { count: 4 },
      updated: { count: 5 },
    });
  });

  it('in a defined machine, at its first start and at the next', async () => {
    for (const start of ['first', 'second'])
      expect(await readCarts('machine', { data: at('carts') }), start).toEqual(facts.carts);
  });

  it('in a service that takes over from that machine', async () => {
    expect(await readCarts('service', { data: at('carts') })).toEqual(facts.carts);
  });

  it('in a service before logWritesSince', async () => {
    const options = { id: 'n1', listen: await freeAddress(), key: CARTS_KEY, data: at('carts-service') };
    expect(await readCarts('service', options)).toEqual(facts.carts);
  });

  it('in a restore from the archived log', async () => {
    await smalti('restore', at('carts-archive'), '--data', at('restored'), ...configOf('carts.ts'));
    expect(await readCarts('machine', { data: at('restored') })).toEqual(facts.carts);
  });

  it('in a recovery', async () => {
    await recover('carts', 'carts.ts');
    expect(await readCarts('machine', { data: at('recovered') })).toEqual(facts.carts);
  });
});

/** Recovers a sample as the directory `recovered`. */
async function recover(name: string, config: string): Promise<void> {
  // These are the key and the id of a node without a peer port.
  writeFileSync(at('key'), 'smalti: a group without a port', { mode: 0o600 });
  const node = ['--key-file', at('key'), '--id', 'local', '--listen', await freeAddress()];
  const command = ['recover', at(name), '--data', at('recovered'), ...node, ...configOf(config)];
  const { words } = JSON.parse(await smalti(...command, '--dry-run', '--json'));
  await smalti(...command, '--yes', words);
}

it('values that JSON changed are read as 0.8.0 read them, and its jobs keep their dedupKey', async () => {
  await using member = new LibraryProcess(LIBRARY_0_8.today);
  await member.call('openKeyspace', { data: at('lossy-values') });
  expect(facts.values.map(({ prefix }) => prefix)).toEqual(['checkpoint', 'log']);
  for (const stored of facts.values) await member.call('checkValues', stored);
});

describe('indexes that 0.7.0 has bypassed give no wrong answer', () => {
  /**
   * The leader of 0.7.0 deleted one of 3,000 rows, and moved another. Such a map is too large to be sorted
   * instead.
   */
  const CHANGED_ROWS = 2_999;

  async function checkCards(data: string): Promise<number> {
    await using member = new LibraryProcess(LIBRARY_0_8.today);
    return await member.call('checkCards', at(data));
  }

  const DIRECTORIES = [
    'in-log',
    'in-checkpoint',
    ...(THOROUGH ? ['from-dump', 'from-backup', 'stamped'] : []),
  ];

  it.each(DIRECTORIES)('in the directory %s', async (name) => {
    expect(await checkCards(`cards/${name}`)).toBe(CHANGED_ROWS);
  });

  it.runIf(THOROUGH).each([
    ['usable.jsonl', CHANGED_ROWS + 1],
    ['bypassed.jsonl', CHANGED_ROWS],
    ['stamped.backup', CHANGED_ROWS],
  ])('after a restore from %s', async (name, rows) => {
    await smalti('restore', at(`cards/${name}`), '--data', at('restored'), ...configOf('cards.ts'));
    expect(await checkCards('restored')).toBe(rows);
  });

  it.runIf(THOROUGH)('after a recovery', async () => {
    await recover('cards/stamped', 'cards.ts');
    expect(await checkCards('recovered')).toBe(CHANGED_ROWS);
  });
});
