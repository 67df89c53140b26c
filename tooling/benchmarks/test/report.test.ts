import { describe, expect, test } from 'vitest';
import { foreignCpuShare, machineTicks } from '../src/processor-time.ts';
import { chart } from '../src/report/chart.ts';
import { fileSystemOf } from '../src/report/machine.ts';
import {
  formatResultTables,
  mergeResults,
  PUBLISHED_ROWS,
  withSummary,
  withWriteRatios,
} from '../src/report/page.ts';
import { describeLeftOut, listCaveats, type Result, summarizeRounds } from '../src/report/result.ts';
import { describeFaster, formatTextTable, markdownTable } from '../src/report/table.ts';
import { allRows } from '../src/rows/index.ts';
import { endsAtPublishTimeout } from '../src/systems/etcd.ts';
import { contender, measured, row } from './results.ts';

function result(unit: Result['unit'], smalti: number, etcd: number): Result {
  const latency = { p50: 0.5, p99: 12.34 };
  return summarizeRounds(
    row(unit, contender('smalti'), contender('etcd')),
    new Map([
      ['smalti', [new Map([['line', measured(smalti, { latency, cpuUs: 51.23, loadUs: 4 })]])]],
      ['etcd', [new Map([['line', measured(etcd, { latency, cpuUs: 151.23, loadUs: 5 })]])]],
    ]),
    0.4,
  );
}

test('a table of absolute times shows the best round, and an event that only one round had', () => {
  const round = (ms: number, lost: number) =>
    new Map([['line', measured(ms, { cpuUs: null, counts: { lost } })]]);
  const rounds = new Map([['smalti', [round(300, 0), round(100, 2), round(200, 0)]]]);
  const times = summarizeRounds({ ...row('ms', contender('smalti')), showsBest: true }, rounds, 0);
  expect(markdownTable(times).split('\n').toSpliced(1, 1)).toEqual([
    '|  | system | best ms | median ms | worst ms | lost | note |',
    '| line | smalti | 100 | 200 | 300 | 2 | about smalti |',
  ]);
});

test('a Markdown table shows the details of a system beside its ratio', () => {
  expect(markdownTable(result('a second', 12_345.6, 10_000))).toMatchInlineSnapshot(`
    "|  | system | a second | min to max | p50 ms | p99 ms | CPU µs / key | client CPU µs | compared with smalti | note |
    | --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | --- | --- |
    | line | smalti | 12,346 | 12,346 to 12,346 | 0.500 | 12.3 | 51.2 | 4.00 |  | about smalti |
    |  | etcd | 10,000 | 10,000 to 10,000 | 0.500 | 12.3 | 151 | 5.00 | smalti is 1.2 × as fast | about etcd |"
  `);
});

test('a terminal table aligns its figures, and omits empty columns', () => {
  expect(formatTextTable({ ...result('ms', 2_000, 500) })).toMatchInlineSnapshot(`
    "        system     time          min to max  p50 ms  p99 ms  CPU µs / key  client CPU µs  compared with smalti   note
      line  smalti   2.00 s    2.00 s to 2.00 s   0.500    12.3          51.2           4.00                         about smalti
            etcd    0.500 s  0.500 s to 0.500 s   0.500    12.3           151           5.00  etcd is 4.0 × as fast  about etcd"
  `);
});

test('the extra figures of a row get their own columns, with medians', () => {
  const rounds = [1, 5, 3].map(
    (size) => new Map([['line', measured(1, { more: { 'MiB a second': size } })]]),
  );
  const sized = summarizeRounds(row('a second', contender('smalti')), new Map([['smalti', rounds]]), 0);
  expect(markdownTable(sized)).toContain('| min to max | MiB a second | CPU µs / key |');
  expect(markdownTable(sized)).toContain('| 1 to 1 | 3.00 | 1.00 |');
  expect(chart([sized])).not.toContain('A row');
});

test.each([
  [2.37, 'smalti is 2.4 × as fast'],
  [0.837, 'etcd is 1.2 × as fast'],
  [0.0004, 'etcd is 2,500 × as fast'],
  [0.98, 'about equal'],
  [0, 'too little to compare'],
])('a ratio of %d reads "%s"', (ratio, text) => {
  expect(describeFaster('smalti', 'etcd', ratio)).toBe(text);
});

test('systems that are offered the same rate are compared by their p99 latency', () => {
  const round = (p99: number) => [new Map([['line', measured(1_000, { latency: { p50: 1, p99 } })]])];
  const paced = { ...row('a second', contender('smalti'), contender('etcd')), isPaced: true };
  const summary = summarizeRounds(
    paced,
    new Map([
      ['smalti', round(60)],
      ['etcd', round(20)],
    ]),
    0,
  );
  expect(markdownTable(summary)).toMatch(/p99 compared with smalti.*etcd is 3\.0 × as fast/s);
  expect(chart([summary])).not.toContain('A row');
});

