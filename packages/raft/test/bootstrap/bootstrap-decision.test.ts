import { type ClusterId, toIncarnation, toPeerId } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import {
  type BootstrapCandidate,
  type ConnectedPeer,
  decideBootstrap,
} from '../../src/bootstrap/bootstrap-decision.ts';

const incarnationOf = (id: string) => toIncarnation(id.replace(/\D/g, '').padStart(32, '0'));

function candidate(id: string, peers: string, changes: Partial<BootstrapCandidate> = {}): BootstrapCandidate {
  const named = new Map(peers.split(' ').map((each) => [toPeerId(each), `at ${each}`]));
  const common = { preference: 'normal', bootstrap: false } as const;
  return { id: toPeerId(id), incarnation: incarnationOf(id), ...common, configuredPeers: named, ...changes };
}

function connectedPeer(
  id: string,
  initialMembers: string,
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
  return { peer, initialMembers: initialMembers.split(' ').filter((each) => each !== '') };
}

const ALL = 'n1 n2 n3';
const reported = { bootstrapping: true };

describe('the node that bootstraps', () => {
  it('is the lowest id of those with equal peers', () => {
    const decision = decideBootstrap(candidate('n1', ALL), [
      connectedPeer('n3', ALL),
      connectedPeer('n2', ALL),
    ]);
    expect(decision).toMatchObject({
      type: 'bootstraps',
      members: ['n1', 'n2', 'n3'].map((id) => ({ id, incarnation: incarnationOf(id), address: `at ${id}` })),
    });
    expect(
      decideBootstrap(candidate('n2', ALL), [connectedPeer('n1', ALL), connectedPeer('n3', ALL)]),
    ).toMatchObject({
      type: 'waits',
      why: 'waiting for n1, which bootstraps the cluster',
    });
  });

  it('is none while a peer is missing, which may be connected under another id', () => {
    const me = candidate('127.0.0.1-1', '127.0.0.1-1 localhost-2');
    const waits = 'waiting for localhost-2 to bootstrap the cluster';
    expect(decideBootstrap(me, [])).toMatchObject({ type: 'waits', why: waits });
    // Nodes that are waiting to join do not take part in the bootstrap.
    expect(decideBootstrap(me, [connectedPeer('n4', '')])).toMatchObject({ why: waits });
    expect(decideBootstrap(me, [connectedPeer('127.0.0.1-2', '127.0.0.1-2 localhost-1')])).toMatchObject({
      why: `${waits}; connected to 127.0.0.1-2, which is not in its peers: list each node under its own id`,
    });
  });

  it('is the lowest id of those with the bootstrap option, if several have it', () => {
    const me = candidate('n2', ALL, { bootstrap: true });
    expect(decideBootstrap(me, [connectedPeer('n1', ALL), connectedPeer('n3', ALL, reported)]).type).toBe(
      'bootstraps',
    );
    expect(decideBootstrap(me, [connectedPeer('n1', ALL, reported), connectedPeer('n3', ALL)]).type).toBe(
      'waits',
    );
    expect(
      decideBootstrap(candidate('n1', ALL), [
        connectedPeer('n2', ALL, reported),
        connectedPeer('n3', ALL, reported),
      ]).type,
    ).toBe('waits');
  });

  it.each([
    ['other peers', 'n1 n2'],
    ['no peers, because it is joining', ''],
  ])('is the only one with the bootstrap option, even if another lists %s', (_, initialMembers) => {
    const me = candidate('n3', ALL, { bootstrap: true });
    expect(
      decideBootstrap(me, [connectedPeer('n1', initialMembers), connectedPeer('n2', initialMembers)]).type,
    ).toBe('bootstraps');
  });

  it.each([
    ['n2 n3', {}, 'peers are n1, n2, n3, but those of n2 are n2, n3'],
    ['', {}, 'those of n2 are not set'],
    ['n2 n3', reported, 'those of n2 are n2, n3'],
  ])('is none while a peer lists %j', (initialMembers, changes, why) => {
    const me = candidate('n1', ALL, { bootstrap: changes === reported });
    const decision = decideBootstrap(me, [
      connectedPeer('n2', initialMembers, changes),
      connectedPeer('n3', ALL),
    ]);
    expect(decision).toMatchObject({ type: 'waits', missing: [], why: expect.stringContaining(why) });
  });

  it('is none while a peer is missing, or is connected twice', () => {
    const me = candidate('n1', ALL, { bootstrap: true });
    expect(decideBootstrap(me, [connectedPeer('n2', ALL)])).toMatchObject({ type: 'waits', missing: ['n3'] });
    const twice = connectedPeer('n2', ALL, { incarnation: toIncarnation('f'.repeat(32)) });
    const decision = decideBootstrap(me, [connectedPeer('n2', ALL), twice, connectedPeer('n3', ALL)]);
    expect(decision).toMatchObject({ type: 'waits', missing: ['n2'] });
  });

  it('is none once any connected peer belongs to a cluster, listed or not', () => {
    const cluster = 'c'.repeat(32) as ClusterId;
    const me = candidate('n1', 'n1', { bootstrap: true });
    expect(decideBootstrap(me, []).type).toBe('bootstraps');
    expect(decideBootstrap(me, [connectedPeer('n7', '', { cluster })]).type).toBe('exists');
  });

  it('is never two nodes, for any peers and options of three nodes', () => {
    const lists = ['n1 n2 n3', 'n1 n2', 'n1 n3', 'n2 n3'];
    const ids = ['n1', 'n2', 'n3'];
    const variants = lists.flatMap((peers) => [false, true].map((bootstrap) => ({ peers, bootstrap })));
    for (const a of variants) {
      for (const b of variants) {
        for (const c of variants) {
          const all = [a, b, c].map((variant, i) => ({ id: ids[i] ?? '', ...variant }));
          if (all.some(({ id, peers }) => !peers.includes(id))) continue;
          const bootstrappers = all.filter(({ id, peers, bootstrap }) => {
            const others = all.filter((other) => other.id !== id);
            const seen = others.map((other) =>
              connectedPeer(other.id, other.peers, { bootstrapping: other.bootstrap }),
            );
            return decideBootstrap(candidate(id, peers, { bootstrap }), seen).type === 'bootstraps';
          });
          expect(bootstrappers.length, JSON.stringify(all)).toBeLessThan(2);
        }
      }
    }
  });
});
