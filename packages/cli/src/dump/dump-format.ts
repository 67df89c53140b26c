/**
 * Writes and checks the three kinds of line in a dump: the header, a row, and the end line with the counts.
 */
import { type ClusterId, type GroupId, SmaltiError } from '@smalti/core';
import { BASE_ACTIVATION, NEWEST_ACTIVATION } from '@smalti/core/internal';
import { isOptionsObject } from '@smalti/core-internal';
import { type JsonRow, type StoredRow, toJsonRow } from '@smalti/machine/internal/offline';
import { cell } from '../terminal/format.ts';

/** Format 2 adds the activation to the header. A state without one is still written in format 1. */
const DUMP_FORMAT = 2;
/** Lines are written together once they have this many characters. */
const PIECE_LENGTH = 256 * 1024;
/** An index or a time up to this value leaves the new cluster enough room to count on. */
const MAX_HEADER_NUMBER = 2 ** 48;

/** Rows travel in small batches, because awaiting each one would cost more than converting it. */
export type RowBatches = AsyncIterable<readonly StoredRow[]>;

export interface DumpHeader {
  readonly name: string;
  readonly version: number;
  readonly cluster: ClusterId;
  readonly group: GroupId;
  readonly index: number;
  /** Group time. */
  readonly time: number;
  /** The calendar offset, or null if the source does not store it. */
  readonly leadMs: number | null;
  /** The source's activation, if it has one. */
  readonly activation?: number;
}

export interface DumpSummary extends DumpHeader {
  /** The number of rows in each map. */
  readonly counts: Readonly<Record<string, number>>;
}

type Field = readonly [rule: string, accepts: (value: unknown) => boolean];
type Line = Readonly<Record<string, unknown>>;

const TEXT: Field = ['a string', (value) => typeof value === 'string'];
const HEADER_FIELDS: Record<string, Field> = {
  smalti: TEXT,
  format: integerFrom(1),
  name: ['the name of the machine', (value) => typeof value === 'string' && /^[!-~]{1,128}$/.test(value)],
  version: integerFrom(1),
  cluster: hexDigits(32),
  group: hexDigits(64),
  // Entry 1 is the genesis entry, so no checkpoint has that index.
  index: integerFrom(2),
  time: integerFrom(0),
  leadMs: ['null or a number of milliseconds', (value) => value === null || isCount(value)],
};
const FORMAT_2_HEADER_FIELDS: Record<string, Field> = {
  ...HEADER_FIELDS,
  activation: [
    `an integer from ${BASE_ACTIVATION} to ${NEWEST_ACTIVATION}; a higher one needs a newer release`,
    (value) => isCount(value) && Number(value) >= BASE_ACTIVATION && Number(value) <= NEWEST_ACTIVATION,
  ],
};
const ROW_FIELDS: Record<string, Field> = { map: TEXT, key: TEXT, value: ['a JSON value', () => true] };
const END_FIELDS: Record<string, Field> = {
  end: ['true', (value) => value === true],
  counts: [
    "an object with each map's number of rows",
    (value) => isOptionsObject(value) && Object.values(value).every(isCount),
  ],
};

/**
 * Writes a dump in pieces, and returns the number of rows in each map. `write` also receives the number of
 * rows so far.
 */
export async function writeDump(
  header: DumpHeader,
  rows: RowBatches,
  write: (bytes: Uint8Array, rows: number) => Promise<void>,
): Promise<ReadonlyMap<string, number>> {
  const counts = new Map<string, number>();
  const format = header.activation === undefined ? 1 : DUMP_FORMAT;
  let text = `${JSON.stringify({ smalti: 'dump', format, ...header })}\n`;
  let total = 0;
  for await (const batch of rows) {
    if (batch.length === 0) continue;
    const lines = batch.map((stored) => {
      const row = toJsonRow(stored);
      counts.set(row.map, (counts.get(row.map) ?? 0) + 1);
      return JSON.stringify(row);
    });
    total += lines.length;
    text += `${lines.join('\n')}\n`;
    if (text.length < PIECE_LENGTH) continue;
    await write(Buffer.from(text), total);
    text = '';
  }
  await write(Buffer.from(`${text}${formatEnd(counts)}\n`), total);
  return counts;
}

