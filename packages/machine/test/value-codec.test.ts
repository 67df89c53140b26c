import { runInNewContext } from 'node:vm';
import { ByteWriter, DecodeError, toHex } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineMachine, inputCodec, valueCodec } from '../src/index.ts';
import {
  decodeStored,
  encodeStored,
  encodeValid,
  orderedValueCodec,
  validateInput,
  withSortedKeys,
} from '../src/values/value-codec.ts';

const { encode, decode } = valueCodec;
const bytes = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'));
const nested = (depth: number): unknown => (depth === 0 ? 0 : [nested(depth - 1)]);

describe('the value encoding', () => {
  // Logs, checkpoints and backups contain these bytes, so a row must never change.
  it.each<[unknown, string]>([
    [undefined, '00'],
    [null, '01'],
    [false, '02'],
    [true, '03'],
    [0, '0400'],
    [300, '04ac02'],
    [-1, '0501'],
    [-0, '068000000000000000'],
    [1.5, '063ff8000000000000'],
    [2 ** 53, '064340000000000000'],
    [Number.NEGATIVE_INFINITY, '06fff0000000000000'],
    [Number.NaN, '07'],
    [-255n, '08032d6666'],
    ['aé€😀', '090a61c3a9e282acf09f9880'],
    ['\ud83d', '0903eda0bd'],
    ['\ufeff', '0903efbbbf'],
    [new Uint8Array([1, 2]), '0a020102'],
    [new Date(1_000), '0b04e807'],
    [[1, undefined], '0c02040100'],
    [{ b: undefined, a: 1 }, '0d0201610401016200'],
  ])('encodes %o as %s', (value, hex) => {
    expect(toHex(encode(value))).toBe(hex);
    expect(decode(bytes(hex))).toStrictEqual(value);
  });

  it('round-trips arbitrary values', async () => {
    const unit = fc.integer({ min: 0, max: 0xffff }).map((code) => String.fromCharCode(code));
    const text = fc.oneof(fc.string({ unit }), fc.string({ unit: fc.constantFrom('\ud83d', '\ude00', 'a') }));
    const values = [text, fc.double(), fc.maxSafeInteger(), fc.bigInt(), fc.date(), fc.uint8Array()];
    const property = fc.property(fc.anything({ values, key: text, depthSize: 'medium' }), (value) => {
      expect(decode(encode(value))).toEqual(value);
    });
    await fc.assert(property, { numRuns: 300 });
  });

  it('round-trips a text that is too long for one call of fromCharCode', () => {
    const text = 'é😀'.repeat(100_000);
    expect(decode(encode(text))).toBe(text);
  });

  it('gives every NaN, and every order of keys, the same bytes', () => {
    const otherNaN = new DataView(bytes('7ff8000000000123').buffer).getFloat64(0);
    expect(encode({ b: otherNaN, a: 1 })).toEqual(encode({ a: 1, b: Number.NaN }));
  });

  it('accepts values from another realm', () => {
    const source = '({ a: [new Date(5), new Uint8Array(1)] })';
    expect(decode(encode(runInNewContext(source)))).toEqual({ a: [new Date(5), new Uint8Array(1)] });
  });

  it('decodes __proto__ as an own property', () => {
    const value = decode(encode(JSON.parse('{"__proto__":{"admin":true}}'))) as object;
    expect(Object.keys(value)).toEqual(['__proto__']);
    expect('admin' in value).toBe(false);
  });

  it('copies decoded bytes, also out of a Buffer', () => {
    const frame = Buffer.from(encode(new Uint8Array([7])));
    (decode(frame) as Uint8Array).fill(0);
    expect(decode(frame)).toEqual(new Uint8Array([7]));
  });

  it.each<[string, unknown]>([
    ['Map', new Map()],
    ['Point', new (class Point {})()],
    ['Float64Array', new Float64Array(1)],
    ['function', { method() {} }],
    ['symbol', Symbol()],
  ])('refuses a %s by name', (type, value) => {
    expect(() => encode(value)).toThrow(`cannot encode a value of type ${type}`);
  });

  it('limits nesting, and lets a handler wrap any input', () => {
    expect(decode(encode(nested(64)))).toEqual(nested(64));
    expect(() => encode(nested(65))).toThrow('too deeply nested');
    expect(() => inputCodec.encode(nested(33))).toThrow('too deeply nested');
    expect(() => inputCodec.decode(encode(nested(33)))).toThrow(DecodeError);
  });

  it.each([
    ['nothing', ''],
    ['an unknown tag', '0e'],
    ['trailing bytes', '0000'],
    ['a negative integer zero', '0500'],
    ['an integer as a float', '063ff0000000000000'],
    ['NaN as a float', '067ff8000000000000'],
    ['a bigint with a leading zero', '08023031'],
    ['an overlong character', '0902c080'],
    ['a surrogate pair as two characters', '0906eda0bdedb880'],
    ['a fractional date', '0b063ff8000000000000'],
    ['unsorted keys', '0d02016200016100'],
    ['an array that is longer than its bytes', '0cffffffff0f'],
  ])('rejects %s', (_, hex) => {
    expect(() => decode(bytes(hex))).toThrow(DecodeError);
    expect(() => validateInput(bytes(hex))).toThrow(DecodeError);
  });

  it('validates exactly the inputs that it decodes, with the same errors', async () => {
    function errorOf(read: (input: Uint8Array) => unknown, input: Uint8Array): string | null {
      try {
        read(input);
        return null;
      } catch (error) {
        return String(error);
      }
    }
    const text = fc.string({ unit: fc.constantFrom('a', 'b', 'é', '\uffff', '😀', '\ud83d'), maxLength: 3 });
    const deep = fc.constantFrom(nested(31), nested(32), nested(33));
    const values = [text, deep, fc.double(), fc.integer(), fc.bigInt(), fc.date(), fc.uint8Array()];
    const splice = fc.tuple(
      fc.nat(),
      fc.nat(2),
      fc.array(fc.oneof(fc.nat(14), fc.nat(255)), { maxLength: 2 }),
    );
    const anyValue = fc.anything({ values, key: text, maxDepth: 2, maxKeys: 4 });
    const property = fc.property(anyValue, fc.array(splice, { maxLength: 2 }), (value, splices) => {
      const edited = [...encode(value)];
      for (const [at, removed, added] of splices) edited.splice(at % (edited.length + 1), removed, ...added);
      const input = Uint8Array.from(edited);
      const error = errorOf(inputCodec.decode, input);
      expect(errorOf(validateInput, input)).toBe(error);
      if (error === null) expect(toHex(encode(decode(input)))).toBe(toHex(input));
    });
    await fc.assert(property, { seed: 1, numRuns: 1_000 });
  });

  it('round-trips more keys than its cache of names holds', () => {
    const value = Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`k${i}`, i]));
    expect(decode(encode(value))).toEqual(value);
  });

  it('decodes __proto__ as an own property, even if the keys inside it displace it from the cache', () => {
    const inner = Object.fromEntries(Array.from({ length: 20_000 }, (_, i) => [`k${i}`, i]));
    const value = decode(encode({ ['__proto__']: inner })) as object;
    expect(Object.keys(value)).toEqual(['__proto__']);
  });

  it('gives a text the same bytes on both sides of each fast path', () => {
    for (const last of ['', 'é', '😀'])
      for (const length of [0, 1, 16, 17, 62, 63, 64, 125, 126, 127, 128, 255, 256, 16_381, 16_383, 16_384]) {
        const text = 'a'.repeat(length) + last;
        const expected = new ByteWriter().u8(9).text(text).finish();
        expect(toHex(encode(text))).toBe(toHex(expected));
        const rows = [text, { [text]: text }, 'end of the list'];
        expect(decode(encode(rows))).toEqual(rows);
        expect(decodeStored(encodeStored(rows))).toEqual(rows);
      }
  });

  it('rejects a stored value that is cut short, although a longer one was read before', () => {
    const stored = encodeStored({ name: 'a name' });
    decodeStored(stored);
    for (let length = 0; length < stored.length; length++)
      expect(() => decodeStored(stored.slice(0, length))).toThrow(DecodeError);
  });

  it.each([
    ['an iterator that skips elements', Object.assign([1, 2], { [Symbol.iterator]: () => [1].values() })],
    ['a false date', { [Symbol.toStringTag]: 'Date', getTime: () => 0.5 }],
  ])('refuses a result with %s', (_, value) => {
    expect(() => encodeValid({ value }, true)).toThrow(DecodeError);
  });

  it.each(['é', '€', '😀'])('encodes a text that outgrows the writer in the middle of %s', (character) => {
    for (let ascii = 299_990; ascii < 300_000; ascii++) {
      const value = ['before', 'a'.repeat(ascii) + character.repeat(20), 'after'];
      expect(decode(encode(value))).toEqual(value);
    }
  });

  it('encodes a value whose getter encodes another', () => {
    const value = {
      get a() {
        return encode('inner');
      },
    };
    expect(decode(encode(value))).toEqual({ a: encode('inner') });
  });

  it.each([1, 100, 20_000])(
    'gives users only bytes that own their buffer, for a value of %i bytes',
    (length) => {
      const { codecs, command, query } = defineMachine({
        name: 'example.com/echo',
        state: {},
        commands: { echo: (_, input: Uint8Array) => input },
        queries: { echo: (_, input: Uint8Array) => input },
      });
      const value = new Uint8Array(length).fill(7);
      const encodedCommand = codecs.commands.encode(command('echo', value));
      const encodedQuery = codecs.queries.encode(query('echo', value));
      const arrays = [
        encode(value),
        decode(encode(value)) as Uint8Array,
        decodeStored(encodeStored(value)) as Uint8Array,
        command('echo', value).input,
        encodedCommand,
        encodedQuery,
        codecs.commands.decode(Buffer.from(encodedCommand)).input,
        codecs.queries.decode(Buffer.from(encodedQuery)).input,
      ];
      expect(arrays.map(({ buffer }) => buffer.byteLength)).toEqual(arrays.map((array) => array.length));
      expect(new Set(arrays.map(({ buffer }) => buffer)).size).toBe(arrays.length);
    },
  );
});

