import {
  type AnyStateMachine,
  type Index,
  joinFrames,
  type SyncProvider,
  type SyncProviderContext,
  toPeerId,
} from '@smalti/core';
import {
  type CounterCluster,
  catchUpCluster,
  expectEqual,
  grow,
} from '@smalti/integration-tests/counter-cluster';
import { logReplay } from '@smalti/log-replay';
import type { AnyStateSync } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { type MirrorMessage, mirror, mirrorCodec } from '../templates/state-sync/src/index.ts';

/** Keeps a follower down while more entries are written than the leader holds in memory. */
async function runWithLaggingNode(sync: (id: string) => readonly AnyStateSync[]) {
  const cluster = await catchUpCluster({ seed: 7, sync, windowBytes: 2048 }).ready();
  const leader = await cluster.untilLeader();
  const [{ id: laggard }, { id: source }] = await cluster.followers();
  await grow(cluster, leader, 20);
  await cluster.converge();
  cluster.kill(laggard);
  // Write more entries than fit in one reply. Do it in steps, because a group handle accepts only a limited
  // number of commands at once.
  for (let i = 0; i < 8; i++) await grow(cluster, leader, 1_000);
  await cluster.boot(laggard);
  return { cluster, leader, laggard, source };
}

/** Checks that all nodes have the same state, and returns how the lagging node caught up. */
async function checkAndGetTotals(cluster: CounterCluster, id: string) {
  await cluster.converge();
  expectEqual(cluster);
  return cluster.syncStatus(id).totals;
}

type Pull = MirrorMessage & { readonly kind: 'pull' | 'nothing' };
type Context = SyncProviderContext<AnyStateMachine, MirrorMessage>;
type Serve = (pull: Pull, send: (answer: MirrorMessage) => void, cx: Context) => void;

/** Returns the strategy with a misbehaving sync provider, on every node or only on followers. */
function brokenStrategy(where: 'everywhere' | 'followers', serve: Serve): AnyStateSync {
  const strategy = mirror();
  const createProvider: AnyStateSync['createProvider'] = (context) => {
    const provider: SyncProvider<AnyStateMachine, MirrorMessage> = strategy.createProvider(context);
    return {
      poll: (cx) => provider.poll?.(cx) ?? 'pending',
      receive(message: MirrorMessage, sender, cx) {
        if (message.kind !== 'pull' || (where === 'followers' && cx.isLeader())) {
          return provider.receive(message, sender, cx);
        }
        serve(message, (answer) => cx.sendTo(sender, answer), cx);
        return true;
      },
    };
  };
  return { ...strategy, createProvider };
}

/** Serves real entries from `first` on, after `spoil` has changed their bytes. */
function serveEntries(first: (pull: Pull) => number, spoil: (frames: Uint8Array) => void): Serve {
  return (pull, send, cx) => {
    const from = first(pull) as Index;
    cx.log.read(from, pull.last as Index, 100_000, (_, entries) => {
      const frames = joinFrames(entries).slice();
      spoil(frames);
      send({ kind: 'run', nonce: pull.nonce, frames });
    });
  };
}

const noFrames = new Uint8Array();

