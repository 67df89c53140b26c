import { setTimeout as pause } from 'node:timers/promises';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import { formatIds, type Nemesis, pick, selectVictims } from './nemesis.ts';

const REPEATED_KILLS = 3;

/** Sends SIGKILL, or occasionally SIGTERM, and later restarts the node on the same directory. */
export const kill: Nemesis = {
  async inject(cluster, { variant, picks }) {
    if (variant === 'told to stop') return stopGracefully(pick(cluster.nodes, picks[0]));
    if (variant === 'again and again') return killRepeatedly(pick(cluster.nodes, picks[0]), picks);
    const killed = await selectVictims(cluster, variant, picks);
    await Promise.all(killed.map((node) => node.kill()));
    return {
      description: `killed ${formatIds(killed)}`,
      heal: async () => {
        await Promise.all(killed.map((node) => node.restart()));
      },
    };
  },
};

/** Kills the node again while it reads its log or connects to its peers. */
async function killRepeatedly(victim: ChaosNode, picks: readonly number[]) {
  for (let i = 0; i < REPEATED_KILLS; i++) {
    await victim.kill();
    victim.launch();
    await pause(900 * (picks[i + 1] ?? 0));
  }
  await victim.kill();
  return { description: `killed ${victim.id} ${REPEATED_KILLS + 1} times`, heal: () => victim.restart() };
}

async function stopGracefully(victim: ChaosNode) {
  await victim.stop();
  return { description: `told ${victim.id} to stop`, heal: () => victim.restart() };
}
