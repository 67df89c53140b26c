import type { Results } from './clients.ts';
import type { Workload } from './workload.ts';

/** Short-lived clients that pipeline a few writes and then leave. */
export const handles: Workload = {
  name: 'handles',
  everyMs: [100, 900],
  act: (clients) => {
    const { random, world } = clients;
    const member = clients.pickNode();
    const handle = member?.live?.handle();
    if (handle === undefined) return;
    let last = 0;
    const count = 1 + random.below(4);
    for (let i = 0; i < count; i++) {
      clients.send(
        async (commands, options): Promise<Results> => {
          const done = await handle.executeMany(commands, options);
          if (done.first <= last)
            world.oracle.violate('a handle keeps its order', `${done.first} was answered after ${last}`);
          last = done.last;
          return done;
        },
        { member, op: random.chance(0.1) ? 'refuse' : 'append' },
      );
    }
    const timeoutMs = random.pick([1, 200, 1_500]);
    handle.ready({ timeoutMs, bytes: random.pick([0, 1_000, 1_000_000]) }).catch(() => {});
    if (random.chance(0.8)) handle.close().catch(() => {});
  },
};
