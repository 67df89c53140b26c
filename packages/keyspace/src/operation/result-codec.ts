import { type Codec, DecodeError } from '@smalti/core';
import { narrowInteger } from '../storage/values/integer.ts';
import { fieldBytes, Latin1Reader, Latin1Writer, varintBytes } from '../storage/values/latin1-bytes.ts';
import { type Field, float, list, natural, optional, position, text, tuple } from './fields.ts';
import type { KvJob, KvResult, KvScored } from './result.ts';

const Kind = Object.freeze({
  ok: 1,
  none: 2,
  value: 3,
  integer: 4,
  error: 5,
  values: 6,
  expiry: 7,
  page: 8,
  results: 9,
  float: 10,
  scored: 11,
  jobs: 12,
});

/** Encodes the results of commands and queries. */
export const kvResults: Codec<KvResult> = {
  encode(result) {
    switch (result.kind) {
      case 'ok':
        return Uint8Array.of(Kind.ok);
      case 'value':
        if (result.value === null) return Uint8Array.of(Kind.none);
        return new Latin1Writer(1 + result.value.length).u8(Kind.value).raw(result.value).finish();
      case 'integer':
        return new Latin1Writer(9).u8(Kind.integer).i64(BigInt(result.value)).finish();
      case 'error':
        return new Latin1Writer(1 + result.message.length).u8(Kind.error).raw(result.message).finish();
      case 'values':
        return encodeTexts(Kind.values, result.values);
      case 'expiry': {
        const writer = new Latin1Writer(10 + (result.at === null ? 0 : 8)).u8(Kind.expiry);
        writer.u8(result.at === null ? 0 : 1).i64(BigInt(result.time));
        if (result.at !== null) writer.i64(BigInt(result.at));
        return writer.finish();
      }
      case 'results':
        return encodeResults(result.results);
      case 'page':
        return encodeTexts(Kind.page, [result.next, ...result.keys]);
      case 'float':
        return encodeField(Kind.float, float, result.value);
      case 'scored':
        return encodeField(Kind.scored, scoredField, [
          result.key,
          result.members.map((each) => each && ([each.member, each.score, each.value] as const)),
        ]);
      case 'jobs':
        return encodeField(
          Kind.jobs,
          jobsField,
          result.jobs.map(({ id, token, attempt, value }) => [id, token, attempt, value]),
        );
    }
  },

  decode(bytes) {
    const reader = new Latin1Reader(bytes);
    const kind = reader.u8();
    switch (kind) {
      case Kind.ok:
        reader.end();
        return { kind: 'ok' };
      case Kind.none:
        reader.end();
        return { kind: 'value', value: null };
      case Kind.value:
        return { kind: 'value', value: reader.rest() };
      case Kind.integer: {
        const value = narrowInteger(reader.i64());
        reader.end();
        return { kind: 'integer', value };
      }
      case Kind.error:
        return { kind: 'error', message: reader.rest() };
      case Kind.values:
        return { kind: 'values', values: decodeTexts(reader) };
      case Kind.expiry:
        return decodeExpiry(reader);
      case Kind.results:
        return { kind: 'results', results: decodeResults(reader) };
      case Kind.page:
        return decodePage(reader);
      case Kind.float:
        return { kind: 'float', value: decodeField(reader, float) };
      case Kind.scored: {
        const [key, members] = decodeField(reader, scoredField);
        return { kind: 'scored', key, members: members.map((each) => each && toScored(...each)) };
      }
      case Kind.jobs:
        return { kind: 'jobs', jobs: decodeField(reader, jobsField).map((each) => toJob(...each)) };
      default:
        throw new DecodeError(`unknown result kind ${kind}`, 0);
    }
  },
};

const scoredField = tuple(optional(text), list(optional(tuple(text, float, optional(text)))));
const jobsField = list(tuple(text, position, natural, text));

function toScored(member: string, score: number, value: string | null): KvScored {
  return { member, score, value };
}

function toJob(id: string, token: number, attempt: number, value: string): KvJob {
  return { id, token, attempt, value };
}

function encodeField<T>(kind: number, field: Field<T>, value: T): Uint8Array {
  const writer = new Latin1Writer(1 + field.bytes(value)).u8(kind);
  field.write(writer, value);
  return writer.finish();
}

function decodeField<T>(reader: Latin1Reader, field: Field<T>): T {
  const value = field.read(reader);
  reader.end();
  return value;
}

/** Encodes length-prefixed results, without a count: they extend to the end. */
function encodeResults(results: readonly KvResult[]): Uint8Array {
  // Most commands of a pipeline return `ok`, whose two bytes are written without an allocation.
  const parts = results.map((each) => (each.kind === 'ok' ? null : kvResults.encode(each)));
  let length = 1;
  for (const each of parts) length += each === null ? 2 : varintBytes(each.length) + each.length;
  const writer = new Latin1Writer(length).u8(Kind.results);
  for (const each of parts) {
    if (each === null) writer.u8(1).u8(Kind.ok);
    else writer.part(each);
  }
  return writer.finish();
}

function decodeResults(reader: Latin1Reader): KvResult[] {
  const results: KvResult[] = [];
  while (reader.remaining > 0) {
    const bytes = reader.part();
    if (bytes[0] === Kind.results) throw new DecodeError('nested transaction results', 0);
    results.push(kvResults.decode(bytes));
  }
  return results;
}

/** Encodes nullable strings. Each starts with a byte that says whether it is present. */
function encodeTexts(kind: number, texts: readonly (string | null)[]): Uint8Array {
  let length = 1 + varintBytes(texts.length);
  for (const text of texts) length += text === null ? 1 : 1 + fieldBytes(text);
  const writer = new Latin1Writer(length).u8(kind).varint(texts.length);
  for (const text of texts) {
    if (text === null) writer.u8(0);
    else writer.u8(1).field(text);
  }
  return writer.finish();
}

function decodeTexts(reader: Latin1Reader): (string | null)[] {
  const texts: (string | null)[] = [];
  // Do not preallocate: the encoded count is untrusted.
  for (let left = reader.varint(); left > 0; left--) {
    texts.push(readPresenceFlag(reader) ? reader.field() : null);
  }
  reader.end();
  return texts;
}

function decodeExpiry(reader: Latin1Reader): KvResult {
  const expires = readPresenceFlag(reader);
  const time = narrowInteger(reader.i64());
  if (typeof time !== 'number') throw new DecodeError('group time exceeds 2^53', 2);
  const at = expires ? narrowInteger(reader.i64()) : null;
  reader.end();
  return { kind: 'expiry', at, time };
}

function decodePage(reader: Latin1Reader): KvResult {
  const [next, ...texts] = decodeTexts(reader);
  const keys = texts.filter((text) => text !== null);
  if (next === undefined || keys.length < texts.length) throw new DecodeError('a page lacks a key', 1);
  return { kind: 'page', keys, next };
}

function readPresenceFlag(reader: Latin1Reader): boolean {
  const there = reader.u8();
  if (there > 1) throw new DecodeError(`invalid presence flag ${there}`, 1);
  return there === 1;
}
