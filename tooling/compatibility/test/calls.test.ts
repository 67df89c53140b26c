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
import { type KeptCall, type KeptCalls, resultOf, withDocuments } from '../src/keep-calls.ts';
import { bytesOf, hexOf, withBytes } from '../src/keep-messages.ts';
import { hasClient, keptJson, RELEASES } from '../src/released.ts';
import { documentOf, goneFrom } from '../src/surface/form.ts';
import { deliberateChanges } from './deliberate-changes.ts';

const { kvCommands, kvQueries, kvResults, KvMachine } = keyspace;

/** Reduces a result to what a client relies on in any machine version: its kind, and the names and types of its fields. */
function formOf(result: keyspace.KvResult) {
  return { kind: result.kind, fields: documentOf(withDocuments(result)) };
}

describe.each(RELEASES.filter(hasClient))('the client protocol of $version', (release) => {
  const kept: KeptCalls = JSON.parse(keptJson(release, 'calls'));
  const operations = [...new Set(kept.calls.map(({ op }) => op))].map(
    (op) => [op, kept.calls.filter((call) => call.op === op)] as const,
  );
  const deliberate = deliberateChanges('results');

  it.each(operations)('%s has the same names on the wire', (_, calls) => {
    for (const { isQuery, sent, logged } of calls) {
      const call = decodePlain(bytesOf(sent)) as keyspace.KvCommand & keyspace.KvQuery;
      const codec = isQuery ? kvQueries : kvCommands;
      // Today's node reads the release's client, and today's client sends what the release's node reads.
      expect(hexOf(codec.encode(call))).toBe(logged);
      expect(codec.decode(bytesOf(logged))).toMatchObject(call);
      expect(hexOf(encodePlain(call))).toBe(sent);
    }
  });

  it.each(operations)('%s has the same results', (op, calls) => {
    const differences = (call: KeptCall): string[] => {
      const then = kvResults.decode(bytesOf(call.result));
      const newest = resultOf(keyspace, kept.setup, call, new KvMachine().version);
      const found = goneFrom(formOf(then), formOf(newest), op);
      // The release's machine version is frozen. Only a JSON document may gain fields.
      const frozen = resultOf(keyspace, kept.setup, call, kept.machineVersion);
      if (!JSON.stringify(documentOf(withDocuments(then))).includes('"document"'))
        expect(hexOf(kvResults.encode(frozen)), `the result of ${call.logged}`).toBe(call.result);
      return [...found, ...goneFrom(formOf(then), formOf(frozen), op)];
    };
    expect(calls.flatMap(differences).filter((line) => !deliberate.includes(line))).toEqual([]);
  });

  it('has the same requests', () => {
    for (const { message, bytes } of kept.requests) {
      const request = withBytes(message) as OutgoingRequest;
      const received: Request[] = [];
      decodeClientFrame(bytesOf(bytes), (each) => received.push(each) > 0);
      expect(received).toMatchObject([request]);
      expect(hexOf(encodeClientFrame([request]))).toBe(bytes);
    }
  });

  it('has the same replies', () => {
    for (const { message, bytes } of kept.nodeFrames) {
      const frame = withBytes(message) as OutgoingFrame;
      expect(decodeNodeFrame(bytesOf(bytes))).toMatchObject(frame);
      expect(hexOf(encodeNodeFrame(frame))).toBe(bytes);
    }
  });
});
