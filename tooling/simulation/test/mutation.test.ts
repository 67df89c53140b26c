import { stripTypeScriptTypes } from 'node:module';
import { runInThisContext } from 'node:vm';
import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { mutationCommand } from '../src/command/mutation.ts';
import { instrument, takeBranchCounts } from '../src/mutation/branch-counters.ts';
import { branchAt, findBranches } from '../src/mutation/branches.ts';
import { listEdits } from '../src/mutation/edits.ts';
import { matchHarmless } from '../src/mutation/harmless.ts';
import { listMutations, shuffleEvenly } from '../src/mutation/mutation.ts';
import { TestRunner } from '../src/mutation/test-runner.ts';

/** Returns the mutated source for each edit, with the kind of mutation. */
function mutatedSources(source: string): readonly string[] {
  return listEdits('a.ts', source).map(
    ({ kind, start, end, text }) => `${kind}: ${source.slice(0, start)}${text}${source.slice(end)}`,
  );
}

describe('small mutations', () => {
  it.each([
    ['f(a < b);', 'a comparison moved: f(a <= b);'],
    ['f(a === b);', 'a comparison turned: f(a !== b);'],
    ['if (a) f();', 'a condition made true: if (true) f();'],
    ['if (a) f();', 'a condition made false: if (false) f();'],
    ['if (a) f();', 'a statement left out: if (a) ;'],
    ['f(!a);', 'a condition turned: f(a);'],
    ['f((a && b) || c);', '&& for ||: f((a && b) && c);'],
    ['f(a && b && c);', '&& for ||: f((a || b) && c);'],
    ['f(a && b);', 'a part of a condition left out: f(b);'],
    ['function g() { a = null; b(); }', 'two steps swapped: function g() { b(); a = null; }'],
    [
      'for (const a of b) { if (a) continue; f(a); }',
      'a jump left out: for (const a of b) { if (a) ; f(a); }',
    ],
    ['f(a + 1);', 'one more or less forgotten: f(a);'],
    ['f(a >= 2);', 'a bound moved by one: f(a >= 3);'],
    ['f(Math.min(a, b));', 'min for max: f(Math.max(a, b));'],
    ['f(a.some(b));', 'some for every: f(a.every(b));'],
    ['f(true);', 'true for false: f(false);'],
    ['f(a ?? 100);', 'a default changed: f(a ?? 0);'],
  ])('%s', (source, mistake) => {
    expect(mutatedSources(source)).toContain(mistake);
  });

  it.each([
    'type A = 1 | true;',
    // biome-ignore lint/suspicious/noTemplateCurlyInString: a source
    'throw new Error(`${a ? 1 : 2}`);',
    'logger.warn(a ? 1 : 2);',
  ])('are not made in text that only people read: %s', (source) => {
    expect(mutatedSources(source)).toEqual([]);
  });
});

describe('a random mutation', () => {
  const source = 'f(a < b);\nf(a < b);\ng(a < b);\n';

  it('is found by its text, wherever that has moved', () => {
    const changes = listMutations('a.ts', source);
    for (const { find } of changes) expect(source.split(find)).toHaveLength(2);
    const moved = listMutations('a.ts', `// One more line.\n${source}`);
    const last = changes.find(({ find, kind }) => find === 'g(a < b);' && kind === 'a comparison moved');
    expect(moved.find(({ id }) => id === last?.id)).toMatchObject({ line: 4, replace: 'g(a <= b);' });
  });

  it('comes from each folder in turn, and uses each kind before repeating one', () => {
    const folders = [listMutations('a.ts', source), listMutations('b.ts', source)];
    const order = shuffleEvenly(folders, '1');
    expect(order.slice(0, 4).map(({ file }) => file)).toEqual(['a.ts', 'b.ts', 'a.ts', 'b.ts']);
    expect(order[0]?.kind).not.toBe(order[2]?.kind);
    expect(new Set(order)).toEqual(new Set(folders.flat()));
    expect(shuffleEvenly(folders, '2')).not.toEqual(order);
  });

  it('that is listed as harmless has a reason, and its text still exists', () => {
    const [first, ...others] = listMutations('a.ts', source);
    if (first === undefined) throw new Error('there are changes');
    const known = [
      { ...first, why: 'nobody looks' },
      { file: 'a.ts', find: 'gone', replace: '', why: 'it was' },
    ];
    expect(matchHarmless([first, ...others], known)).toEqual({
      harmless: new Set([first]),
      outdated: [known[1]],
    });
  });
});

