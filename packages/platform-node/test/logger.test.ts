import { Console } from 'node:console';
import { Writable } from 'node:stream';
import { type LogFields, type Logger, silentLogger } from '@smalti/core';
import { pino } from 'pino';
import { expect, it, vi } from 'vitest';
import winston from 'winston';
import { nodePlatform, stderrLogger, toLogger } from '../src/index.ts';

function capture(): { lines: string[]; stream: Writable } {
  const lines: string[] = [];
  const stream = new Writable({
    write(chunk: Buffer, _encoding, done) {
      lines.push(chunk.toString().trim());
      done();
    },
  });
  return { lines, stream };
}

function logFailure(logger: Logger): void {
  logger.with({ node: 'n1' }).warn('write failed', { index: 7, error: new Error('disk full') });
}

it('writes to console, without an empty argument after a bare message', () => {
  const { lines, stream } = capture();
  const { logger } = nodePlatform({ logger: new Console(stream) });
  logger.info('started');
  logger.with({ node: 'n1' }).error('stopped', { index: 7 });
  expect(lines).toEqual(['started', "stopped { node: 'n1', index: 7 }"]);
});

it.each([
  ['pino', (stream: Writable) => pino(stream)],
  ['a child of pino', (stream: Writable) => pino(stream).child({ app: 'shop' })],
  ['pino with a level named log', (stream: Writable) => pino({ customLevels: { log: 35 } }, stream)],
])('keeps fields and errors with %s', (_, create) => {
  const { lines, stream } = capture();
  logFailure(toLogger(create(stream)));
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { level: 40, msg: 'write failed', node: 'n1', index: 7, err: { message: 'disk full' } },
  ]);
});

it('keeps fields and errors with winston', () => {
  const { lines, stream } = capture();
  const root = winston.createLogger({ transports: [new winston.transports.Stream({ stream })] });
  for (const logger of [root, root.child({ app: 'shop' })]) logFailure(toLogger(logger));
  const line = {
    level: 'warn',
    message: 'write failed',
    node: 'n1',
    index: 7,
    error: { message: 'disk full' },
  };
  expect(lines.map((each) => JSON.parse(each))).toMatchObject([line, { ...line, app: 'shop' }]);
});

it('uses the nearest method of a partial logger, and drops the levels below it', () => {
  const lines: string[] = [];
  const logger = toLogger({ warn: (message) => lines.push(message) });
  for (const level of ['debug', 'info', 'warn', 'error'] as const) logger[level](level);
  expect(lines).toEqual(['warn', 'error']);
});

it('calls a plain function for every line from info up', () => {
  const lines: string[] = [];
  const logger = toLogger(((message: string) => lines.push(message)) as never);
  for (const level of ['debug', 'info', 'warn', 'error'] as const) logger[level](level);
  expect(lines).toEqual(['info', 'warn', 'error']);
});

it('lets a Logger bind fields itself', () => {
  const lines: unknown[] = [];
  const bind = (bound: LogFields): Logger => ({
    ...silentLogger,
    info: (message, fields) => lines.push([bound, message, fields]),
    with: bind,
  });
  toLogger(bind({})).with({ node: 'n1' }).info('started', { term: 2 });
  expect(lines).toEqual([[{ node: 'n1' }, 'started', { term: 2 }]]);
});

it('survives a logger that throws or rejects', async () => {
  let calls = 0;
  const fail = (): never => {
    calls++;
    throw new Error('broken');
  };
  const logger = toLogger({ warn: fail, error: async () => fail(), with: fail }).with({ node: 'n1' });
  logger.warn('one');
  logger.error('two');
  // An unhandled rejection would be reported by now, and fail the run.
  await new Promise(setImmediate);
  expect(calls).toBe(3);
});

it('takes false for silence, and null for the default', () => {
  expect(toLogger(false)).toBe(silentLogger);
  expect(toLogger(null)).toBe(stderrLogger);
});

it.each([0, 'debug', {}, { level: 'info' }])('rejects %j and names the option', (value) => {
  expect(() => toLogger(value as never)).toThrow(/^logger .*: must have a debug, info, warn or error method/);
});

it("escapes a user's text, so that it can neither start a line nor control a terminal", () => {
  const text = 'x\x1b[2J\r\nsmalti error: forged\u2028';
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  stderrLogger.with({ name: text }).warn(text, { error: new Error(text, { cause: new Error(text) }) });
  const output = write.mock.calls.join('');
  write.mockRestore();
  expect(output).toContain(String.raw`smalti warning: x\u001b[2J\u000d\nsmalti error: forged\u2028`);
  expect(output.match(/^\S/gm)).toEqual(['s']);
  expect(output).not.toMatch(/[^\n -~]/);

  const warn = vi.fn();
  toLogger({ warn }).warn('a\nb');
  expect(warn.mock.calls).toEqual([['a\\nb']]);
});

it("escapes a user's text on the console too, also in an error", () => {
  const text = 'x%c\x1b[2J\r\nforged';
  const { lines, stream } = capture();
  toLogger(new Console(stream)).warn(text, { error: new Error(text), index: 7 });
  expect(lines.join()).toMatch(/^x%c\\u001b.*index: 7/s);
  expect(lines.join()).not.toMatch(/^forged|[^\n -~]/m);
});
