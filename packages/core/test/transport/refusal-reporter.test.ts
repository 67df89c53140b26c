import { expect, it } from 'vitest';
import { RefusalReporter } from '../../src/building-blocks/transport/bonding/refusal-reporter.ts';
import { type Refusal, silentLogger } from '../../src/index.ts';

it('warns of the same reason once a minute, from any port, and reports every refusal to the groups', () => {
  const time = { ms: 0 };
  const warnings: string[] = [];
  const received: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, fields = {}) => warnings.push((fields as Refusal).address),
  };
  const group = { line: { refused: ({ address }: Refusal) => received.push(address) } };
  const reporter = new RefusalReporter({ now: () => time.ms } as never, logger, []);
  for (const [ms, port, detail] of [
    [0, 1, 'another key'],
    [1_000, 2, 'another key'],
    [2_000, 3, 'another version'],
    [59_999, 4, 'another key'],
    [60_000, 5, 'another key'],
  ] as const) {
    time.ms = ms;
    reporter.came(group as never, { code: 'UNKNOWN_GROUP', detail, address: `a:${port}`, claimed: null });
  }
  expect(warnings).toEqual(['a:1', 'a:3', 'a:5']);
  expect(received).toEqual(['a:1', 'a:2', 'a:3', 'a:4', 'a:5']);
});

it('warns of an absent peer only after 30 seconds, and of a wrong key at once', () => {
  let now = 0;
  const warnings: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, fields = {}) => warnings.push(`${now} ${(fields as Refusal).code}`),
  };
  const group = {
    network: 'test',
    line: { refused: () => {} },
  } as never;
  const reporter = new RefusalReporter({ now: () => now } as never, logger, []);
  const dial = (at: number, code: Refusal['code'], address = 'a:1'): void => {
    now = at;
    reporter.dialled(group, { code, detail: 'refused', address, claimed: null });
  };
  for (const at of [0, 29_999, 30_000, 40_000]) dial(at, 'LINK_LOST');
  reporter.reached(group, 'a:1');
  reporter.came(null, { code: 'LINK_LOST', detail: 'reset', address: 'a:2', claimed: null });
  dial(50_000, 'LINK_LOST');
  dial(50_001, 'UNKNOWN_GROUP');
  reporter.allowAbsence(group, 'observer:1', true);
  for (const at of [60_000, 600_000]) dial(at, 'LINK_LOST', 'observer:1');
  expect(warnings).toEqual(['30000 LINK_LOST', '50001 UNKNOWN_GROUP']);
});
