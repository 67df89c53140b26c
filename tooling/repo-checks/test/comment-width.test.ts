import { expect, it } from 'vitest';
import { checkCommentWidth, wrapComments } from '../src/comment-width.ts';

/** With a comment's prefix, these words fill a line up to column 107. */
const FULL = Array(21).fill('word').join(' ');
const fileOf = (lines: readonly string[]) => ({ path: 'sample.ts', text: `${lines.join('\n')}\nlet x;\n` });
const block = (...lines: string[]) => ['/**', ...lines.map((line) => ` * ${line}`.trimEnd()), ' */'];

it.each([
  ['a doc comment of one line', [`/** ${FULL} more */`], block(FULL, 'more')],
  ['line comments', [`// ${FULL} more`, '// and the rest'], [`// ${FULL}`, '// more and the rest']],
  ['a paragraph before a tag', block(`${FULL} more`, '@param x'), block(FULL, 'more', '@param x')],
  ['a list item', block(`- ${FULL} more`, '- next'), block(`- ${FULL}`, '  more', '- next')],
  [
    'an inline tag as one word',
    block(`${FULL.slice(10)} {@link Lock.run}`),
    block(FULL.slice(10), '{@link Lock.run}'),
  ],
  ['before a word that would start a list', block(`${FULL}s, - 1`), block(FULL.slice(5), 'words, - 1')],
])('wraps %s', (_, given, wrapped) => {
  expect(wrapComments(fileOf(given))).toBe(fileOf(wrapped).text);
  expect([fileOf(given), fileOf(wrapped)].map((file) => checkCommentWidth(file).length)).toEqual([1, 0]);
});

it.each([
  ['a code block', block('```ts', `${FULL} more`, '```')],
  ['a table', block(`| ${FULL} | more |`)],
  ['an indented layout', block('The format:', `  ${FULL} more`)],
  ['a directive', [`// @ts-expect-error ${FULL}`]],
  ['a string that looks like a comment', ['`', `// ${FULL} more`, '`;']],
])('leaves %s', (_, lines) => {
  expect(checkCommentWidth(fileOf(lines))).toEqual([]);
});
