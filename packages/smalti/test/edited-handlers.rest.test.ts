import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { defineMachine, defineService, type MachineMap, mapOf, openSmalti } from '../src/index.ts';

type State = { balances: MachineMap<number> };
const withFee =
  (fee: number) =>
  ({ balances }: State) =>
    balances.update('ada', (sum = 0) => sum + 100 - fee);
const common = {
  name: 'example.com/bank',
  state: { balances: mapOf<number>() },
  queries: { balance: ({ balances }: { balances: Pick<MachineMap<number>, 'get'> }) => balances.get('ada') },
};
const bank = (fee: number) => defineMachine({ ...common, commands: { deposit: withFee(fee) } });

let data: string;
const warnings: string[] = [];
const logger = { warn: (text: string) => void warnings.push(text), error() {} };

beforeEach(async () => {
  data = mkdtempSync(join(tmpdir(), 'smalti-edits-'));
  await using first = await openSmalti({ data, logger, machine: bank(0) });
  await first.commands.deposit();
});
afterEach(() => rmSync(data, { recursive: true }));

it('an edited handler does not start, and the advised new version does', async () => {
  await expect(openSmalti({ data, logger, machine: bank(5) })).rejects.toMatchObject({
    code: 'DIVERGED',
    message: expect.stringMatching(/`version`.*acceptReplayedState/),
  });
  const commands = { deposit: { run: { 1: withFee(0), 2: withFee(5) } } };
  for (const balance of [195, 290]) {
    await using node = await openSmalti({
      data,
      logger,
      machine: defineMachine({ ...common, version: 2, commands }),
    });
    expect(await node.commands.deposit()).toBe(balance);
  }
});

it('acceptReplayedState is needed for one start', async () => {
  for (const acceptReplayedState of [true, false]) {
    await using node = await openSmalti({ data, logger, machine: bank(5), acceptReplayedState });
    expect(await node.queries.balance()).toBe(95);
  }
  expect(warnings.filter((text) => text.includes('another state'))).toHaveLength(1);
});

it('a switch to a service starts only with the old handlers', async () => {
  const service = (fee: number) =>
    defineService({ ...common, version: 2, logWritesSince: 2, commands: { deposit: withFee(fee) } });
  await expect(openSmalti({ data, logger, machine: service(5) })).rejects.toMatchObject({ code: 'DIVERGED' });
  for (const balance of [200, 300]) {
    await using node = await openSmalti({ data, logger, machine: service(0) });
    expect(await node.commands.deposit()).toBe(balance);
  }
});
