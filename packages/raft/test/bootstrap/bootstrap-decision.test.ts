import { type ClusterId, toIncarnation, toPeerId } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { type ConnectedPeer, type Founder, foundingOf } from '../../src/bootstrap/bootstrap-decision.ts';

const incarnationOf = (id: string) => toIncarnation(id.replace(/\D/g, '').padStart(32, '0'));

function founder(id: string, peers: string, changes: Partial<Founder> = {}): Founder {
  const named = new Map(peers.split(' ').map((each) => [toPeerId(each), `at ${each}`]));
  const common = { preference: 'normal', bootstrap: false } as const;
  return { id: toPeerId(id), incarnation: incarnationOf(id), ...common, named, ...changes };
}

/** @param founders null for a peer of an older release, which does not report its initial members. */
function met(
  id: string,
  founders: string | null,
  changes: Partial<ConnectedPeer['peer']> = {},
): ConnectedPeer {
  const peer = {
    id: toPeerId(id),
    incarnation: incarnationOf(id),
    boot: '0'.repeat(16) as ConnectedPeer['peer']['boot'],
    cluster: null,
    bootstrapping: false,
    address: '',
    protocol: { min: 1, max: 2 },
    ...changes,
  };
  return { peer, founders: founders?.split(' ').filter((each) => each !== '') ?? null };
}

const ALL = 'n1 n2 n3';
const reported = { bootstrapping: true };

describe('the node that bootstraps', () => {
  it('is the lowest id of those with equal peers', () => {
    const founding = foundingOf(founder('n1', ALL), [met('n3', ALL), met('n2', ALL)]);
    expect(founding).toMatchObject({
      type: 'founds',
      members: ['n1', 'n2', 'n3'].map((id) => ({ id, incarnation: incarnationOf(id), address: `at ${id}` })),
    });
    expect(foundingOf(founder('n2', ALL), [met('n1', ALL), met('n3', ALL)])).toMatchObject({
      type: 'waits',
      why: 'waiting for n1, which bootstraps the cluster',
    });
  });

  it('is none while a peer is missing, which may be connected under another id', () => {
    const me = founder('127.0.0.1-1', '127.0.0.1-1 localhost-2');
    const waits = 'waiting for localhost-2 to bootstrap the cluster';
    expect(foundingOf(me, [])).toMatchObject({ type: 'waits', why: waits });
    // Nodes that are waiting to join do not take part in the bootstrap.
    expect(foundingOf(me, [met('n4', '')])).toMatchObject({ why: waits });
    expect(foundingOf(me, [met('127.0.0.1-2', '127.0.0.1-2 localhost-1')])).toMatchObject({
      why: `${waits}; connected to 127.0.0.1-2, which is not in its peers: list each node under its own id`,
    });
  });

  it('is the lowest id of those with the bootstrap option, if several have it', () => {
    const me = founder('n2', ALL, { bootstrap: true });
    expect(foundingOf(me, [met('n1', ALL), met('n3', ALL, reported)]).type).toBe('founds');
    expect(foundingOf(me, [met('n1', ALL, reported), met('n3', ALL)]).type).toBe('waits');
    expect(foundingOf(founder('n1', ALL), [met('n2', ALL, reported), met('n3', ALL, reported)]).type).toBe(
      'waits',
    );
  });

  it.each([
    ['other peers', 'n1 n2'],
    ['no peers, because it is joining', ''],
    ['nothing, because it runs an older release', null],
  ])('is the only one with the bootstrap option, even if another lists %s', (_, founders) => {
    const me = founder('n3', ALL, { bootstrap: true });
    expect(foundingOf(me, [met('n1', founders), met('n2', founders)]).type).toBe('founds');
  });

  it.each([
    ['n2 n3', {}, 'peers are n1, n2, n3, but those of n2 are n2, n3'],
    ['', {}, 'those of n2 are not set'],
    [null, {}, 'n2 runs an older release'],
    ['n2 n3', reported, 'those of n2 are n2, n3'],
  ])('is none while a peer lists %j', (founders, changes, why) => {
    const me = founder('n1', ALL, { bootstrap: changes === reported });
    const founding = foundingOf(me, [met('n2', founders, changes), met('n3', ALL)]);
    expect(founding).toMatchObject({ type: 'waits', missing: [], why: expect.stringContaining(why) });
  });

  it('is none while a peer is missing, or is connected twice', () => {
    const me = founder('n1', ALL, { bootstrap: true });
    expect(foundingOf(me, [met('n2', ALL)])).toMatchObject({ type: 'waits', missing: ['n3'] });
    const twice = met('n2', ALL, { incarnation: toIncarnation('f'.repeat(32)) });
    const founding = foundingOf(me, [met('n2', ALL), twice, met('n3', ALL)]);
    expect(founding).toMatchObject({ type: 'waits', missing: ['n2'] });
  });

  it('is none once any connected peer belongs to a cluster, listed or not', () => {
    const cluster = 'c'.repeat(32) as ClusterId;
    const me = founder('n1', 'n1', { bootstrap: true });
    expect(foundingOf(me, []).type).toBe('founds');
    expect(foundingOf(me, [met('n7', '', { cluster })]).type).toBe('exists');
  });

  it('is never two nodes, for any peers and options of three nodes', () => {
    const lists = ['n1 n2 n3', 'n1 n2', 'n1 n3', 'n2 n3'];
    const ids = ['n1', 'n2', 'n3'];
    const ways = lists.flatMap((peers) => [false, true].map((bootstrap) => ({ peers, bootstrap })));
    for (const a of ways) {
      for (const b of ways) {
        for (const c of ways) {
          const all = [a, b, c].map((way, i) => ({ id: ids[i] ?? '', ...way }));
          if (all.some(({ id, peers }) => !peers.includes(id))) continue;
          const founds = all.filter(({ id, peers, bootstrap }) => {
            const others = all.filter((other) => other.id !== id);
            const seen = others.map((other) =>
              met(other.id, other.peers, { bootstrapping: other.bootstrap }),
            );
            return foundingOf(founder(id, peers, { bootstrap }), seen).type === 'founds';
          });
          expect(founds.length, JSON.stringify(all)).toBeLessThan(2);
        }
      }
    }
  });
});