test("rounds that end at etcd's timeout are counted, and are in no figure", () => {
  const rounds = (...times: number[]) =>
    times.map(
      (ms) => new Map([['line', measured(ms, { isLeftOut: endsAtPublishTimeout(ms, [7_000, 14_000]) })]]),
    );
  const summary = summarizeRounds(
    row('ms', contender('sometimes'), contender('always')),
    new Map([
      ['sometimes', rounds(200, 7_080, 7_600)],
      ['always', rounds(7_000, 7_120, 14_100)],
    ]),
    0,
  );
  expect(summary.lines[0]?.systems).toMatchObject([{ name: 'sometimes', value: 3_900 }]);
  expect(describeLeftOut(summary)[0]).toContain('1 of 3 for sometimes (line); 3 of 3 for always (line).');
});

test('the table names each strategy that a round has used', () => {
  const rounds = ['replay', 'snapshot', 'replay'].map(
    (strategy) => new Map([['line', measured(1, { strategy })]]),
  );
  const summary = summarizeRounds(row('ms', contender('smalti')), new Map([['smalti', rounds]]), 0);
  expect(markdownTable(summary)).toContain('| replay or snapshot |');
});

test('failed systems are reported beside the figures', () => {
  expect(listCaveats({ others: 0, failed: { etcd: 1, smalti: 2 } })).toEqual([
    'etcd has failed in one round',
    'smalti has failed in 2 rounds',
  ]);
  expect(listCaveats({ others: 0.1 })).toEqual([]);
});

test('a warning of a single round is reported beside the medians', () => {
  const rounds = [[], ['n1 was stalled'], []].map(
    (warnings) => new Map([['line', measured(1, { warnings })]]),
  );
  const summary = summarizeRounds(row('ms', contender('smalti')), new Map([['smalti', rounds]]), 0);
  expect(listCaveats(summary)).toEqual(['smalti, line: n1 was stalled']);
});

test('the fastest system of a line has the longest bar, for rates and for times', () => {
  const bars = (drawn: string): number[] =>
    [...drawn.matchAll(/<rect .*width="(\d+)"/g)].map(([, width]) => Number(width));
  const [rate, time] = [bars(chart([result('a second', 50, 100)])), bars(chart([result('ms', 50, 100)]))];
  expect(rate[0]).toBe((rate[1] ?? 0) / 2);
  expect(time[1]).toBe((time[0] ?? 0) / 2);
  expect(Math.max(...rate)).toBe(Math.max(...time));
});

test('a chart escapes its text', () => {
  const odd = { ...result('ms', 1, 1), title: 'a < b & c' };
  expect(chart([odd])).toContain('>a &lt; b &amp; c</text>');
});

