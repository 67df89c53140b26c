import {
  decodeClientFrame,
  decodeNodeFrame,
  decodePlain,
  encodeClientFrame,
  encodeNodeFrame,
  encodePlain,
  type OutgoingFrame,
  type OutgoingRequest,
  type Request,
} from '@smalti/client/internal';
import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '@smalti/keyspace';
import { kvCommands, kvQueries, kvResults } from '@smalti/keyspace/internal';
import { describe, expect, it } from 'vitest';
import { type RecordedCall, type RecordedCalls, runCall, withDocuments } from '../src/record-calls.ts';
import { fromHex, toHex, withBytes } from '../src/record-messages.ts';
import { hasClient, LAST_RELEASE, RELEASES, type Release, recordedJson } from '../src/released.ts';
import { findRemoved, reduceDocument } from '../src/surface/observation.ts';
import { deliberateChanges } from './deliberate-changes.ts';

const keyspace = { kvCommands, kvQueries, KvMachine };

/**
 * Reduces a result to what a client relies on in any machine version: its kind, and the names and types of
 * its fields.
 */
function reduceToShape(result: KvResult) {
  return { kind: result.kind, fields: reduceDocument(withDocuments(result)) };
}

function readCalls(release: Release) {
  const kept: RecordedCalls = JSON.parse(recordedJson(release, 'calls'));
  const operations = [...new Set(kept.calls.map(({ op }) => op))].map(
    (op) => [op, kept.calls.filter((call) => call.op === op)] as const,
  );
  return { kept, operations };
}

describe.each(RELEASES.filter(hasClient))('in the machine version of $version', (release) => {
  const { kept, operations } = readCalls(release);

  it.each(operations)('%s has the same log entries and results', (op, calls) => {
    for (const call of calls) {
      const codec = call.isQuery ? kvQueries : kvCommands;
      expect(codec.decode(fromHex(call.logged))).toMatchObject(decodePlain(fromHex(call.sent)) as object);
      const then = kvResults.decode(fromHex(call.result));
      const now = runCall(keyspace, kept.setup, call, kept.machineVersion);
      // A released machine version is frozen. Only a JSON document may gain fields.
      if (JSON.stringify(reduceDocument(withDocuments(then))).includes('"document"'))
        expect(findRemoved(reduceToShape(then), reduceToShape(now), op)).toEqual([]);
      else expect(toHex(kvResults.encode(now)), `the result of ${call.logged}`).toBe(call.result);
    }
  });
});

describe(`the client protocol of ${LAST_RELEASE.version}`, () => {
  const { kept, operations } = readCalls(LAST_RELEASE);
  const deliberate = deliberateChanges('results');

  it.each(operations)('%s has the same names on the wire', (_, calls) => {
    for (const { isQuery, sent, logged } of calls) {
      const call = decodePlain(fromHex(sent)) as KvCommand & KvQuery;
      const codec = isQuery ? kvQueries : kvCommands;
      // Today's node reads the release's client, and today's client sends what the release's node reads.
      expect(toHex(codec.encode(call))).toBe(logged);
      expect(toHex(encodePlain(call))).toBe(sent);
    }
  });

  it.each(operations)('%s has results of the same shape in the newest machine version', (op, calls) => {
    const differences = (call: RecordedCall): string[] => {
      const then = kvResults.decode(fromHex(call.result));
      const newest = runCall(keyspace, kept.setup, call, new KvMachine().version);
      return findRemoved(reduceToShape(then), reduceToShape(newest), op);
    };
    expect(calls.flatMap(differences).filter((line) => !deliberate.includes(line))).toEqual([]);
  });

  it('has the same requests', () => {
    for (const { message, bytes } of kept.requests) {
      const request = withBytes(message) as OutgoingRequest;
      const received: Request[] = [];
      decodeClientFrame(fromHex(bytes), (each) => received.push(each) > 0);
      expect(received).toMatchObject([request]);
      expect(toHex(encodeClientFrame([request]))).toBe(bytes);
    }
  });

  it('has the same replies', () => {
    for (const { message, bytes } of kept.nodeFrames) {
      const frame = withBytes(message) as OutgoingFrame;
      expect(decodeNodeFrame(fromHex(bytes))).toMatchObject(frame);
      expect(toHex(encodeNodeFrame(frame))).toBe(bytes);
    }
  });
});
