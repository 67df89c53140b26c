import * as fc from 'fast-check';

/* Generators of Lua source code for the arguments of library functions. */

export type Code = fc.Arbitrary<string>;

/** Fills a template with generated code. Backslashes are left for Lua. */
export function lua(template: TemplateStringsArray, ...parts: Code[]): Code {
  return fc.tuple(...parts).map((values) => String.raw(template, ...values));
}

/** Picks one of the choices. A string is literal code. */
export function either(...choices: (Code | string)[]): Code {
  return fc.oneof(...choices.map((choice) => (typeof choice === 'string' ? fc.constant(choice) : choice)));
}

/** Joins up to `maxLength` generated pieces. */
export function several(piece: Code, maxLength: number, separator = ', ', minLength = 0): Code {
  return fc.array(piece, { minLength, maxLength }).map((pieces) => pieces.join(separator));
}

/** Picks one of the words of a text. */
export const oneWord = (words: string): Code => fc.constantFrom(...words.trim().split(/\s+/));

/** Turns latin1 text into a string literal. */
export function quoted(content: Code): Code {
  const escaped = (char: string): string => `\\${String(char.charCodeAt(0)).padStart(3, '0')}`;
  return content.map((bytes) => `'${bytes.replace(/[^ -~]|['\\]/g, escaped)}'`);
}

const between = (min: number, max: number): fc.Arbitrary<number> => fc.integer({ min, max });
const signs = fc.constantFrom(1, 1, -1);
const boundaries = fc.constantFrom(7, 8, 15, 16, 24, 31, 31, 32, 32, 33, 40, 52, 53, 62, 63, 63, 64, 65);
const distances = fc.constantFrom(0, 0, 1, -1, 2, 3, -3, 0.5, -0.5, 65, 2048, -2048);

const numbers = fc.oneof(
  { weight: 4, arbitrary: between(-4, 12) },
  { weight: 2, arbitrary: between(-400, 400).map((hundredths) => hundredths / 100) },
  {
    weight: 6,
    arbitrary: fc.tuple(signs, boundaries, distances).map(([s, bits, by]) => s * (2 ** bits + by)),
  },
  {
    weight: 2,
    arbitrary: fc.tuple(fc.maxSafeInteger(), between(0, 40)).map(([n, by]) => Math.trunc(n / 2 ** by)),
  },
  { weight: 1, arbitrary: between(0, 1e9).map((ms) => 1_700_000_000_000 + ms) },
  { weight: 1, arbitrary: fc.double() },
  { weight: 2, arbitrary: fc.constantFrom(NaN, Infinity, -Infinity, -0, 1e14, 1e15, 1e17, 1e100, 5e-324) },
);

function literal(value: number): string {
  if (Number.isNaN(value)) return '(0/0)';
  if (!Number.isFinite(value)) return value > 0 ? '(1/0)' : '(-1/0)';
  if (Object.is(value, -0)) return "tonumber('-0')";
  return value < 0 ? `(${value})` : String(value);
}

/** Returns the C `int` that redis-server reads from a number. */
const asInt = (value: number): number => (Math.abs(value) < 2 ** 63 ? value | 0 : 0);

export const number: Code = numbers.map(literal);
export const intIn = (min: number, max: number): Code => between(min, max).map(String);
/**
 * A number of any size whose lower 32 bits are small. Other counts would make redis-server allocate
 * gigabytes, loop for minutes or overflow a buffer.
 */
export const count: Code = numbers.filter((value) => Math.abs(asInt(value)) < 300).map(literal);

export const bytes = (maxLength: number, minLength = 0): Code =>
  several(
    fc
      .oneof(between(0, 255), fc.constantFrom(0, 0, 1, 3, 127, 128, 255, 255))
      .map((byte) => String.fromCharCode(byte)),
    maxLength,
    '',
    minLength,
  );

const letters = several(fc.constantFrom(...'aabbcXY 019-.,%()"\\/\0\r\n\t\x7f\xe9\xff'), 10, '');
export const text: Code = either(
  quoted(letters),
  quoted(letters),
  quoted(bytes(8)),
  lua`string.rep('ab', ${oneWord('15 16 49 50 128')})`,
);

/** Text that is a number, or nearly one. */
export const numeral: Code = quoted(
  lua`${either('', '', ' ', '-', '+', '\t-')}${either(
    numbers.map((value) => String(Math.abs(value) || 0)),
    lua`${either('', '0x', '0X')}${several(oneWord('0 1 7 9 a F f f'), 18, '')}`,
    several(oneWord('0 1 1'), 66, ''),
    several(oneWord('0 1 2 3 5 9'), 25, ''),
    oneWord('inf 1e 1e400 1e-400 .5 5. . 0x.8p1 0x1p64 zz 1_0 ffffffffffffffff 18446744073709551616'),
  )}${either('', '', '', ' ', '\n', 'x', '\0')}`,
);

export const boolean: Code = either('true', 'false');
export const scalar: Code = either(number, number, text, boolean);
export const list = (item: Code): Code => lua`{${several(item, 6)}}`;

/** Keys whose order in a table does not depend on addresses. */
export const key: Code = either(
  text,
  intIn(1, 14),
  number.filter((code) => code !== '(0/0)'),
);

/** Nested tables with the given keys, and their leaves. */
export function nested(keys: Code, depth = 2): Code {
  const leaf = either(scalar, scalar, scalar, oneWord('nil cjson.null type'));
  if (depth === 0) return leaf;
  const inner = nested(keys, depth - 1);
  return either(leaf, list(inner), lua`{${several(lua`[${keys}] = ${inner}`, 4)}}`);
}

export const value: Code = nested(key);

const wrongArguments = either('nil', 'true', '{}', "'x'", "'2'", "' 0x3 '", "''", '2', '1.5', 'type');

/** Generates a list of arguments. Now and then an argument has the wrong type, or the list ends early. */
export function args(...parameters: Code[]): Code {
  const sloppy = parameters.map((arbitrary) =>
    fc.oneof({ weight: 15, arbitrary }, { weight: 1, arbitrary: wrongArguments }),
  );
  const length = between(0, 5 * parameters.length);
  return fc.tuple(fc.tuple(...sloppy), length).map(([all, kept]) => all.slice(0, kept).join(', '));
}
