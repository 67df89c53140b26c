import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  allocateWithHeadroom,
  ByteReader,
  ByteWriter,
  DecodeError,
  fromHex,
  jsonCodec,
  ownBytes,
  reusedWriter,
  textCodec,
  toHex,
} from '../src/index.ts';
import { decodeTrusted, prependHeader } from '../src/internal.ts';

const safeInteger = fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER });

describe('bytes', () => {
  it('round-trip', async () => {
    await fc.assert(
      fc.property(
        safeInteger,
        safeInteger,
        fc.uint8Array(),
        fc.string({ unit: 'grapheme' }),
        (fixed, small, bytes, text) => {
          const writer = new ByteWriter(1).u64(fixed).varint(small).bytes(bytes).text(text).u32(7).u8(9);
          const reader = new ByteReader(writer.finish());
          expect(reader.u64()).toBe(fixed);
          expect(reader.varint()).toBe(small);
          expect([...reader.bytes()]).toEqual([...bytes]);
          expect(reader.text()).toBe(text);
          expect([reader.u32(), reader.u8()]).toEqual([7, 9]);
          reader.end();
        },
      ),
    );
  });

  it('returned by cut are unaffected by later writes', async () => {
    const pieces = fc.array(fc.tuple(fc.uint8Array({ maxLength: 40 }), safeInteger), {
      minLength: 1,
      maxLength: 30,
    });
    await fc.assert(
      fc.property(pieces, fc.nat({ max: 64 }), (all, capacity) => {
        const writer = new ByteWriter(capacity);
        const cut = all.map(([bytes, number]) => {
          const written = writer.u8(1).reset().bytes(bytes).u64(number);
          expect(written.length).toBe(bytes.length + 9);
          return written.cut();
        });
        const alone = all.map(([bytes, number]) => new ByteWriter().bytes(bytes).u64(number).finish());
        expect(cut.map(toHex)).toEqual(alone.map(toHex));
      }),
    );
  });

  it.each([127, 128])('prefix a text of %i characters with its length', (length) => {
    for (const text of ['a'.repeat(length), `${'a'.repeat(length - 2)}é`]) {
      const written = new ByteWriter(1).text(text).finish();
      expect([...written]).toEqual([...new ByteWriter().bytes(textCodec.encode(text)).finish()]);
    }
  });

  it('are rejected if truncated, for every type', async () => {
    await fc.assert(
      fc.property(safeInteger, fc.uint8Array({ minLength: 1 }), fc.nat(), (number, bytes, cut) => {
        const whole = new ByteWriter().varint(number).bytes(bytes).u64(number).finish();
        const reader = new ByteReader(whole.subarray(0, cut % whole.length));
        expect(() => {
          reader.varint();
          reader.bytes();
          reader.u64();
        }).toThrow(DecodeError);
      }),
    );
  });

  it('are rejected if they encode a number of 2^53 or more', () => {
    expect(() => new ByteWriter().u64(2 ** 53)).toThrow(RangeError);
    expect(() => new ByteWriter().varint(-1)).toThrow(RangeError);
    expect(() => new ByteWriter().varint(0.5)).toThrow(RangeError);
    const tooLarge = new Uint8Array(8).fill(0xff);
    expect(() => new ByteReader(tooLarge).u64()).toThrow('2^53');
    expect(() => new ByteReader(new Uint8Array(9).fill(0xff)).varint()).toThrow('2^53');
    const large = new ByteWriter().varint(Number.MAX_SAFE_INTEGER).u64(Number.MAX_SAFE_INTEGER).finish();
    const reader = new ByteReader(large);
    expect([reader.varint(), reader.u64()]).toEqual([Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER]);
  });

  it('encode any value that an untyped caller passes as text', () => {
    for (const [given, text] of [
      [404, '404'],
      [undefined, ''],
    ]) {
      const bytes = new ByteWriter()
        .u8(1)
        .text(given as string)
        .text('x')
        .finish();
      expect(bytes).toEqual(new ByteWriter().u8(1).text(String(text)).text('x').finish());
    }
  });

  it('have exactly one encoding per number', () => {
    for (const bytes of [Uint8Array.of(0x80, 0), Uint8Array.of(0xff, 0), Uint8Array.of(0xff, 0x80, 0)])
      expect(() => new ByteReader(bytes).varint()).toThrow('overlong encoding');
  });

  it('hold numbers of one, two and three bytes', () => {
    const numbers = [0x7f, 0x80, 0x81, 0xff, 0x100, 0x3fff, 0x4000, 0x4001, 0];
    const reader = new ByteReader(
      numbers.reduce((writer, each) => writer.varint(each), new ByteWriter()).finish(),
    );
    expect(numbers.map(() => [reader.varint(), reader.offset])).toEqual(
      [1, 3, 5, 7, 9, 11, 14, 17, 18].map((offset, i) => [numbers[i], offset]),
    );
  });

  it.each([[[0x80]], [[0xff, 0x80]]])('are rejected if they end within the number %j', (bytes) => {
    // The byte after the view would complete the number.
    const view = Uint8Array.from([...bytes, 1]).subarray(0, -1);
    expect(() => new ByteReader(view).varint()).toThrow(DecodeError);
  });

  it('are rejected beyond the limit passed to the reader', () => {
    const bytes = new ByteWriter().bytes(new Uint8Array(11)).finish();
    expect(() => new ByteReader(bytes).bytes(10)).toThrow('at most 10');
    expect(() => new ByteReader(new Uint8Array([2, 0xc3, 0x28])).text()).toThrow('UTF-8');
    expect(() => new ByteReader(new Uint8Array([1])).end()).toThrow('1 trailing bytes');
  });
});

