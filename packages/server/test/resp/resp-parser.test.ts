import { encodeCommand } from '@smalti/config/resp-client';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ProtocolError, RespParser } from '../../src/resp/protocol/resp-parser.ts';

const limits = { maxBulkBytes: 1_000, maxArguments: 100, maxRequestBytes: 5_000 };
const text = fc.uint8Array({ maxLength: 20 }).map((bytes) => Buffer.from(bytes).toString('latin1'));
const request = fc.array(text, { minLength: 1, maxLength: 5 });

const encode = (words: readonly string[]): string => encodeCommand(...words);

/** Feeds the bytes in pieces that end at these offsets. */
function parse(bytes: string, cuts: readonly number[] = [], parser = new RespParser(limits)): string[][] {
  const requests: string[][] = [];
  let from = 0;
  for (const to of [...cuts.filter((cut) => cut < bytes.length).sort((a, b) => a - b), bytes.length]) {
    if (to > from) parser.push(Buffer.from(bytes.slice(from, to), 'latin1'));
    from = Math.max(from, to);
    for (let next = parser.next(); next !== null; next = parser.next()) requests.push(next);
  }
  return requests;
}

describe('RespParser', () => {
  it('parses requests, however their bytes are split', async () => {
    await fc.assert(
      fc.property(
        fc.array(request, { maxLength: 6 }),
        fc.array(fc.nat(400), { maxLength: 20 }),
        (all, cuts) => {
          expect(parse(all.map(encode).join(''), cuts)).toEqual(all);
        },
      ),
      { numRuns: 500 },
    );
  });

  it('parses long arguments, however their bytes are split, and counts the bytes that it holds', async () => {
    const generous = { maxBulkBytes: 60_000, maxArguments: 100, maxRequestBytes: 200_000 };
    const long = Buffer.from(Uint8Array.from({ length: 60_000 }, (_, i) => i % 251)).toString('latin1');
    const all = [[long, 'key', long.slice(1)], ['PING']];
    const bytes = all.map(encode).join('');
    const firstEnd = bytes.indexOf('\r\n$3\r\nkey');
    for (let cut = firstEnd - 1; cut <= firstEnd + 3; cut++)
      expect(parse(bytes, [20_000, cut], new RespParser(generous))).toEqual(all);
    await fc.assert(
      fc.property(fc.array(fc.nat(bytes.length), { maxLength: 12 }), (cuts) => {
        expect(parse(bytes, cuts, new RespParser(generous))).toEqual(all);
      }),
    );
    const parser = new RespParser(generous);
    parse(bytes.slice(0, 50_000), [20_000], parser);
    expect([parser.buffered, parser.held]).toEqual([0, 50_000 - '*3\r\n$60000\r\n'.length]);
    parse(bytes.slice(50_000), [], parser);
    expect([parser.held, parser.isBetweenRequests]).toEqual([0, true]);
  });

  it('counts a backlog of chunks, and parses it in order', () => {
    const all = [['SET', 'key', 'value'], ['PING'], ['ECHO', 'last']];
    const bytes = Buffer.from(all.map(encode).join(''));
    const parser = new RespParser(limits);
    // Chunks that arrive behind a backlog join it.
    for (let at = 0; at < bytes.length; at += 5) parser.push(bytes.subarray(at, at + 5), at === 5);
    expect([parser.held, parser.isBetweenRequests]).toEqual([bytes.length, false]);
    expect([parser.next(), parser.next(), parser.next(), parser.next()]).toEqual([...all, null]);
    expect([parser.held, parser.isBetweenRequests]).toEqual([0, true]);
  });

  it('parses requests that arrive byte by byte, or split in two anywhere', () => {
    const all = [['SET', 'key', 'a\r\nb\0\xff'], ['PING'], ['ECHO', ''], ['GET', '$5\r\nhello']];
    const bytes = `${encode(all[0] ?? [])}PING\r\n${encode(all[2] ?? [])}\r\n${encode(all[3] ?? [])}`;
    expect(
      parse(
        bytes,
        Array.from(bytes, (_, at) => at),
      ),
    ).toEqual(all);
    for (let cut = 0; cut <= bytes.length; cut++) expect(parse(bytes, [cut])).toEqual(all);
  });

  it('waits for missing bytes', () => {
    const bytes = encode(['SET', 'key', 'value']);
    for (let cut = 0; cut < bytes.length; cut++) expect(parse(bytes.slice(0, cut))).toEqual([]);
  });

  it('skips arrays without elements, and blank lines', () => {
    expect(parse('*0\r\n*-1\r\n\r\n  \r\n\nPING\r\n')).toEqual([['PING']]);
  });

  it.each([
    ['set a "b c"', ['set', 'a', 'b c']],
    ['set a "\\x41\\n\\"\\\\"', ['set', 'a', 'A\n"\\']],
    ["set a 'it\\'s'", ['set', 'a', "it's"]],
    ['  get \t a  ', ['get', 'a']],
    ['$get a', ['$get', 'a']],
    ['echo ""', ['echo', '']],
  ])('reads the inline command %s', (line, words) => {
    expect(parse(`${line}\r\n`)).toEqual([words]);
    expect(parse(`${line}\n`)).toEqual([words]);
  });

  it.each([
    ['*abc\r\n', 'invalid multibulk length'],
    ['*\r\n', 'invalid multibulk length'],
    ['*01\r\n', 'invalid multibulk length'],
    ['*99999999\r\n', 'invalid multibulk length'],
    ['*1\n$4\r\nPING\r\n', 'invalid multibulk length'],
    [`*${'1'.repeat(40)}`, 'too big mbulk count string'],
    ['*1\r\nPING\r\n', "expected '$', got 'P'"],
    ['*1\r\n\x01', "expected '$', got '\\x01'"],
    ['*1\r\n$-1\r\n', 'invalid bulk length'],
    [
      `*2\r\n$1\r\na\r\n$${2 ** 31}\r\n`,
      'an argument of 2147483648 bytes is longer than maxCommandBytes, 1000',
    ],
    ['*1\r\n$99999999999999999999\r\n', 'invalid bulk length'],
    [`*1\r\n$${'1'.repeat(40)}`, 'too big bulk count string'],
    ['*1\r\n$4\r\nPINGxx', 'expected CRLF after a bulk string'],
    ['get "a\r\n', 'unbalanced quotes in request'],
    ['get "a"b\r\n', 'unbalanced quotes in request'],
    ['x'.repeat(70_000), 'too big inline request'],
  ])('refuses %j', (bytes, message) => {
    expect(() => parse(bytes)).toThrow(new ProtocolError(message));
    const everywhere = Array.from({ length: Math.min(bytes.length, 300) }, (_, at) => at);
    expect(() => parse(bytes, everywhere)).toThrow(new ProtocolError(message));
  });

  it.each([
    [
      ['SET', 'a', 'x'.repeat(1_001), 'EX', '9'],
      ['SET', 'a'],
      'an argument of 1001 bytes is longer than maxCommandBytes, 1000',
    ],
    [['DEL', ...Array<string>(100).fill('k')], ['DEL'], 'a request of more than 100 arguments'],
    [['x'.repeat(9_000), 'a'], [''], 'an argument of 9000 bytes is longer than maxCommandBytes, 1000'],
    [
      ['MGET', ...Array<string>(7).fill('x'.repeat(999))],
      ['MGET', ...Array<string>(5).fill('x'.repeat(999))],
      'a request of more than 5000 bytes',
    ],
  ])('skips an oversized request, and continues: %#', (long, rest, refusal) => {
    const bytes = `${encode(['GET', 'a'])}${encode(long)}${encode(['GET', 'b'])}`;
    for (const piece of [1, 7, 1_000, bytes.length]) {
      const parser = new RespParser(limits);
      const found: unknown[] = [];
      let peak = 0;
      for (let at = 0; at < bytes.length; at += piece) {
        parser.push(Buffer.from(bytes.slice(at, at + piece), 'latin1'));
        for (let next = parser.next(); next !== null; next = parser.next())
          found.push([next, parser.refusal]);
        peak = Math.max(peak, parser.buffered);
      }
      expect(found).toEqual([
        [['GET', 'a'], null],
        [rest, refusal],
        [['GET', 'b'], null],
      ]);
      expect(peak).toBeLessThanOrEqual(1_000 + piece);
      expect(parser.isBetweenRequests).toBe(true);
    }
  });

  it('returns a request or a ProtocolError for any bytes', async () => {
    const piece = fc.oneof(
      text,
      fc.constantFrom('*', '$', '\r\n', '3', '-1', 'PING', '"', "'", '\\x', '*1\r\n$1\r\n'),
    );
    await fc.assert(
      fc.property(
        fc.array(piece, { maxLength: 30 }),
        fc.array(fc.nat(200), { maxLength: 10 }),
        (pieces, cuts) => {
          try {
            for (const words of parse(pieces.join(''), cuts)) expect(words.length).toBeGreaterThan(0);
          } catch (error) {
            expect(error).toBeInstanceOf(ProtocolError);
          }
        },
      ),
      { numRuns: 2_000 },
    );
  });

  it('reads a long argument in linear time', () => {
    const parser = new RespParser({ maxBulkBytes: 2 ** 24, maxArguments: 10, maxRequestBytes: 2 ** 25 });
    const value = 'v'.repeat(2 ** 24);
    const bytes = Buffer.from(encode(['SET', 'k', value]), 'latin1');
    let found: string[] | null = null;
    for (let at = 0; at < bytes.length; at += 4_096) {
      parser.push(bytes.subarray(at, at + 4_096));
      found = parser.next();
    }
    expect(found?.[2] === value).toBe(true);
    expect(parser.buffered).toBe(0);
  });
});
