import { expect, it } from 'vitest';
import { formatNodeOutput } from '../../src/start/node-output.ts';

const logLine = (level: number, fields = {}) =>
  JSON.stringify({ level, time: 1, node: 'n1', ...fields, msg: 'text' });

it.each(['hello', '', '{"level":30,"msg":"of the application"}', '{ a: 1 }'])(
  'prints the line %j',
  (line) => {
    expect(formatNodeOutput('n1', line, true)).toBe(`n1  ${line}\n`);
  },
);

it('prints the warnings of a running node, and no routine lines', () => {
  expect(formatNodeOutput('n1', logLine(30), false)).toBeNull();
  expect(formatNodeOutput('n1', logLine(40, { key: 'a' }), false)).toBe("n1  warning: text key='a'\n");
  expect(formatNodeOutput('n1', logLine(40), true)).toBeNull();
  expect(formatNodeOutput('n1', 'smalti: STORAGE_FOREIGN the supervisor prints this', false)).toBeNull();
});

it("prints an exception with the application's frames", () => {
  const frames = ['boom (/app/a.ts:4:17)', 'run (/app/node_modules/smalti/a.js:1:1)', 'run (node:vm:1:1)'];
  const stack = ['text', ...frames].join('\n    at ');
  expect(formatNodeOutput('n1', logLine(50, { error: { stack } }), true)).toBe(
    'n1  error: text\nn1      at boom (/app/a.ts:4:17)\n',
  );
});
