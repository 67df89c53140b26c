import { isUtf8 } from 'node:buffer';
import { SmaltiError } from '@smalti/core';
import { isOptionsObject } from '@smalti/core-internal';
import { parseExactJson } from '@smalti/machine/internal';
import {
  checkCatalogRow,
  checkHiddenRow,
  checkSecretRow,
  HIDDEN_PREFIX,
  isDerivedKey,
  isRebuiltKey,
  reconcileDerived,
  type StoredRow,
  toJsonRow,
  toStoredRow,
} from '@smalti/machine/internal/offline';
import type { BackupFile } from '../backup-file/backup-file.ts';
import { printable } from '../terminal/format.ts';
import type { ProgressCallback } from '../terminal/progress.ts';
import {
  checkEnd,
  checkHeader,
  checkRow,
  type DumpHeader,
  type DumpSummary,
  formatEnd,
} from './dump-format.ts';
import { asBuffer, RowSorter, type SequencedRow } from './row-sorter.ts';

const LF = 10;
const MAX_LINE_BYTES = 256 * 1024 * 1024;
/** A message may quote the file, so it is cut at this many characters. */
const MAX_MESSAGE_LENGTH = 10_000;
/** A row from the file has its line number as its sequence number, and a derived row has this one. */
const DERIVED_SEQUENCE = 0;

/** These patterns recognize the first bytes of a file that must be converted. */
const ENCODED_FILES: readonly (readonly [hex: RegExp, cause: string])[] = [
  [/^1f8b/, 'it is compressed with gzip; pipe it in, as in gunzip -c FILE | smalti restore -'],
  [/^(504b0304|28b52ffd|fd377a58|425a68)/, 'it is compressed; unpack it first'],
  [
    /^(fffe|feff|7b00|007b)/,
    'it is in UTF-16 or UTF-32; save it as UTF-8. In PowerShell, give smalti dump a file name instead of using >',
  ],
];

/**
 * Reads, checks and sorts a *dump*, which is the file of JSON lines that `smalti dump` writes. Call
 * `readHeader`, `readRows` and `sortedRows` in this order. Their errors name the line.
 *
 * The rows of a service's task index are *derived*: the reader computes them from the tasks, and keeps an
 * index row from the file only if it matches the computed one. Of the declared indexes, it keeps only the
 * catalog: release 0.7.0 also dumps their entries and their stamp, which an edit of the rows makes wrong.
 */
export class DumpReader {
  readonly #file: BackupFile;
  readonly #progress: ProgressCallback;
  readonly #sorter = new RowSorter();
  readonly #blocks: AsyncGenerator<Buffer, undefined>;
  /**
   * The current block of whole lines, and the offset of its next line, which is past the end after the last.
   */
  #block: Buffer = Buffer.alloc(0);
  #lineStart = 1;
  #isBlockUtf8 = true;
  /** The number of the line that was read last. */
  #lineNumber = 0;
  #hasHeader = false;
  #isActivated = false;

  constructor(file: BackupFile, progress: ProgressCallback) {
    this.#file = file;
    this.#progress = progress;
    this.#blocks = this.#readBlocks();
  }

