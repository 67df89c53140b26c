import { drawTarget, type Fault, pollUntil, resolveTarget } from './fault.ts';

/** A node is repeatedly disconnected and reconnected. */
export const flapping: Fault = {
  name: 'flapping',
  durationMs: [1_000, 5_000],
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    everyMs: Math.round(random.between(30, 700)),
  }),
  inject: (world, params) => {
    const { id } = resolveTarget(world, params);
    const { network } = world.sim;
    let cut = false;
    const set = (to: boolean): void => {
      cut = to;
      for (const other of world.ids) {
        if (other === id) continue;
        if (cut) network.cut(id, other);
        else network.heal(id, other);
      }
    };
    const stop = pollUntil(world, Number(params.everyMs), 'flap', () => set(!cut));
    return () => {
      stop();
      set(false);
    };
  },
};