describe('the page', () => {
  const OLD_PAGE =
    '# Page\n\n<!-- measured by pnpm bench --write -->\n\nold figures\n\n' +
    '<!-- end of the measured figures -->\n\n## More\n';
  const origin = { machine: 'A machine', rounds: 3 };
  const run = [
    { ...result('a second', 300, 100), name: 'set', title: 'Writes' },
    { ...result('a second', 100, 100), name: 'steady', title: 'A steady rate' },
    { ...result('ms', 300, 150), name: 'join-small', title: 'A join' },
  ].map((each) => ({ ...each, ...origin }));

  test('gets the figures of a run in place of its old ones, and keeps its other text', () => {
    const page = withSummary(OLD_PAGE, run);
    expect(page).not.toContain('old figures');
    expect(page.match(/^#.*$/gm)).toEqual(['# Page', '## More']);
    expect(withSummary(page, run)).toBe(page);
    expect(() => withSummary('# Page', run)).toThrow('has no place for figures');
  });

  test('and the tables both warn of a busy machine', () => {
    const warning = 'Careful: the machine was busy: other work took 40 % of its cores meanwhile.';
    expect(withSummary(OLD_PAGE, run)).toContain(
      `| writes, catch-up of a new member | A machine. Medians of 3 rounds. ${warning} |`,
    );
    expect(formatResultTables(run)).toContain(warning);
  });

  test('and the tables keep the results that a run has not measured, and name the run of each', () => {
    const later = { ...result('ms', 100, 400), machine: 'Another machine' };
    const merged = mergeResults(['set', 'machines', 'get', 'steady', 'join-small'], run, [
      { ...later, name: 'join-small', title: 'A faster join' },
      { ...later, name: 'machines', title: 'Machines' },
    ]);
    expect(formatResultTables(merged).match(/^(##|`pnpm bench --only).*$/gm)).toEqual([
      '## Writes',
      '`pnpm bench --only set`, A machine. Medians of 3 rounds.',
      '## Machines',
      '`pnpm bench --only machines`, Another machine. One round.',
      '## A steady rate',
      '`pnpm bench --only steady`, A machine. Medians of 3 rounds.',
      '## A faster join',
      '`pnpm bench --only join-small`, Another machine. One round.',
    ]);
    const page = withSummary(OLD_PAGE, merged);
    expect(page).toContain('| writes | A machine. Medians of 3 rounds.');
    expect(page).toContain('| catch-up of a new member | Another machine. One round.');
    expect(page).toContain(
      '| writes | line | etcd | Smalti is 3.0 × as fast |\n| catch-up of a new member | line | etcd | Smalti is 4.0 × as fast |',
    );
  });

  test('opens with the ratios, which name the faster system for both rates and times', () => {
    expect(withSummary(OLD_PAGE, run).split('\n\n')[2]).toMatchInlineSnapshot(`
      "| workload | case | compared with | result |
      | --- | --- | --- | --- |
      | writes | line | etcd | Smalti is 3.0 × as fast |
      | catch-up of a new member | line | etcd | etcd is 2.0 × as fast |"
    `);
  });

  test("compares BullMQ's worker with a worker that is a client too", () => {
    const rates = { openSmalti: 400, connectSmalti: 300, 'BullMQ on redis': 200 };
    const jobs = summarizeRounds(
      row('a second', ...Object.keys(rates).map((name) => contender(name))),
      new Map(Object.entries(rates).map(([name, rate]) => [name, [new Map([['line', measured(rate)]])]])),
      0,
    );
    expect(withSummary(OLD_PAGE, [{ ...jobs, ...origin, name: 'jobs' }])).toContain(
      '| line | BullMQ on redis | Smalti is 1.5 × as fast |',
    );
  });

  test("and the README compare each case with the peer's faster version", () => {
    const lines = ['1 connection, cold', '1 connection, warm', '64 connections'];
    const rates = { smalti: [70, 120, 900], 'etcd 3.4.23': [100, 100, 200], 'etcd 3.5.16': [90, 90, 300] };
    const round = (values: number[]) => new Map(lines.map((line, i) => [line, measured(values[i] ?? 0)]));
    const writes = summarizeRounds(
      { ...row('a second', ...Object.keys(rates).map((name) => contender(name))), name: 'set', lines },
      new Map(Object.entries(rates).map(([name, values]) => [name, [round(values)]])),
      0,
    );
    const page = withSummary(OLD_PAGE, [{ ...writes, ...origin }]);
    expect(page).toContain('| 1 connection, cold | etcd 3.4.23 (2022) | etcd is 1.4 × as fast |');
    expect(page).toContain('| 64 connections | etcd 3.5.16 (2024) | Smalti is 3.0 × as fast |');
    const machine = '1 May 2027: 2 cores (Intel(R) Xeon(R)), 24 GiB';
    expect(
      withWriteRatios('Write throughput is high with a single connection.', [{ ...writes, machine }]),
    ).toBe(
      "Write throughput on 2 cores (Intel(R) Xeon(R)) is 3.0 times etcd's with many connections, and 0.70 to 1.2 times with a single connection.",
    );
    expect(() => withWriteRatios('# Smalti', [{ ...writes, machine }])).toThrow('has no place for figures');
  });

  test.each([false, true])(
    'has no ratio if a version has no usable round (nor the other: %s)',
    (isOtherLeftOut) => {
      const round = (isLeftOut: boolean) => [new Map([['line', measured(100, { isLeftOut })]])];
      const rounds = {
        smalti: round(false),
        'etcd 3.4.23': round(true),
        'etcd 3.5.16': round(isOtherLeftOut),
      };
      const join = summarizeRounds(
        { ...row('ms', ...Object.keys(rounds).map((name) => contender(name))), name: 'join-link' },
        new Map(Object.entries(rounds)),
        0,
      );
      expect(withSummary(OLD_PAGE, [{ ...join, ...origin }])).toContain(
        'JSON | line | etcd 3.4.23 (2022) | unknown: every round was left out |\n\n',
      );
    },
  );

  test('shows only benchmarks that exist', () => {
    const names = allRows([{ name: 'smalti', about: '', root: '.' }]).map(({ name }) => name);
    expect(names).toEqual(expect.arrayContaining([...PUBLISHED_ROWS]));
  });
});

test('the file system of the data is that of the innermost mount', () => {
  const mounts = '/dev/vda / ext4 rw 0 0\ntmpfs /tmp tmpfs rw 0 0\n/dev/vdb /tmp/disk xfs rw 0 0\n';
  expect(fileSystemOf('/tmp/disk', mounts)).toBe('xfs');
  expect(fileSystemOf('/tmp/diskette', mounts)).toBe('tmpfs');
  expect(fileSystemOf('/var', mounts)).toBe('ext4');
});

test('background load is the total CPU time less that of this process and its children', () => {
  const at = (line: string, self: string) =>
    machineTicks(`cpu  ${line}\ncpu0 1 2 3\n`, `7 (a ) b) S ${self}`);
  const head = '1 '.repeat(10);
  // The machine's ticks are: user nice system idle iowait irq softirq steal. The process's ticks are user and
  // system, and then the same for its children.
  const before = at('100 100 100 1000 0 0 0 0 0 0', `${head}10 10 10 10 0`);
  const after = at('150 110 120 1100 10 0 0 10 0 0', `${head}20 20 30 10 0`);
  expect(foreignCpuShare(before, after)).toBeCloseTo((90 - 40) / 200);
  expect(foreignCpuShare(before, before)).toBe(0);
});