export function checkHeader(line: Line): DumpHeader {
  if (isCount(line.format) && line.format > DUMP_FORMAT) {
    const text = `the dump has format ${line.format}, but this release reads formats up to ${DUMP_FORMAT}: use the release that wrote it, or a newer one`;
    throw new SmaltiError('STORAGE_VERSION', text);
  }
  const fields = line.format === DUMP_FORMAT ? FORMAT_2_HEADER_FIELDS : HEADER_FIELDS;
  const {
    smalti: _kind,
    format: _format,
    ...header
  } = checkFields<DumpHeader & Line>('the header', line, fields);
  if ((header.leadMs ?? 0) > header.time)
    throw new TypeError('"leadMs" in the header exceeds "time": set it to null');
  return header;
}

export function checkRow(line: Line): JsonRow {
  return checkFields('the row', line, ROW_FIELDS);
}

/** For each map that was read, `found` has the number of rows, and `firstLines` the line of the first. */
export function checkEnd(
  line: Line,
  found: ReadonlyMap<string, number>,
  firstLines: ReadonlyMap<string, number>,
): void {
  const { counts } = checkFields<{ counts: Record<string, number> }>('the end line', line, END_FIELDS);
  const listed = new Map(Object.entries(counts));
  // A mistyped name also makes the count of the intended map wrong, so unlisted maps come first.
  const unlisted = [...found.keys()].filter((map) => !listed.has(map));
  for (const map of [...unlisted, ...listed.keys()]) {
    const [actual = 0, expected = 0] = [found.get(map), listed.get(map)];
    if (actual !== expected)
      throw new RangeError(
        `the end line counts ${expected} rows of the map ${map}, but the dump has ${actual}${listed.has(map) ? '' : `, from line ${firstLines.get(map)}`}. If you added or removed rows on purpose, replace this line with ${formatEnd(found)}`,
      );
  }
}

export function formatEnd(counts: ReadonlyMap<string, number>): string {
  return JSON.stringify({ end: true, counts: Object.fromEntries(counts) });
}

export function describeDump({ name, version, index, time, leadMs, counts }: DumpSummary): string {
  const rows = Object.values(counts).reduce((sum, count) => sum + count, 0);
  const date = new Date(time - (leadMs ?? 0)).toISOString();
  return `${rows} ${rows === 1 ? 'row' : 'rows'} of ${cell(name)}, version ${version}, at index ${index} (${date})`;
}

function checkFields<T>(subject: string, line: Line, fields: Record<string, Field>): T {
  for (const name of Object.keys(line))
    if (!Object.hasOwn(fields, name))
      throw new TypeError(
        `${subject} has the unknown field ${JSON.stringify(name)}; its fields are ${Object.keys(fields).join(', ')}`,
      );
  for (const name of Object.keys(fields)) {
    const [rule, accepts] = fields[name] as Field;
    const value = line[name];
    if (value !== undefined && accepts(value)) continue;
    const shown =
      typeof value === 'object' && value !== null ? 'invalid' : (JSON.stringify(value) ?? 'missing');
    throw new TypeError(`"${name}" in ${subject} is ${shown}, but must be ${rule}`);
  }
  return line as T;
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= MAX_HEADER_NUMBER;
}

function integerFrom(min: number): Field {
  return [`an integer from ${min} to ${MAX_HEADER_NUMBER}`, (value) => isCount(value) && value >= min];
}

function hexDigits(count: number): Field {
  const pattern = new RegExp(`^[0-9a-f]{${count}}$`);
  return [
    `a string of ${count} hexadecimal digits in lower case`,
    (value) => typeof value === 'string' && pattern.test(value),
  ];
}