describe('a long text', () => {
  // The lengths of these texts take two bytes.
  it.each(['a', '\0', 'é', '€😀', '\ufeff', '\ufffd', '\ud83d', '\ude00\ud83d.'])(
    'of %j has the bytes of its short parts',
    (part) => {
      const text = part.repeat(300);
      expect(toHex(encode(text).subarray(3))).toBe(toHex(encode(part).subarray(2)).repeat(300));
      expect(decode(encode(text))).toBe(text);
    },
  );

  it.each(['80', 'c080', 'e282', 'eda0bdedb880', 'f4908080'])('is invalid if it ends with %s', (end) => {
    const encoded = encode('a'.repeat(300));
    encoded.set(bytes(end), encoded.length - end.length / 2);
    for (const read of [decode, validateInput]) expect(() => read(encoded)).toThrow(DecodeError);
  });
});

describe('the encoding that keeps the order of keys', () => {
  const key = fc.constantFrom(
    '9',
    '10',
    '-1',
    '01',
    '4294967294',
    '4294967295',
    '',
    '__proto__',
    'a',
    'B',
    'é',
  );
  const objects = fc.letrec((tie) => ({
    value: fc.oneof({ maxDepth: 3 }, fc.nat(), fc.array(tie('value'), { maxLength: 2 }), tie('object')),
    object: fc.array(fc.tuple(key, tie('value')), { maxLength: 6 }).map(Object.fromEntries),
  })).object;

  // Logs, checkpoints and backups contain these bytes, so a row must never change.
  it.each<[unknown, string]>([
    [{ b: undefined, a: 1 }, '0d0201620001610401'],
    [{ 9: null, 10: null, a: null }, '0d0302313001013901016101'],
    [{ 9: null, 10: null, b: null, a: null }, '0d0401390102313001016201016101'],
  ])('encodes %o as %s', (value, hex) => {
    expect(toHex(orderedValueCodec.encode(value))).toBe(hex);
    expect(JSON.stringify(orderedValueCodec.decode(bytes(hex)))).toBe(JSON.stringify(value));
  });

  it('keeps the order that JSON keeps, and can sort it afterwards', async () => {
    const property = fc.property(objects, (value) => {
      const encoded = orderedValueCodec.encode(value);
      expect(JSON.stringify(orderedValueCodec.decode(encoded))).toBe(JSON.stringify(value));
      expect(withSortedKeys(encoded)).toEqual(encode(value));
    });
    await fc.assert(property, { numRuns: 500 });
  });

  it('never changes sorted bytes by decoding and encoding them', async () => {
    const property = fc.property(objects, (value) => {
      expect(orderedValueCodec.encode(orderedValueCodec.decode(encode(value)))).toEqual(encode(value));
    });
    await fc.assert(property, { numRuns: 500 });
  });

  it('leaves invalid bytes to their reader', () => {
    expect(toHex(withSortedKeys(bytes('0d0201620001')))).toBe('0d0201620001');
  });
});

it('a stored value of several megabytes, which is converted in chunks, comes back unchanged', () => {
  const bytes = new Uint8Array(2_500_000).map((_, i) => i % 251);
  expect(Buffer.compare(decodeStored(encodeStored(bytes)) as Uint8Array, bytes)).toBe(0);
});