describe('mutation sites', () => {
  const source = `export function f(a: number): string {
  if (a === 0) return 'none';
  for (let i = 0; i < a; i++) if (i === 2) break;
  return a > 1 && a < 9 ? 'some' : 'one or many';
}
`;

  it('are counted without changing behaviour', async () => {
    const branches = findBranches('some.ts', source);
    const text = encodeURIComponent(stripTypeScriptTypes(instrument('some.ts', source, branches)));
    const { f } = (await import(/* @vite-ignore */ `data:text/javascript,${text}`)) as {
      f(a: number): string;
    };
    takeBranchCounts();
    expect([0, 1, 5, 10].map(f)).toEqual(['none', 'one or many', 'some', 'one or many']);
    const counts = takeBranchCounts()['some.ts'] ?? {};
    const timesAt = (text: string): number => {
      const start = source.indexOf(text);
      return counts[branchAt(branches, { start, end: start + text.length }) ?? -1] ?? 0;
    };
    expect(['a === 0', "return 'none'", 'break', 'a > 1', 'a < 9', "'some'"].map(timesAt)).toEqual([
      4, 1, 2, 3, 2, 1,
    ]);
    expect(takeBranchCounts()).toEqual({});
  });

  it.each([
    'const other = () => skipped;',
    'if (value > 1) value++; else skipped;',
    'if (value < 0) return; else if (value > 1) { return } skipped;',
    'value > 1 || skipped;',
    'value ?? skipped;',
    'for (const each of []) skipped;',
    'while (value < 0) skipped;',
    'for (const each of [value]) { if (each > 1) continue; skipped; }',
    'switch (value) { case 1: case 2: break; default: skipped }',
    'try { value++; } catch { skipped; }',
  ])('are not counted if skipped in %s', (body) => {
    const text = `((value) => { 'é'; ${body} })(2);`;
    const branches = findBranches('skips.ts', text);
    runInThisContext(`(() => { ${instrument('skips.ts', text, branches)} })()`);
    const start = text.indexOf('skipped');
    const entered = Object.keys(takeBranchCounts()['skips.ts'] ?? {}).map(Number);
    expect(entered).toContain(0);
    expect(entered).not.toContain(branchAt(branches, { start, end: start + 1 }) ?? 0);
  });

  it('exclude code that runs when a file is loaded', () => {
    const constant = 'const A = 1 < 2;';
    expect(branchAt(findBranches('a.ts', constant), { start: 10, end: 15 })).toBeNull();
  });
});

it.runIf(THOROUGH)('tests see a changed source, and no other run does', async () => {
  const runner = new TestRunner('packages/raft');
  const test = 'packages/raft/test/formats/skip.test.ts';
  const file = 'packages/raft/src/formats/skip.ts';
  const run = async (source: string | null, limitMs = 60_000) => {
    const sources = source === null ? {} : { [file]: source };
    return (await runner.run({ tests: [{ test, limitMs }], sources })).failure;
  };
  try {
    expect(await runner.tests()).toContain(test);
    expect(await run(null)).toBeNull();
    expect(await run("throw new Error('changed');")).toMatchObject({ test, how: 'changed', hangs: false });
    expect(await run(null)).toBeNull();
    expect(await run('for (;;);', 1_000)).toMatchObject({ test, hangs: true });
    expect(await run(null)).toBeNull();
  } finally {
    runner.end();
  }
});

describe('sim:drawn', () => {
  async function run(...args: string[]): Promise<{ code: number; text: string }> {
    const lines: string[] = [];
    const code = await mutationCommand(args, (line) => lines.push(line));
    return { code, text: lines.join('\n') };
  }

  it.each([
    [['--count', 'many'], '--count must be a whole number of at least 1, not "many"'],
    [['--only', 'no-such-change'], 'mutation not found: no-such-change'],
    [['--in', 'docs'], 'no mutations in docs'],
    [['--cuont', '3'], 'cuont'],
  ])('refuses %j', async (args, why) => {
    const { code, text } = await run(...args);
    expect(code).toBe(2);
    expect(text).toContain(why);
  });

  it('lists the mutations that it would try, and finds each again by its id', async () => {
    const { code, text } = await run('--list', '--count', '10', '--in', 'packages/storage-wal');
    const ids = text.split('\n').map((line) => line.split(' ')[0] ?? '');
    expect([code, ids.length]).toEqual([0, 10]);
    const again = await run('--list', '--only', ids.slice(0, 2).join(','));
    expect(again.text).toBe(text.split('\n').slice(0, 2).join('\n'));
  });
});
