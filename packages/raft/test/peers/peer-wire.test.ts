import type { Bond, Index } from '@smalti/core';
import { simHasher } from '@smalti/simulator';
import type { GroupMessage } from '@smalti/wire';
import { encodeMessage } from '@smalti/wire/internal';
import { beforeEach, describe, expect, it } from 'vitest';
import { Bonds } from '../../src/peers/bonds.ts';
import { clusterTag, PeerWire } from '../../src/peers/peer-wire.ts';
import { framer } from '../engine/support/members.ts';

const OWN = clusterTag(framer.cluster, simHasher);
const REPLY: GroupMessage = {
  type: 'member-reply',
  id: 1,
  refusal: '',
  text: '',
  index: 7 as Index,
  addresses: [],
};
const MEMORY: GroupMessage = { type: 'memory', used: 1, limit: 2, full: [] };

let ends: string[];
const bond = { peer: { id: 'b' }, close: (code: string) => ends.push(code) } as unknown as Bond;

function member(): PeerWire {
  const wire = new PeerWire(new Bonds());
  wire.setCluster(framer, simHasher);
  return wire;
}

beforeEach(() => {
  ends = [];
});

it('a cluster’s tag is never that of an uninitialized node', () => {
  expect(clusterTag(framer.cluster, { ...simHasher, crc32: () => 0 })).toBe(1);
});

describe('a peer’s message', () => {
  it('is accepted from the same cluster, and ends the bond if it is from another', () => {
    expect(member().decode(bond, encodeMessage(OWN, REPLY))).toEqual(REPLY);
    expect(ends).toEqual([]);
    expect(member().decode(bond, encodeMessage(OWN + 1, REPLY))).toBeNull();
    expect(ends).toEqual(['WRONG_CLUSTER']);
  });

  it('is ignored while either side is uninitialized, except for bootstrap messages', () => {
    expect(member().decode(bond, encodeMessage(0, REPLY))).toBeNull();
    expect(new PeerWire(new Bonds()).decode(bond, encodeMessage(OWN, REPLY))).toBeNull();
    expect(member().decode(bond, encodeMessage(0, MEMORY))).toEqual(MEMORY);
    expect(ends).toEqual([]);
  });

  it('ends the bond if it is malformed, but not if this node has a bug', () => {
    expect(member().decode(bond, new Uint8Array([255, 255, 255]))).toBeNull();
    expect(ends).toEqual(['BAD_MESSAGE']);
    const bug = new TypeError('a bug');
    expect(() => member().closeAsMalformed(bond, bug)).toThrow(bug);
  });
});

it('counts only the messages that a bond accepts', () => {
  const wire = member();
  const id = bond.peer.id;
  wire.sendControl({ ...bond, send: () => true }, MEMORY);
  wire.sendControl({ ...bond, send: () => false }, MEMORY);
  wire.sendBulk({ ...bond, send: () => true }, REPLY);
  expect([wire.traffic.read(id, 'control'), wire.traffic.read(id, 'bulk')]).toMatchObject([
    { sentMessages: 1, sentBytes: encodeMessage(OWN, MEMORY).length },
    { sentMessages: 1, sentBytes: encodeMessage(OWN, REPLY).length },
  ]);
});
