import { describe, expect, it } from 'vitest';
import { toEngineMessage, toWireBody } from '../../src/peers/peer-wire.ts';
import { catchUp } from '../engine/support/catch-up.ts';
import { at } from '../engine/support/engine-harness.ts';
import { anchorAt, framer } from '../engine/support/members.ts';

describe('incoming entries', () => {
  it('do not retain the rest of their receive buffer', () => {
    const sent = catchUp({ term: 3, log: [1, 1, 2, 3], since: at(2, 1), position: 4, more: 1 });
    const body = toWireBody(sent);
    if (body.type !== 'catch-up') throw new Error(body.type);
    const message = new Uint8Array(64 * 1024);
    message.set(body.entries, 5_000);
    const entries = message.subarray(5_000, 5_000 + body.entries.length);
    const came = toEngineMessage({ ...body, entries }, framer);
    expect(came).toEqual(sent);
    const kept = 'entries' in came ? came.entries.map(({ frame }) => frame.buffer.byteLength) : [];
    expect(kept).toEqual([body.entries.length]);
  });
});

describe('an encoded catch-up request', () => {
  it('names the checkpoint of its leader, or none', () => {
    const bare = catchUp({ term: 3, log: [1, 1, 2, 3], since: at(2, 1), position: 4, more: 1 });
    for (const anchor of [null, anchorAt(3, 1)]) {
      const message = { ...bare, anchor };
      expect(toEngineMessage(toWireBody(message), framer)).toEqual(message);
    }
  });
});
