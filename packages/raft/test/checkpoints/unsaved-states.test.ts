import { type Anchor, type ChunkName, type Manifest, SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { DivergedStateSaver } from '../../src/api/checkpoints.ts';
import { CheckpointerWorld } from './support/checkpointer-world.ts';

class Saver implements DivergedStateSaver {
  interrupted: ChunkName[] = [];
  readonly alarm = null;
  mode: 'works' | 'fails' | 'hangs' = 'works';
  readonly saved: ChunkName[] = [];

  async save({ root }: Manifest): Promise<void> {
    if (this.mode === 'hangs') await new Promise(() => {});
    if (this.mode === 'fails') throw new Error('no space');
    this.saved.push(root);
  }
}

/** Three nodes. The last one has a saver, and takes a checkpoint with the extra data `odd`. */
async function setUp(mode: Saver['mode'], odd = 'own', seesOutcome = true) {
  const saver = new Saver();
  const options = { everyEntries: 10, saver };
  const world = new CheckpointerWorld(3, options);
  const node = world.at(2);
  const write = async (): Promise<void> => {
    for (let i = 0; i < 10; i++) world.command();
    await world.sim.runFor(12_000);
  };
  saver.mode = mode;
  node.divergentData = odd;
  node.applies = seesOutcome;
  await write();
  if (!seesOutcome) node.advance(world.markers()[0]);
  await world.sim.runFor(1_000);
  const newestAgreed = (): Anchor => world.at(0).announced.at(-1) as Anchor;
  const roots = (): ChunkName[] => node.store.manifests().map(({ root }) => root);
  const restart = (nextOdd: string): void => {
    node.checkpointer.close(new SmaltiError('GROUP_CLOSED', 'the process has ended'));
    node.divergentData = nextOdd;
    node.quarantined = null;
    saver.mode = 'works';
    node.begin(options);
  };
  return { world, node, saver, write, newestAgreed, roots, restart, own: roots()[0] as ChunkName };
}

describe('a diverged state', () => {
  it('is neither deleted nor replaced until it is saved', async () => {
    const { world, node, saver, newestAgreed, roots, own } = await setUp('fails');
    expect(node.quarantined).not.toBeNull();
    expect(node.handedOver).toBeGreaterThan(0);
    expect(node.repairs).toEqual([]);
    expect(roots()).toEqual([expect.not.stringContaining(newestAgreed().root)]);
    expect(node.checkpointer.refuseInstall(newestAgreed())).toContain('must first save');

    saver.mode = 'works';
    await world.sim.runFor(6_000);
    expect([saver.saved, roots(), node.repairs[0]]).toEqual([[own], [], newestAgreed()]);
    expect(node.checkpointer.refuseInstall(newestAgreed())).toBeNull();
  });

  it.each([
    ['at once', false],
    ['after it has computed the checkpoint again', true],
  ])(
    'is saved after a restart that replays to the agreed state, and applies the outcome %s',
    async (_, isSlow) => {
      const { world, node, saver, newestAgreed, restart, own } = await setUp('hangs');
      restart('');
      if (isSlow) {
        node.advance(world.markers()[0]);
        await world.sim.runFor(1_000);
        expect(saver.saved).toEqual([]);
      }
      node.advance();
      await world.sim.runFor(1_000);
      expect([saver.saved, node.quarantined]).toEqual([[own], null]);
      expect(node.store.manifests()).toMatchObject([{ root: newestAgreed().root, agreed: true }]);
    },
  );

  it('is saved if the replay produces it, although the stored checkpoint is the agreed one', async () => {
    const { world, node, saver, newestAgreed, restart, roots } = await setUp('works', '', false);
    restart('own');
    node.advance();
    await world.sim.runFor(1_000);
    const diverged = node.events.find((event) => event.stage === 'diverged');
    expect([saver.saved, roots()]).toEqual([[diverged?.own], [newestAgreed().root]]);
  });

  it('is saved before an install at its position, without its outcome', async () => {
    const { world, node, saver, newestAgreed, own } = await setUp('works', 'own', false);
    expect(node.checkpointer.refuseInstall(newestAgreed())).not.toBeNull();
    await world.sim.runFor(1_000);
    expect(saver.saved).toEqual([own]);
  });

  it('does not cause the deletion of the checkpoint that an install commits in its place', async () => {
    const { world, node, newestAgreed, roots } = await setUp('works', 'own', false);
    node.checkpointer.close(new SmaltiError('GROUP_CLOSED', 'the process has ended'));
    // Without a saver, the install can commit its manifest in the turn in which it first asks.
    node.begin({});
    const { data } = world.at(0).store;
    for (const [name, bytes] of data.parts) node.store.data.parts.set(name, bytes);
    expect(node.checkpointer.refuseInstall(newestAgreed())).toBeNull();
    node.store.commit(data.manifests[0] as Manifest, () => {});
    node.checkpointer.poll();
    await world.sim.runFor(1_000);
    expect(roots()).toEqual([newestAgreed().root]);
  });

  it('is saved before a later checkpoint overtakes the replay, if a crash interrupted the save', async () => {
    const { world, node, saver, write, newestAgreed, restart, own } = await setUp('hangs');
    node.applies = false;
    await write();
    saver.interrupted = [own];
    restart('');
    expect(node.checkpointer.refuseInstall(newestAgreed())).not.toBeNull();
    await world.sim.runFor(1_000);
    expect(saver.saved).toEqual([own]);
  });

  it.each([
    ['works', 2, 'DIVERGED'],
    ['fails', 1, 'DIVERGED'],
    ['hangs', 1, undefined],
  ] as const)(
    'that recurs stops the node after one attempt to save it, which %s',
    async (mode, saves, code) => {
      const { world, node, saver, write, newestAgreed, roots } = await setUp('works');
      node.checkpointer.installed(world.loaded(newestAgreed()));
      saver.mode = mode;
      await write();
      expect([saver.saved.length, node.failure?.code]).toEqual([saves, code]);
      expect(node.quarantined).not.toBeNull();
      expect(roots()).toHaveLength(2 - saves);
    },
  );
});
