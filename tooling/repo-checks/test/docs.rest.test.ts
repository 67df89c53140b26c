import { describe, expect, it } from 'vitest';
import { checkExamples, extractComments, extractExamples } from '../src/docs.ts';
import { format } from '../src/repository.ts';

const document = (...lines: string[]) => ({ path: 'docs/planted.md', text: lines.join('\n') });
const check = (...lines: string[]) => checkExamples(extractExamples(document(...lines))).map(format);

describe('extractExamples', () => {
  it('extracts the blocks marked ts and ts run, with their line numbers', () => {
    const text = document(
      '# Title',
      '```ts',
      'const a = 1;',
      '```',
      '```json',
      '{}',
      '```',
      '- in a list:',
      '  ```ts run',
      '  if (a) {',
      '    b();',
      '  }',
      '  ```',
      '````ts',
      '```ts',
      '````',
      '```ts no-check',
      'nonsense',
      '```',
    );
    expect(extractExamples(text)).toEqual([
      { path: 'docs/planted.md', line: 3, code: 'const a = 1;\n', run: false },
      { path: 'docs/planted.md', line: 10, code: 'if (a) {\n  b();\n}\n', run: true },
      { path: 'docs/planted.md', line: 15, code: '```ts\n', run: false },
    ]);
  });
});

describe('extractComments', () => {
  const source = (...lines: string[]) => lines.join('\n');

  it('extracts the text of doc comments, keeping line numbers', () => {
    const text = extractComments(
      source(
        'let a = 1;',
        '/**',
        ' * Says.',
        ' *',
        ' * @example',
        ' * ```ts',
        ' * b();',
        ' * ```',
        ' */',
        'let c = 2;',
      ),
    );
    expect(extractExamples({ path: 'a.ts', text })).toEqual([
      { path: 'a.ts', line: 7, code: 'b();\n', run: false },
    ]);
  });

  it('refuses an example that would not be checked', () => {
    expect(() => extractComments(source('/**', ' * @example', ' * b();', ' */'))).toThrow('line 2');
  });
});

describe('checkExamples', () => {
  it('accepts an example that compiles and runs', () => {
    expect(
      check(
        '```ts',
        `import type * as core from '@smalti/core';`,
        'const later: Promise<keyof typeof core | undefined> = Promise.resolve(undefined);',
        '```',
        '```ts run',
        `import { strict as assert } from 'node:assert';`,
        `import '@smalti/core';`,
        'assert.equal(await Promise.resolve(1), 1);',
        '```',
      ),
    ).toEqual([]);
  });

  it('names the line of a type error', () => {
    expect(check('# Title', '', '```ts', 'const a = 1;', 'const b: string = a;', '```')).toEqual([
      expect.stringMatching(/^docs\/planted\.md:5: error TS2322/),
    ]);
  });

  it('refuses an import of a nonexistent name', () => {
    expect(check('```ts', `import { nothing } from '@smalti/core';`, '```')).toEqual([
      expect.stringMatching(/^docs\/planted\.md:2: error TS2305/),
    ]);
  });

  it('names the example that fails when it is run', () => {
    expect(check('```ts run', `throw new Error('planted');`, '```')).toEqual([
      expect.stringMatching(/^docs\/planted\.md:2: the example failed[\s\S]*planted/),
    ]);
  });

  it('names the comment whose line the example does not print', () => {
    expect(
      check('```ts run', 'console.log(1 + 1); // prints "2"', 'console.log(31); // prints "3"', '```'),
    ).toEqual(['docs/planted.md:3: the example did not print "3", but:\n2\n31\n']);
  });

  it('runs only the examples that are marked to run', () => {
    expect(check('```ts', `throw new Error('planted');`, '```')).toEqual([]);
  });
});