describe('mirror', () => {
  it('copies entries that the leader has evicted from memory from the other follower', async () => {
    const { cluster, laggard, source } = await runWithLaggingNode(() => [mirror()]);
    await cluster.until('a session', () => cluster.syncStatus(laggard).session?.strategy === 'mirror');
    const totals = await checkAndGetTotals(cluster, laggard);
    expect(totals).toMatchObject({ sessions: 1, done: 1, failed: 0, dropped: 0 });
    expect(totals.entries).toBeGreaterThan(7_900);
    expect(totals.bySource).toEqual({ [source]: totals.entries });
  });

  it('switches to another peer when its source dies', async () => {
    const { cluster, leader, laggard, source } = await runWithLaggingNode(() => [mirror()]);
    await cluster.until('entries', () => (cluster.syncStatus(laggard).session?.progress?.bytesDone ?? 0) > 0);
    cluster.kill(source);
    const totals = await checkAndGetTotals(cluster, laggard);
    expect(totals).toMatchObject({ sessions: 1, done: 1, failed: 0 });
    expect(totals.bySource[toPeerId(source)]).toBeGreaterThan(0);
    expect(totals.bySource[toPeerId(leader.id)]).toBeGreaterThan(0);
    await cluster.boot(source);
    await cluster.converge();
  });

  it('catches up under load', async () => {
    const { cluster, leader, laggard } = await runWithLaggingNode(() => [mirror()]);
    for (let i = 0; i < 30; i++) await grow(cluster, leader, 200);
    expect(await checkAndGetTotals(cluster, laggard)).toMatchObject({
      failed: 0,
      bySource: expect.anything(),
    });
  });

  it('falls back to the next strategy when no peer serves it, and reports why', async () => {
    const silent = brokenStrategy('everywhere', () => {});
    const { cluster, laggard } = await runWithLaggingNode(() => [silent, logReplay()]);
    await cluster.until('the next one', () => cluster.syncStatus(laggard).session?.strategy === 'log-replay');
    expect(await checkAndGetTotals(cluster, laggard)).toMatchObject({ sessions: 2, done: 1, failed: 1 });

    const alone = await runWithLaggingNode(() => [silent]);
    const failureOf = () => alone.cluster.syncStatus(alone.laggard).failure;
    await alone.cluster.until('a failure', () => failureOf() !== null);
    const failure = failureOf();
    expect(failure).toMatchObject({ code: 'CANNOT_SYNC', strategy: 'mirror' });
    expect(failure?.message).toMatch(/no peer gave entries \d+ to \d+ \(/);
    expect(failure?.message).toContain(`${alone.source}: it did not answer within 1000 ms`);
  });

  it('is the second choice of one node and the first of another', async () => {
    const { cluster, laggard } = await runWithLaggingNode((id) =>
      id === 'n1' ? [mirror(), logReplay()] : [logReplay(), mirror()],
    );
    const first = laggard === 'n1' ? 'mirror' : 'log-replay';
    await cluster.until('a session', () => cluster.syncStatus(laggard).session?.strategy === first);
    expect(await checkAndGetTotals(cluster, laggard)).toMatchObject({ sessions: 1, done: 1 });
  });

  it.each<[string, Serve]>([
    ['has nothing', ({ nonce }, send) => send({ kind: 'nothing', nonce, first: 9, last: 8 })],
    ['sends no entries', ({ nonce }, send) => send({ kind: 'run', nonce, frames: noFrames })],
    [
      'sends bytes that are not entries',
      ({ nonce }, send) => send({ kind: 'run', nonce, frames: new Uint8Array(99) }),
    ],
    [
      'answers another request',
      ({ nonce }, send) => send({ kind: 'run', nonce: nonce - 1, frames: noFrames }),
    ],
    [
      'sends entries that were not requested',
      serveEntries(
        () => 2,
        () => {},
      ),
    ],
    [
      'leaves entries out',
      serveEntries(
        ({ first }) => first + 1,
        () => {},
      ),
    ],
    [
      'sends a damaged entry',
      serveEntries(
        ({ first }) => first,
        (frames) => frames.fill(7, -1),
      ),
    ],
  ])('asks another peer when one %s', async (_, serve) => {
    const { cluster, leader, laggard } = await runWithLaggingNode(() => [brokenStrategy('followers', serve)]);
    const totals = await checkAndGetTotals(cluster, laggard);
    expect(totals).toMatchObject({ sessions: 1, done: 1, failed: 0 });
    expect(totals.bySource).toEqual({ [leader.id]: totals.entries });
  });
});

describe('the codec of mirror', () => {
  const messages: readonly MirrorMessage[] = [
    { kind: 'pull', nonce: 2 ** 53 - 1, first: 1, last: 1000 },
    { kind: 'nothing', nonce: 0, first: 300, last: 299 },
    { kind: 'run', nonce: 7, frames: Uint8Array.of(1, 2, 3) },
  ];

  it('round-trips its messages', () => {
    for (const message of messages) expect(mirrorCodec.decode(mirrorCodec.encode(message))).toEqual(message);
  });

  it('throws on everything else', () => {
    const [pull = new Uint8Array()] = messages.map((message) => mirrorCodec.encode(message));
    for (let length = 0; length < pull.length; length++) {
      expect(() => mirrorCodec.decode(pull.subarray(0, length))).toThrow();
    }
    const others = [
      [...pull, 0],
      [0, ...pull.subarray(1)],
      [4, 1, 1, 1],
      [3, 1, 0, 5],
      [3, 1, 5, 3],
      [1, 0x80, 0],
    ];
    for (const bytes of others) expect(() => mirrorCodec.decode(Uint8Array.from(bytes))).toThrow();
  });
});
