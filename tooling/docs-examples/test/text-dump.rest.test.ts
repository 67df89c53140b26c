import { registerCases, stateSyncSuite } from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import {
  type Anchor,
  type AnyStateMachine,
  type ChunkName,
  cursor,
  fromHex,
  SmaltiError,
  type SyncContext,
  silentLogger,
} from '@smalti/core';
import { decodeRoot } from '@smalti/core/checkpoint';
import { CheckpointCutter, itemSource } from '@smalti/raft/internal';
import { asyncSession, importItems } from '@smalti/sync-kit';
import { testCluster } from 'smalti/testing';
import { describe, expect, it } from 'vitest';
import { dump } from '../src/text-dump/format.ts';
import { textDump } from '../src/text-dump/strategy.ts';

const cases = stateSyncSuite({
  abilities: ['checkpoints', 'spares-leader'],
  create: textDump,
  heldBytes: 128 * 1024,
});

registerCases(
  { describe, it },
  'the strategy of the guide',
  cases.filter(({ id }) => THOROUGH || id === 'state-sync/pruned'),
);

const [right, wrong] = ['honest', 'forged'].map((text) => Buffer.from(text).toString('hex')) as [
  string,
  string,
];

/**
 * Restarts a follower that has missed three checkpoints, checks that it catches up, and returns its status.
 */
async function catchUpWith(strategy: typeof textDump) {
  await using cluster = await testCluster({
    checkpoints: { keepBytes: 0 },
    plugins: { strategies: [strategy] },
    logger: silentLogger,
  });
  const leader = cluster.node(await cluster.leader());
  const follower = cluster.ids.find((id) => cluster.node(id) !== leader) as string;
  cluster.crash(follower);
  // Each value spans several pages of the dump.
  const values = ['a', 'b', 'c'].map((letter) => `${letter.repeat(100_000)} honest`);
  for (const [i, value] of values.entries()) {
    await leader.map<string>('texts').set(`${i}`, value);
    await cluster.run(leader.group.checkpoints.take());
    await cluster.advance(60_000);
  }
  const node = await cluster.restart(follower);
  for (const [i, value] of values.entries()) expect(await node.map('texts').get(`${i}`)).toBe(value);
  return node.group.status();
}

it('lets a lagging follower catch up, although the first dump that it gets has a wrong value', async () => {
  let forged = 0;
  let sessions = 0;
  const strategy = (): ReturnType<typeof textDump> => {
    const usual = textDump();
    const codec = usual.messages(1);
    const decode = (bytes: Uint8Array) => {
      const copy = Buffer.from(bytes);
      if (forged === 0 && copy.includes(right)) forged = copy.write(wrong, copy.indexOf(right));
      return codec.decode(copy);
    };
    return {
      ...usual,
      messages: () => ({ ...codec, decode }),
      createSession: (...given) => {
        sessions += 1;
        return usual.createSession(...given);
      },
    };
  };

  const { sync, log } = await catchUpWith(strategy);

  expect(forged).toBeGreaterThan(0);
  expect(sessions).toBe(1);
  // No session failed, so the built-in strategies had no turn.
  expect(sync?.totals).toMatchObject({ sessions: 1, done: 1, failed: 0 });
  expect(sync?.totals.bytes).toBeGreaterThan(300_000);
  expect(log.first).toBeGreaterThan(3);
});

/**
 * Returns a consistent checkpoint that has the items of `agreed` with wrong values, and is one entry older.
 */
async function olderThan(agreed: Anchor, cx: SyncContext<AnyStateMachine, unknown>) {
  const { value } = await dump(cx, agreed.root, Number.POSITIVE_INFINITY).next();
  const [first = '', ...lines] = Buffer.from(value).toString().replaceAll(right, wrong).split('\n');
  const root = decodeRoot(fromHex(first));
  const toItem = (line: string) => {
    const [key = '', value = ''] = line.split(' ');
    return { key: fromHex(key), value: fromHex(value) };
  };
  const sections = root.sections.map(
    ({ name, items }) => [name, lines.splice(0, items).map(toItem)] as const,
  );
  const at = cursor(agreed.at.term, agreed.at.index - 1);
  const cutter = new CheckpointCutter({
    header: { ...root, anchor: at },
    sections: new Map(sections.map(([name, items]) => [name, itemSource(items)])),
    hasher: cx.hasher,
  });
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(2 ** 20)) chunks.set(name, bytes);
  const { name } = cutter.result;
  return { anchor: { at, root: name }, rootChunk: chunks.get(name) as Uint8Array, sections };
}

it('cannot import a consistent, older checkpoint that no leader has announced', async () => {
  const providers: SyncContext<AnyStateMachine, unknown>[] = [];
  const attempts: unknown[] = [];
  const strategy = (): ReturnType<typeof textDump> => ({
    ...textDump(),
    createProvider: (cx) => {
      providers.push(cx);
      return textDump().createProvider(cx);
    },
    createSession: () =>
      asyncSession(async (cx) => {
        const { anchor: agreed, verified } = cx;
        const leader = providers.find(({ localId }) => localId === cx.leader());
        if (agreed === null || leader === undefined) throw new Error('no leader has announced a checkpoint');
        const { anchor, rootChunk, sections } = await olderThan(agreed, leader);
        const error = await importItems(cx, anchor, rootChunk, sections).catch((thrown) => thrown);
        attempts.push({ error, mustInstall: cx.mustInstall, gained: cx.verified.index - verified.index });
        throw new SmaltiError('CANNOT_SYNC', 'the built-in strategies must take over');
      }),
  });

  await catchUpWith(strategy);

  const error = { code: 'SYNC_REFUSED', message: expect.stringContaining('not among those last announced') };
  expect(attempts).toMatchObject([{ error, mustInstall: true, gained: 0 }]);
});
