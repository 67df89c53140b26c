import { check } from '../suite/expect.ts';
import type { Scene, SyncBench } from './bench.ts';
import type { SyncCase } from './case-list.ts';

const requires = ['checkpoints'] as const;

/** Creates a scene in which the lagging node is missing entries that every peer has pruned. */
async function pruned(bench: SyncBench): Promise<Scene> {
  const scene = await bench.gap({ checkpoints: true, entries: 300, bytes: 400 });
  const { cluster } = scene;
  const last = cluster.member(scene.joiner).logs[0]?.last.index ?? 0;
  await cluster.until("logs are pruned beyond the node's last entry", () =>
    scene.others().every((id) => (cluster.member(id).logs[0]?.base.index ?? 0) > last),
  );
  return scene;
}

function installed({ cluster, joiner }: Scene): void {
  const base = cluster.member(joiner).logs[0]?.base.index ?? 0;
  check(base > 0, `${joiner} installed no checkpoint: its log starts at ${base + 1}\n${cluster.show()}`);
}

/** Cases in which the log has been pruned, so that the lagging node must install a checkpoint. */
export const checkpointCases: readonly SyncCase[] = [
  {
    id: 'pruned',
    title: 'installs a checkpoint when the log was pruned, and continues with the later entries',
    requires,
    async run(bench) {
      const scene = await pruned(bench);
      await scene.boot();
      await scene.equal();
      installed(scene);
      const { done } = scene.cluster.totals(scene.joiner);
      check(done > 0, `no session finished\n${scene.cluster.show()}`);
    },
  },
  {
    id: 'pruned-wiped',
    title: 'installs a checkpoint on a node that has lost its disk',
    requires,
    async run(bench) {
      const scene = await pruned(bench);
      scene.cluster.wipe(scene.joiner);
      await scene.boot();
      await scene.equal();
      installed(scene);
    },
  },
  {
    id: 'pruned-killed',
    title: 'catches up although the node is killed repeatedly, at any point',
    requires,
    async run(bench) {
      const scene = await pruned(bench);
      const { cluster, joiner } = scene;
      for (const ms of [40, 80, 120, 160, 240, 320, 480]) {
        await cluster.boot(joiner);
        await cluster.sim.runFor(ms);
        cluster.kill(joiner);
      }
      await scene.boot();
      await scene.equal();
      installed(scene);
    },
  },
  {
    id: 'pruned-providers',
    title: 'catches up although its providers and the leader are killed one after the other',
    requires,
    async run(bench) {
      const scene = await pruned(bench);
      const { cluster } = scene;
      await scene.boot();
      for (let i = 0; i < 3; i++) {
        await cluster.sim.runFor(150);
        const who = i === 1 ? (await cluster.untilLeader()).id : scene.provider();
        cluster.kill(who);
        await cluster.sim.runFor(400);
        await cluster.boot(who);
      }
      await scene.equal();
      installed(scene);
    },
  },
];