describe('codecs', () => {
  it('round-trip hex', async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), (bytes) => {
        expect(fromHex(toHex(bytes))).toEqual(bytes);
      }),
    );
    expect(toHex(Uint8Array.of(0, 9, 10, 15, 16, 0x9a, 0xff))).toBe('00090a0f109aff');
    expect(toHex(new Uint8Array(32).fill(0xe1))).toBe('e1'.repeat(32));
    // These include the ASCII neighbours of the hex digits, and characters above 0xff whose low bits equal
    // those of a digit.
    for (const text of ['a', 'AB', 'zz', '0x', '/0', '0:', '0@', '`0', '0g', '0\u0130', '\u06610'])
      expect(() => fromHex(text)).toThrow(RangeError);
  });

  it('round-trip text and JSON', async () => {
    await fc.assert(
      fc.property(fc.json({ depthSize: 'medium' }), (json) => {
        const value: unknown = JSON.parse(json);
        const codec = jsonCodec<unknown>();
        expect(codec.decode(codec.encode(value))).toEqual(JSON.parse(JSON.stringify(value)));
        expect(textCodec.decode(textCodec.encode(json))).toBe(json);
      }),
    );
    expect(() => textCodec.decode(new Uint8Array([0xff]))).toThrow();
    const nothing = jsonCodec<void>();
    expect(nothing.decode(nothing.encode())).toBeUndefined();
  });

  it('of JSON reject empty input, unless the codec is known to have written it', () => {
    const json = jsonCodec<unknown>();
    const stored = json.encode(undefined).slice();
    expect(stored).toHaveLength(0);
    expect(() => json.decode(stored)).toThrow(SyntaxError);
    expect(decodeTrusted(json, stored)).toBeUndefined();
    expect(decodeTrusted(textCodec, stored)).toBe('');
    expect(() => decodeTrusted(json, textCodec.encode('{'))).toThrow(SyntaxError);
    const neverEmpty = { ...json, encode: (value: unknown) => json.encode([value]) };
    expect(() => decodeTrusted(neverEmpty, stored)).toThrow(SyntaxError);
  });
});

describe('a reused writer', () => {
  /**
   * Creates a reused writer whose `finish` returns copies, and records every underlying writer that is
   * created.
   */
  function counting() {
    const made: { bytes: number[] }[] = [];
    const encoded = reusedWriter(() => {
      const writer = {
        bytes: [] as number[],
        finish: () => Uint8Array.from(writer.bytes),
        reset: () => writer.bytes.splice(0),
      };
      made.push(writer);
      return writer;
    });
    return { made, encoded };
  }

  it('gives each message its own bytes', () => {
    const { made, encoded } = counting();
    const first = encoded(({ bytes }) => bytes.push(1, 2));
    const second = encoded(({ bytes }) => bytes.push(3));
    expect([[...first], [...second], made.length]).toEqual([[1, 2], [3], 1]);
  });

  it('is not reused after an error or while it is in use', () => {
    const { made, encoded } = counting();
    const failing = (): Uint8Array =>
      encoded(({ bytes }) => {
        bytes.push(9);
        throw new RangeError('not to be encoded');
      });
    expect(failing).toThrow('not to be encoded');
    const outer = encoded(({ bytes }) => {
      bytes.push(1);
      bytes.push(...encoded((inner) => inner.bytes.push(2)));
    });
    expect([[...outer], made.length]).toEqual([[1, 2], 3]);
  });

  it('is not kept once it has grown large', () => {
    const { made, encoded } = counting();
    encoded((writer) => {
      writer.bytes = new Array(2 * 1024 * 1024 + 1).fill(0);
    });
    encoded(({ bytes }) => bytes.push(1));
    expect(made.length).toBe(2);
  });
});

describe('bytes copied for long retention', () => {
  const memory = Uint8Array.from({ length: 1_000 }, (_, i) => i);

  it('retain little other memory', () => {
    expect(ownBytes(memory.subarray(500))).toEqual(memory.subarray(500));
    expect(ownBytes(memory.subarray(500)).buffer).toBe(memory.buffer);
    const few = ownBytes(memory.subarray(10, 20));
    expect([few, few.buffer.byteLength]).toEqual([memory.subarray(10, 20), 10]);
    expect(ownBytes(Buffer.from(memory.buffer, 10, 10)).buffer.byteLength).toBe(10);
  });
});

describe('a message with headroom', () => {
  it('is not copied when a header is prepended, if the headroom is large enough and unused', () => {
    const message = allocateWithHeadroom(3);
    message.set([7, 8, 9]);
    const first = prependHeader(Uint8Array.of(1), message);
    const second = prependHeader(Uint8Array.of(2, 3), first);
    expect([...second]).toEqual([2, 3, 1, 7, 8, 9]);
    expect(second.buffer).toBe(message.buffer);
    const other = prependHeader(Uint8Array.of(4), message);
    expect([...other]).toEqual([4, 7, 8, 9]);
    const long = prependHeader(new Uint8Array(1_000), second);
    expect(long.length).toBe(1_006);
    expect([...first, ...second]).toEqual([1, 7, 8, 9, 2, 3, 1, 7, 8, 9]);
  });
});
