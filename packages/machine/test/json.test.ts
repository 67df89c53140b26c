import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fromTagged, parseExactJson, toTagged } from '../src/values/json.ts';
import { encodeStored } from '../src/values/value-codec.ts';

const read = (text: string): unknown => fromTagged(parseExactJson(text));

describe('tagged JSON', () => {
  it('keeps every kind of plain data', async () => {
    const key = fc.constantFrom('a', '', '1', '$', '$date', '$$date', '__proto__', 'toJSON', '\ud800');
    const values = [
      key,
      fc.double(),
      fc.bigInt(),
      fc.date(),
      fc.uint8Array(),
      fc.constantFrom(undefined, null, true, -0, Number.NaN, 2 ** 63, 1e20),
    ];
    await fc.assert(
      fc.property(fc.anything({ key, values, maxKeys: 3, depthSize: 'medium' }), (value) => {
        expect(encodeStored(read(JSON.stringify(toTagged(value))))).toBe(encodeStored(value));
      }),
      { seed: 1, numRuns: 400 },
    );
  });

  it.each(['2027-01-03 00:00:00Z', '2027-01-03T05:30+0530', '2027-01-02T19:00:00.000000-05:00'])(
    'reads the time %s',
    ($date) => expect(fromTagged({ $date })).toEqual(new Date('2027-01-03')),
  );

  it('reads a tag at the greatest depth that a store holds', () => {
    expect(() => encodeStored(read(`${'['.repeat(64)}{"$bigint":"1"}${']'.repeat(64)}`))).not.toThrow();
  });

  it.each([
    ['{"a":[{"$ref":1}]}', /"\$ref" at "a.0" is unknown.*"\$\$ref"/],
    ['{"$bigint":1}', /decimal digits/],
    ['{"$bytes":"*"}', /base64/],
    ['{"$date":"2027-01-03T00:00:00"}', /with its zone/],
    ['{"$date":"2027-02-30T00:00:00Z"}', /ISO time/],
    ['{"$number":"1"}', /"NaN"/],
    ['{"$undefined":false}', /needs true/],
    ['[1e999]', /out of range/],
    ['['.repeat(65) + ']'.repeat(65), /64 levels/],
  ])('refuses %s', (text, message) => expect(() => read(text)).toThrow(message));
});

describe('parseExactJson', () => {
  it.each([
    '[9007199254740992,-0]',
    '9223372036854775808',
    '9223372036854776000',
    '[0.9007199254740993123,9007199254740993.5,90071992547409935e-1]',
    '[1e+22,1.0E22,7.656119824314917e+16,-76561198243149170.0,76561198243149168.00]',
    '[9.9999999999999992e+22,9.999999999999999161e+22,100000000000000000000000.0,0.0000000000000000e99]',
    '{"9007199254740993":"\\"9007199254740993"}',
  ])('accepts %s', (text) => expect(parseExactJson(text)).toEqual(JSON.parse(text)));

  it.each([
    '76561198243149169.0',
    '76561198243149169e0',
    '-9.007199254740993E+15',
    '76561198.243149169e9',
    '0.076561198243149169e18',
    '765611982431491690e-1',
    '1234567890123456770.0',
  ])('refuses the rounded integer %s', (text) =>
    expect(() => parseExactJson(text)).toThrow(`the integer ${text} would be rounded`),
  );

  it('finds a rounded integer at any depth', () => {
    const text = `${'[{"a":'.repeat(20_000)}9007199254740993${'}]'.repeat(20_000)}`;
    expect(() => parseExactJson(text)).toThrow('would be rounded');
  });

  it.each(['9007199254740993', '["\\\\",{"id":-9007199254740993}]', '9'.repeat(400)])(
    'refuses a rounded integer (%#)',
    (text) => expect(() => parseExactJson(text)).toThrow(/the integer -?9\d+…? would be rounded.*string/),
  );
});
