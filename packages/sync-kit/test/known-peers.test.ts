import { describe, expect, it } from 'vitest';
import { choosePeer, KnownPeers } from '../src/index.ts';
import { a, b, c, identity } from './identities.ts';

const all = { first: 1, last: 100 };

function createPeers(...ids: (typeof a)[]) {
  const peers = new KnownPeers({ slowRestMs: 100, wrongRestMs: 1_000, maxRestMs: 5_000, wrongLimit: 3 });
  peers.meet(ids.map((id) => identity(id)));
  for (const id of ids) peers.says(id, all, 0);
  return peers;
}

describe('KnownPeers', () => {
  it('detects peers that join, leave and restart', () => {
    const peers = new KnownPeers({ slowRestMs: 1, wrongRestMs: 1, maxRestMs: 1, wrongLimit: 3 });
    expect(peers.meet([identity(a), identity(b)])).toEqual({ joined: [a, b], left: [] });
    peers.says(a, all, 5);
    expect(peers.meet([identity(a, 2), identity(c)])).toEqual({ joined: [a, c], left: [a, b] });
    expect(peers.available(a)).toBeNull();
    expect(peers.bonded.toSorted()).toEqual([a, c]);
    expect(peers.servers(50, 10)).toEqual([]);
  });

  it('asks at the start and periodically, and sooner if it is urgent or a peer has failed', () => {
    const peers = createPeers(a, b);
    expect(peers.toAsk(0, 500, 50, false)).toEqual([a, b]);
    peers.asked(a, 0);
    peers.asked(b, 0);
    expect(peers.toAsk(499, 500, 50, false)).toEqual([]);
    expect(peers.toAsk(500, 500, 50, false)).toEqual([a, b]);
    expect(peers.toAsk(49, 500, 50, true)).toEqual([]);
    expect(peers.toAsk(50, 500, 50, true)).toEqual([a, b]);
    peers.slow(b, 10);
    expect(peers.toAsk(50, 500, 50, false)).toEqual([b]);
  });

  it('ignores reports about a peer that never connected', () => {
    const peers = createPeers(a);
    peers.good(b, true);
    peers.slow(b, 0);
    expect(peers.wrong(b, 0)).toBe(false);
    expect(peers.servers(50, 0)).toEqual([a]);
  });

  it('doubles the backoff, up to the maximum, until a good response', () => {
    const peers = createPeers(a);
    const rest = (now: number) => {
      peers.slow(a, now);
      return (peers.nextRestEnd(now) ?? now) - now;
    };
    expect([0, 1_000, 2_000, 3_000].map(rest)).toEqual([100, 200, 400, 800]);
    expect([10_000, 20_000, 30_000, 40_000].map(rest)).toEqual([1_600, 3_200, 5_000, 5_000]);
    peers.good(a, true);
    expect(peers.standing(a, 40_001)).toBe('good');
    expect(rest(50_000)).toBe(100);
  });

  it('counts failures during a backoff as one', () => {
    const peers = createPeers(a);
    for (let i = 0; i < 4; i++) peers.slow(a, 0);
    expect(peers.nextRestEnd(0)).toBe(100);
  });

  it('shrinks the batches of a slow peer, and grows them again', () => {
    const peers = createPeers(a);
    const share = [0, 1_000, 2_000, 3_000].map((now) => {
      peers.slow(a, now);
      return peers.share(a);
    });
    expect(share).toEqual([1 / 2, 1 / 4, 1 / 4, 1 / 4]);
    peers.good(a, false);
    expect(peers.share(a)).toBe(1 / 4);
    peers.good(a, true);
    peers.good(a, true);
    peers.good(a, true);
    expect(peers.share(a)).toBe(1);
  });

  it('respects the configured initial and minimum batch shares', () => {
    const policy = { slowRestMs: 1, wrongRestMs: 1, maxRestMs: 1, wrongLimit: 3 };
    const peers = new KnownPeers({ ...policy, firstShare: 1 / 8, leastShare: 1 / 16 });
    peers.meet([identity(a)]);
    expect(peers.share(a)).toBe(1 / 8);
    for (const now of [0, 1_000, 2_000]) peers.slow(a, now);
    expect(peers.share(a)).toBe(1 / 16);
    peers.good(a, true);
    expect(peers.share(a)).toBe(1 / 8);
  });

  it('bars a peer after too many invalid responses, even across reconnects, unless no other is left', () => {
    const peers = createPeers(a, b);
    expect([0, 1, 2].map((now) => peers.wrong(a, now))).toEqual([false, false, true]);
    peers.good(a, true);
    expect(peers.servers(50, 100_000)).toEqual([b]);
    peers.meet([identity(b)]);
    peers.meet([identity(a, 2), identity(b)]);
    peers.says(a, all, 100_000);
    expect(peers.servers(50, 100_000)).toEqual([b]);
    peers.meet([identity(a, 2)]);
    expect(peers.servers(50, 100_000)).toEqual([a]);
  });

  it('falls back to slow peers in backoff that have reported their range since, but not to those that sent invalid data', () => {
    const peers = createPeers(a, b);
    peers.slow(a, 10);
    peers.wrong(b, 10);
    expect(peers.servers(50, 20)).toEqual([]);
    peers.says(a, all, 20);
    peers.says(b, all, 20);
    expect(peers.servers(50, 20)).toEqual([a]);
    expect(peers.servers(50, 5_000)).toEqual([a, b]);
    expect(peers.servers(101, 5_000)).toEqual([]);
  });
});

describe('choosePeer', () => {
  const loads = (of: Readonly<Record<string, number>>) => (peer: typeof a) => of[peer] ?? 0;

  it('picks the least-loaded peer with capacity', () => {
    const choice = { servers: [a, b, c], lastResort: null, limit: 2 };
    expect(choosePeer({ ...choice, inFlight: loads({ a: 1, c: 1 }) })).toBe(b);
    expect(choosePeer({ ...choice, inFlight: loads({ a: 2, b: 2, c: 1 }) })).toBe(c);
    expect(choosePeer({ ...choice, inFlight: loads({ a: 2, b: 2, c: 2 }) })).toBeNull();
    expect(choosePeer({ ...choice, inFlight: loads({}), except: new Set([a]) })).toBe(b);
  });

  it('picks the last resort if no other peer has capacity, for one request while others serve', () => {
    const choice = { servers: [a, c], lastResort: c, limit: 2 };
    expect(choosePeer({ ...choice, inFlight: loads({ a: 1 }) })).toBe(a);
    expect(choosePeer({ ...choice, inFlight: loads({ a: 2 }) })).toBe(c);
    expect(choosePeer({ ...choice, inFlight: loads({ a: 2, c: 1 }) })).toBeNull();
    expect(choosePeer({ ...choice, servers: [c], inFlight: loads({ c: 1 }) })).toBe(c);
    expect(choosePeer({ ...choice, servers: [a], inFlight: loads({ a: 2 }) })).toBeNull();
  });
});