  /** @throws SmaltiError `STORAGE_FOREIGN` if the file is no dump; `STORAGE_VERSION`; `STORAGE_CORRUPT`. */
  async readHeader(): Promise<DumpHeader> {
    const start = asBuffer(await this.#file.read(0, 4)).toString('hex');
    for (const [pattern, cause] of ENCODED_FILES) if (pattern.test(start)) throw this.#error(cause, 1);
    const line = await this.#nextLine();
    if (line === null) throw this.#error('it is empty');
    if (line.smalti !== 'dump')
      throw this.#error('a dump must begin with its header, the line with "smalti":"dump"');
    this.#hasHeader = true;
    const header = this.#check(() => checkHeader(line));
    this.#isActivated = header.activation !== undefined;
    return header;
  }

  /**
   * Returns the number of rows in each map.
   * @throws SmaltiError `STORAGE_CORRUPT`.
   */
  async readRows(): Promise<ReadonlyMap<string, number>> {
    const counts = new Map<string, number>();
    const firstLines = new Map<string, number>();
    for (;;) {
      const line = this.#nextLineInBlock() ?? (await this.#nextLine());
      if (line === null)
        throw this.#error(
          `the dump is truncated, because it has no end line: use a complete copy. If you removed that line on purpose, append ${formatEnd(counts)}`,
        );
      if ('smalti' in line) throw this.#error('this is a second header: a file can hold only one dump');
      if (!('map' in line) && ('end' in line || 'counts' in line)) {
        const endLine = this.#lineNumber;
        if ((await this.#nextLine()) !== null)
          throw this.#error(
            `the dump has already ended in line ${endLine}: the line with the counts must be the last`,
          );
        this.#check(() => checkEnd(line, counts, firstLines), endLine);
        return counts;
      }
      const map = this.#check(() => this.#addRow(line));
      if (!counts.has(map)) firstLines.set(map, this.#lineNumber);
      counts.set(map, (counts.get(map) ?? 0) + 1);
    }
  }

  /**
   * Yields batches of rows in the order of the store.
   * @throws SmaltiError `STORAGE_CORRUPT` for a duplicate key.
   */
  async *sortedRows(activity = 'storing rows'): AsyncGenerator<readonly StoredRow[]> {
    let done = 0;
    /** The rows of the last key, which may have more in the next batch. */
    let derived: SequencedRow | undefined;
    let given: SequencedRow | undefined;
    for await (const sorted of this.#sorter.sorted()) {
      const batch: StoredRow[] = [];
      for (const row of sorted) {
        if (row.key !== (given ?? derived)?.key) {
          addMerged(batch, derived, given);
          derived = given = undefined;
        }
        if (given !== undefined) throw this.#duplicateError(given, row);
        if (row.sequence === DERIVED_SEQUENCE) derived = row;
        else given = row;
      }
      done += sorted.length;
      if (done === this.#sorter.size) addMerged(batch, derived, given);
      this.#progress(done, this.#sorter.size, activity, 'entries');
      yield batch;
    }
  }

  close(): Promise<void> {
    return this.#sorter.close();
  }

  /** Returns the row's map. */
  #addRow(line: Record<string, unknown>): string {
    const row = checkRow(line);
    const [key, value] = toStoredRow(row, this.#isActivated);
    if (isRebuiltKey(key)) return row.map;
    checkCatalogRow(key, value);
    checkSecretRow(key, value);
    this.#sorter.add(key, this.#lineNumber, value);
    if (key.startsWith(HIDDEN_PREFIX))
      for (const derived of checkHiddenRow(key, value))
        this.#sorter.add(derived[0], DERIVED_SEQUENCE, derived[1]);
    return row.map;
  }

  /** Parses the next line that is not blank. Returns null at the end of the file. */
  async #nextLine(): Promise<Record<string, unknown> | null> {
    for (;;) {
      const line = this.#nextLineInBlock();
      if (line !== null) return line;
      const { value: block } = await this.#blocks.next();
      if (block === undefined) return null;
      this.#block = block;
      this.#lineStart = 0;
      this.#isBlockUtf8 = isUtf8(block);
    }
  }

  /** Like `#nextLine`, but returns null at the end of the current block. */
  #nextLineInBlock(): Record<string, unknown> | null {
    const block = this.#block;
    while (this.#lineStart <= block.length) {
      const start = this.#lineStart;
      const found = block.indexOf(LF, start);
      const end = found < 0 ? block.length : found;
      this.#lineStart = end + 1;
      this.#lineNumber += 1;
      if (!this.#isBlockUtf8 && !isUtf8(block.subarray(start, end)))
        throw this.#error(
          this.#hasHeader
            ? 'the line is not valid UTF-8: save the dump in that encoding'
            : 'it has binary data of another format, or a damaged beginning',
        );
      // Trimming also removes a byte order mark.
      const text = block.toString('utf8', start, end).trim();
      if (text !== '') return this.#check(() => parseLine(text));
    }
    return null;
  }

  /** Yields blocks of whole lines, each without its last line feed. */
  async *#readBlocks(): AsyncGenerator<Buffer, undefined> {
    const parts: Buffer[] = [];
    let done = 0;
    for await (const piece of this.#file.pieces()) {
      const bytes = asBuffer(piece);
      const end = bytes.lastIndexOf(LF);
      if (end >= 0) yield Buffer.concat([...parts.splice(0), bytes.subarray(0, end)]);
      parts.push(bytes.subarray(end + 1));
      if (parts.reduce((sum, { length }) => sum + length, 0) > MAX_LINE_BYTES)
        throw this.#error(
          `the line has more than ${MAX_LINE_BYTES} bytes: put each row on a line of its own`,
          this.#lineNumber + 1,
        );
      await this.#sorter.spillIfFull();
      done += piece.length;
      this.#progress(done, this.#file.length, 'reading the dump');
    }
    yield Buffer.concat(parts);
  }

  #check<T>(work: () => T, line = this.#lineNumber): T {
    try {
      return work();
    } catch (error) {
      const isNewer = error instanceof SmaltiError && error.code === 'STORAGE_VERSION';
      throw this.#error((error as Error).message, line, isNewer ? error.code : undefined);
    }
  }

  #duplicateError(first: SequencedRow, second: SequencedRow): SmaltiError {
    const { map, key } = toJsonRow([first.key, first.value]);
    const text = `line ${first.sequence} already has the key ${JSON.stringify(key)} of the map ${map}: remove one of the two rows`;
    return this.#error(text, second.sequence);
  }

  #error(text: string, line = this.#lineNumber, code: SmaltiError['code'] = 'STORAGE_CORRUPT'): SmaltiError {
    const file = this.#file.name;
    const [cause, options] = [printable(text.slice(0, MAX_MESSAGE_LENGTH)), { details: { file, line } }];
    return this.#hasHeader
      ? new SmaltiError(code, `${file}:${line}: ${cause}`, options)
      : new SmaltiError(
          'STORAGE_FOREIGN',
          `${file} is not a Smalti backup or dump (line ${line}): ${cause}`,
          options,
        );
  }
}

