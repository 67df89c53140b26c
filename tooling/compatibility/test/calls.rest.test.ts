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
import * as keyspace from '@smalti/keyspace';
import { describe, expect, it } from 'vitest';
import { type RecordedCall, type RecordedCalls, runCall, withDocuments } from '../src/record-calls.ts';
import { fromHex, toHex, withBytes } from '../src/record-messages.ts';
import { hasClient, RELEASES, recordedJson } from '../src/released.ts';
import { findRemoved, reduceDocument } from '../src/surface/observation.ts';
import { deliberateChanges } from './deliberate-changes.ts';

const { kvCommands, kvQueries, kvResults, KvMachine } = keyspace;

/**
 * Reduces a result to what a client relies on in any machine version: its kind, and the names and types of
 * its fields.
 */
function reduceToShape(result: keyspace.KvResult) {
  return { kind: result.kind, fields: reduceDocument(withDocuments(result)) };
}

describe.each(RELEASES.filter(hasClient))('the client protocol of $version', (release) => {
  const kept: RecordedCalls = JSON.parse(recordedJson(release, 'calls'));
  const operations = [...new Set(kept.calls.map(({ op }) => op))].map(
    (op) => [op, kept.calls.filter((call) => call.op === op)] as const,
  );
  const deliberate = deliberateChanges('results');

  it.each(operations)('%s has the same names on the wire', (_, calls) => {
    for (const { isQuery, sent, logged } of calls) {
      const call = decodePlain(fromHex(sent)) as keyspace.KvCommand & keyspace.KvQuery;
      const codec = isQuery ? kvQueries : kvCommands;
      // Today's node reads the release's client, and today's client sends what the release's node reads.
      expect(toHex(codec.encode(call))).toBe(logged);
      expect(codec.decode(fromHex(logged))).toMatchObject(call);
      expect(toHex(encodePlain(call))).toBe(sent);
    }
  });

  it.each(operations)('%s has the same results', (op, calls) => {
    const differences = (call: RecordedCall): string[] => {
      const then = kvResults.decode(fromHex(call.result));
      const newest = runCall(keyspace, kept.setup, call, new KvMachine().version);
      const found = findRemoved(reduceToShape(then), reduceToShape(newest), op);
      // The release's machine version is frozen. Only a JSON document may gain fields.
      const frozen = runCall(keyspace, kept.setup, call, kept.machineVersion);
      if (!JSON.stringify(reduceDocument(withDocuments(then))).includes('"document"'))
        expect(toHex(kvResults.encode(frozen)), `the result of ${call.logged}`).toBe(call.result);
      return [...found, ...findRemoved(reduceToShape(then), reduceToShape(frozen), op)];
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
