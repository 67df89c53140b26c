/** Opens and continues the samples of 0.9.0, whose logs begin before activation 6. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { THOROUGH } from '@smalti/config/thorough';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { PROGRAM, until } from '@smalti/integration-tests/processes';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Api } from '../../released/0.9.0/library/member.ts';
import { LEDGER_KEY, readActivationFacts, unpackActivationSamples } from '../../src/activation-samples.ts';
import { LIBRARY_0_9, LibraryProcess, type Program } from '../../src/library-process.ts';
import { DATA_AGE_MS, WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import { LAST_RELEASE } from '../../src/released.ts';
import { mustRun } from '../../src/surface/run.ts';
import { resetClocks, setClocksAfter } from '../clocks.ts';

type Member = LibraryProcess<Api>;

/**
 * By default, the age of the recorded log would cause a checkpoint, after which no start replays that log.
 */
const RARE_CHECKPOINTS = { everyMs: 10 * DATA_AGE_MS };

const facts = readActivationFacts();
let scratch: ReturnType<typeof unpackActivationSamples>;
let processes: AsyncDisposableStack;
const at = (name: string): string => join(scratch.path, name);

beforeEach(() => {
  setClocksAfter(facts.at);
  scratch = unpackActivationSamples();
  processes = new AsyncDisposableStack();
});

afterEach(async () => {
  await processes.disposeAsync();
  scratch[Symbol.dispose]();
  resetClocks();
});

function untilActivation(member: Member, activation: number): Promise<unknown> {
  const isInForce = async () => (await member.call('ledgerStatus')).activation.inForce === activation;
  return until(`activation ${activation} is in force`, isInForce, WAIT_TIMEOUT_MS);
}

it('the calls of the defined machine have other results before activation 6 than after it', () => {
  expect(facts.machine.rejected).toEqual({
    before: [],
    sixth: ['set with a TTL', 'get with a default', 'update without a return', 'a long key'],
  });
});

describe.each(['machine', 'service'] as const)('the ledger as a %s', (definition) => {
  const recorded = facts[definition];

  async function start(name: string, program: Program<Api> = LIBRARY_0_9.today): Promise<Member> {
    const member = processes.use(new LibraryProcess(program));
    const options = {
      id: 'n1',
      listen: await freeAddress(),
      key: LEDGER_KEY,
      data: at(name),
      checkpoints: RARE_CHECKPOINTS,
    };
    await member.call('openLedger', definition, options);
    return member;
  }

  /** Writes under the newest activation, and replays the log from the recorded checkpoint after a crash. */
  async function continueAndReplay(member: Member, name: string, earlier: object): Promise<void> {
    await untilActivation(member, NEWEST_ACTIVATION);
    await member.call('writeLedger', 'newest');
    const written = await member.call('readLedger');
    expect(written).toHaveProperty(['newest/a date in rows']);
    expect(await member.call('ledgerStatus')).toMatchObject({ checkpoint: recorded.index });
    await member.kill();

    const replayed = await (await start(name)).call('readLedger');
    expect(replayed).toEqual(written);
    const older = Object.entries(replayed).filter(([key]) => !key.startsWith('newest/'));
    expect(Object.fromEntries(older)).toEqual(earlier);
  }

  it('replays entries before activation 6, after it and after the newest one, each to its own result', async () => {
    const name = `${definition}-across`;
    const member = await start(name);
    expect(await member.call('readLedger')).toEqual(recorded.across);
    await continueAndReplay(member, name, recorded.across);
  });

  it('gets activation 6 although a member is absent, can be rolled back, and gets the newest without that member', async () => {
    const name = `${definition}-without`;
    const member = await start(name);
    expect(await member.call('readLedger')).toEqual(recorded.without);
    const rejected = await member.call('writeLedger', 'sixth');
    const { activation } = await member.call('ledgerStatus');
    expect(activation).toMatchObject({ inForce: 6, blockedBy: ['n2'] });
    const written = await member.call('readLedger');
    expect({ rejected, written }).toEqual({ rejected: recorded.rejected.sixth, written: recorded.across });
    await member.kill();

    const released = await start(name, LIBRARY_0_9.on(LAST_RELEASE, scratch.path));
    expect(await released.call('readLedger')).toEqual(written);
    await released.kill();

    const upgraded = await start(name);
    await upgraded.call('readLedger');
    await upgraded.call('removeMember', 'n2');
    await continueAndReplay(upgraded, name, written);
  });

  it
    .runIf(THOROUGH)
    .each<readonly [string, object]>([
      [`${definition}-archive`, recorded.across],
      [`${definition}.backup`, recorded.checkpoint],
      ...(definition === 'service' ? [['service.jsonl', recorded.checkpoint] as const] : []),
    ])('is restored from %s', async (name, state) => {
    const config = join(
      LIBRARY_0_9.today.path,
      '..',
      `ledger${definition === 'service' ? '-service' : ''}.ts`,
    );
    writeFileSync(at('key'), LEDGER_KEY, { mode: 0o600 });
    const node = ['--id', 'n1', '--listen', await freeAddress(), '--key-file', at('key')];
    await mustRun(PROGRAM, 'restore', at(name), '--data', at('restored'), '--config', config, ...node);
    expect(await (await start('restored')).call('readLedger')).toEqual(state);
  });
});

it("a worker's schema checks the jobs that a ticket holder has put with a client of 0.8.0", async () => {
  await using member = new LibraryProcess(LIBRARY_0_9.today);
  await member.call('openKeyspace', { data: at('untrusted-jobs'), http: await freeAddress() });
  for (const prefix of ['checkpoint', 'log'])
    await expect(member.call('checkNames', prefix)).resolves.toBeUndefined();
});
