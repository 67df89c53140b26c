import { mkdtempSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import { type Branch, branchesOf } from '../src/drawn/branches.ts';
import { enteredOf, hasFallen } from '../src/reach/kept.ts';
import { marked, takeMarks } from '../src/drawn/marks.ts';
import { Reach } from '../src/reach/reach.ts';
import { reasonsOf } from '../src/reach/reasons.ts';
import { reportOf } from '../src/reach/report.ts';
import type { Source } from '../src/drawn/instrumented-sources.ts';

/** Loads a TypeScript source that is instrumented to record the branches it enters. */
function load<T>(text: string): { readonly source: Source; readonly module: T } {
  const path = join(mkdtempSync(join(tmpdir(), 'smalti-reach-')), 'fixture.ts');
  const branches = branchesOf(path, text);
  writeFileSync(path, marked(path, text, branches));
  const source = { path, folder: 'fixture', url: pathToFileURL(path).href, text, branches };
  return { source, module: createRequire(import.meta.url)(path) as T };
}

const output = ({ within, text }: Branch): string => `${within}: ${text}`;

type Call = (value: number) => unknown;

describe('a branch', () => {
  it.each([
    ['function', 'const other = () => 2;', ['f other: () => 2']],
    ['if', 'if (value > 1) value++; else value--;', ['f: if (value > 1) … else value--;']],
    [
      'what follows',
      'if (value > 1) return 1; if (value < 0) return 2; else if (value === 0) { throw 3 } return 4;',
      [
        'f: after if (value > 1) return 1; if (value < 0) return 2; else if (value === 0) { throw 3 } return 4;',
      ],
    ],
    ['?:', 'return value > 1 ? value : -value;', ['f: value > 1 ? … : -value']],
    ['&&', 'return value > 1 && value > 3 && value;', ['f: value > 1 && value > 3 && value']],
    ['||', 'return value > 1 || value;', ['f: value > 1 || value']],
    ['??', 'return value ?? -value;', ['f: value ?? -value']],
    ['?? with a mere value', 'return [value ?? 7, value ?? (-1 as number), value ?? []];', []],
    ['for', 'for (let i = value; i < 0; i++) value--;', ['f: for (let i = value; i < 0; i++) value--;']],
    ['for of', 'for (const each of []) value--;', ['f: for (const each of []) value--;']],
    ['while', 'while (value < 0) value++;', ['f: while (value < 0) value++;']],
    [
      'continue',
      'for (const each of [value]) { if (each > 1) continue; value--; }',
      ['f: after if (each > 1) continue; value--;'],
    ],
    [
      'case',
      'switch (value) { case 1: case 2: break; case 3: value--; break; default: value++ }',
      ['f: case 3: value--; break;', 'f: default: value++'],
    ],
    ['catch', 'try { value++; } catch { value--; }', ['f: catch { value--; }']],
  ])('is created by %s', (_, body, missed) => {
    const text = `export const f = (value: number): unknown => { const typed: { readonly a?: 'é' } = {}; void typed; ${body} };`;
    const { source, module } = load<{ readonly f: Call }>(text);
    const reach = new Reach([source]);
    module.f(2);
    reach.add(1, takeMarks());
    expect(reportOf(reach, []).missed.map(({ branch }) => output(branch))).toEqual(missed);
  });
});

const TWO = `
export class Box {
  #open(way: number): number {
    if (way === 0) {
      return way > 5 ? 1 : 2;
    }
    return way;
  }

  open(way: number): number {
    return this.#open(way);
  }
}
export function unused(): void {
  if (1 > 2) unused();
}
`;

describe('the coverage of seeds', () => {
  it('is reported with the seeds that added to it', () => {
    const { source, module } = load<{ readonly Box: new () => { open: Call } }>(TWO);
    const reach = new Reach([source]);
    new module.Box().open(1);
    reach.add('a', takeMarks());
    new module.Box().open(1);
    reach.add('b', takeMarks());
    expect(reach).toMatchObject({ seeds: 2, newcomers: 1, newestSeed: 'a' });
    new module.Box().open(0);
    reach.add('c', takeMarks());
    expect(reach).toMatchObject({ seeds: 3, newcomers: 2, newestSeed: 'c' });
  });

  it('excludes branches that have a reason, and lists a wholly missed block once', () => {
    const { source, module } = load<{ readonly Box: new () => { open: Call } }>(TWO);
    const reach = new Reach([source]);
    new module.Box().open(1);
    reach.add(1, takeMarks());
    const before = reportOf(reach, []);
    expect(before.missed.map(({ branch }) => `${branch.line} ${output(branch)}`)).toEqual([
      '4 #open: if (way === 0) { return way > 5 ? 1 : 2; }',
      '14 unused: function unused(): void { if (1 > 2) unused(); }',
    ]);
    expect(before.shares.get('fixture')).toEqual({ all: 8, entered: 3, reasoned: 0, unreachable: 0 });

    const reasons = reasonsOf(`
Nobody calls it.
  function unused()
It is entered.
  #open: after if (way === 0)
It is gone.
  function gone()
`);
    const after = reportOf(reach, reasons);
    expect(after.missed.map(({ branch }) => branch.line)).toEqual([4]);
    expect(after.shares.get('fixture')).toEqual({ all: 8, entered: 3, reasoned: 2, unreachable: 2 });
    expect(after.outdated.map(({ why }) => why)).toEqual(['It is entered.', 'It is gone.']);

    const seldom = reasonsOf(
      'Seldom: hardly any way is 0.\n  #open: if (way === 0)\nNobody calls it.\n  function unused()',
    );
    const share = reportOf(reach, seldom).shares.get('fixture');
    expect(share).toEqual({ all: 8, entered: 3, reasoned: 5, unreachable: 2 });
    expect(share && enteredOf(share)).toBe(37.5);
  });

  it('has regressed if it drops by more than random noise', () => {
    const share = { all: 1000, entered: 900, reasoned: 20, unreachable: 0 };
    expect(hasFallen(share, 92.9)).toBe(false);
    expect(hasFallen(share, 93.1)).toBe(true);
    expect(hasFallen({ all: 20, entered: 18, reasoned: 0, unreachable: 0 }, 100)).toBe(false);
    expect(hasFallen(share, undefined)).toBe(false);
  });
});
