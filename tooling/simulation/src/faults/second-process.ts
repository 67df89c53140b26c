import { toPeerId } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { SimProcess, SimRandom } from '@smalti/simulator';
import { openWal } from '@smalti/storage-wal';
import type { Member } from '../world/member.ts';
import { boundsOf } from '../world/settings.ts';
import type { World } from '../world/world.ts';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** A second process is started on a running node's directory. It must detect the first and change nothing. */
export const secondProcess: Fault = {
  name: 'second start',
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.condition !== 'up') return null;
    startSecondProcess(world, member);
    return noUndo;
  },
};

function startSecondProcess(world: World, { id, sim }: Member): void {
  const process = new SimProcess(world.sim, `${id}, started twice`, 1, sim.wall);
  const end = (): void => {
    unlisten();
    process.kill();
    sim.disk.kill(process);
  };
  // Once the first process is gone, the second may legitimately take the directory.
  const unlisten = sim.onCrash(end);
  const { clock, scheduler } = process;
  const ports = { clock, scheduler, random: new SimRandom(`${id} twice`), hasher: nodeHasher };
  const disk = sim.disk.forProcess(process);
  const { segmentBytes } = boundsOf(world.settings);
  openWal({ ...ports, disk, node: toPeerId(id), options: { segmentBytes } }, (error) => {
    if (error === null)
      world.oracle.violate(
        'a directory is open in only one process',
        `${id} runs, and another process opened its log`,
      );
    end();
  });
}
