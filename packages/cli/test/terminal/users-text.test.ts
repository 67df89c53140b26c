import { expect, it } from 'vitest';
import { jsonLogger } from '../../src/node/json-logger.ts';
import { errorLine } from '../../src/terminal/output.ts';

const text = 'x\x1b[2J\x9b2J\rforged\u2028';

it("the line of a fatal error escapes a user's text", () => {
  expect(errorLine(new Error(text))).toBe('smalti: INTERNAL x\\u001b[2J\\u009b2J\\u000dforged\\u2028\n');
});

it("the log of a node escapes a user's text, and stays the same JSON", () => {
  let output = '';
  const write = (line: string): void => {
    output += line;
  };
  jsonLogger('info', { node: 'n1' }, { write }).warn(text, { error: new Error(text) });
  expect(output).toMatch(/^[ -~]+\n$/);
  expect(JSON.parse(output)).toMatchObject({ node: 'n1', msg: text, err: { message: text } });
});