/**
 * Makes the checks of a restore that need no state machine.
 * @throws SmaltiError as {@link DumpReader} does.
 */
export async function verifyDump(file: BackupFile, progress: ProgressCallback): Promise<DumpSummary> {
  const reader = new DumpReader(file, progress);
  try {
    const header = await reader.readHeader();
    const counts = Object.fromEntries(await reader.readRows());
    // Only the sorted rows show a duplicate key.
    for await (const _ of reader.sortedRows('comparing keys'));
    return { ...header, counts };
  } finally {
    await reader.close();
  }
}

/** Adds the row to store for one key, if there is one, given the derived row and the row from the file. */
function addMerged(
  batch: StoredRow[],
  derived: SequencedRow | undefined,
  given: SequencedRow | undefined,
): void {
  if (derived !== undefined)
    batch.push([derived.key, reconcileDerived(derived.value, (given ?? derived).value)]);
  else if (given !== undefined && !isDerivedKey(given.key)) batch.push([given.key, given.value]);
}

function parseLine(text: string): Record<string, unknown> {
  const rule = 'a dump has one JSON object on each line';
  if (text.startsWith('[')) throw new TypeError(`${rule}, but this is an array: convert it with jq -c '.[]'`);
  if (text === '{') throw new TypeError(`${rule}, but this one is pretty-printed: convert it with jq -c .`);
  let json: unknown;
  try {
    json = parseExactJson(text);
  } catch (error) {
    // V8 counts the lines of its input, which is always one line here.
    const message = (error as Error).message.replace(/ \(line \d+ column \d+\)/, '');
    if (!(error instanceof SyntaxError)) throw new RangeError(`${message}, or as {"$bigint":"…"}`);
    if (text.includes('\r'))
      throw new TypeError('the lines end with CR alone: save the dump with LF or CRLF');
    const isCut = text.startsWith('{') && !/\},?$/.test(text);
    throw new TypeError(
      `invalid JSON (${message}): ${rule}${isCut ? ', and this line may be truncated' : ''}`,
    );
  }
  if (!isOptionsObject(json)) throw new TypeError(`${rule}, but this line has another value: remove it`);
  return json;
}
