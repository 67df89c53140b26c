import { drawCancellation } from './cancellation.ts';
import type { Workload } from './workload.ts';

/** How long impatient clients wait, in milliseconds. */
const SHORT_TIMEOUT_MS = 60;

/** Clients that cancel before they get a response, or before they call. */
export const cancelledCalls: Workload = {
  name: 'impatience',
  everyMs: [100, 800],
  act: (clients) => {
    const { random } = clients;
    const cancellation = drawCancellation(clients, 1, SHORT_TIMEOUT_MS);
    if (random.chance(0.4)) clients.read(undefined, undefined, cancellation.signal);
    else
      clients.send((commands, options, group) =>
        group.executeMany(commands, { ...options, ...cancellation }),
      );
    if (random.chance(0.1))
      clients
        .pickNode()
        ?.live?.checkpoints.take(cancellation.signal)
        .catch(() => {});
  },
};
