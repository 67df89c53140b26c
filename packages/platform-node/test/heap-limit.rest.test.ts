// These tests need a process of their own, with a small heap.
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

const HEADER = `import { vmWatchdog } from ${JSON.stringify(import.meta.resolve('../src/watchdog/watchdog.ts'))};
  const keepAlive = setInterval(() => {}, 1_000);
  await vmWatchdog.retain().started;
  clearInterval(keepAlive);
  const run = (work) => {
    const heap = vmWatchdog.createHeapLimit();
    const isFinished = vmWatchdog(50_000, () => work(heap), undefined, heap);
    heap.release();
    return heap.isExceeded ? 'stopped' : isFinished ? 'finished' : 'timed out';
  };
  const rowsOf = (megabytes) => Array.from({ length: 10 * megabytes }, (_, i) => new Array(12_500).fill(i));
  const grow = (add) => () => { for (let i = 0, all = []; ; i++) all.push(add(i)); };`;

function outputOf(program: string, ...flags: string[]): string {
  const args = ['--max-old-space-size=128', ...flags, '--input-type=module', '-e', HEADER + program];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 120_000 });
  return (stdout + stderr).trim();
}

it.each([
  ['objects', 'grow((i) => ({ i }))'],
  ['numbers', 'grow((i) => i + 0.5)'],
  ['rows that leave gaps in their pages', 'grow((i) => new Array(11_500).fill(i))'],
  ['the entries of a map', '() => { for (let i = 0, all = new Map(); ; i++) all.set(i, i); }'],
  ['a string', "() => { for (let i = 0, all = ''; ; i++) all += i; }"],
])('stops the first run that keeps adding %s, and the next one of the same turn', (_, work) => {
  expect(outputOf(`console.log(run(${work}), run(${work}), run(() => rowsOf(20)));`)).toBe(
    'stopped stopped finished',
  );
});

it('stops a run in a heap that is full of garbage, or of data', () => {
  const program = `let rows = rowsOf(65);
    const besideData = run(grow((i) => ({ i })));
    rows = rowsOf(0);
    console.log(besideData, rowsOf(65).length, run(grow((i) => ({ i }))));`;
  expect(outputOf(program)).toBe('stopped 650 stopped');
});

it('lets a run make any amount of garbage in a heap that data nearly fills', () => {
  const program = `const rows = rowsOf(70);
    console.log(run(() => { for (let i = 0; i < 200; i++) rowsOf(1); }), rows.length);`;
  expect(outputOf(program)).toBe('finished 700');
});

it('checks the heap in the middle of a regular expression', () => {
  const program = `console.log(run(() => {
    const rows = rowsOf(50);
    /(a+)+$/.test('a'.repeat(100) + 'b');
    return rows;
  }));`;
  expect(outputOf(program)).toBe('stopped');
});

it('finds the excess without a guard, and leaves the flags of V8 as they were', () => {
  const program = `const heap = vmWatchdog.createHeapLimit();
    for (const rows = []; !heap.check(); ) rows.push(rowsOf(1));
    console.log(process.getBuiltinModule('node:vm').runInNewContext('typeof gc'));`;
  expect(outputOf(program)).toBe('undefined');
  expect(outputOf(program, '--expose-gc')).toBe('function');
});
