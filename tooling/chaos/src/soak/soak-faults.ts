import { connect, type Socket } from 'node:net';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import { clock } from '../nemeses/clock.ts';
import { diskFull } from '../nemeses/disk-full.ts';
import type { ActiveFault } from '../nemeses/nemesis.ts';

/** A long-lasting fault. */
export interface SoakFault {
  readonly name: string;
  begin(cluster: ChaosCluster): Promise<ActiveFault>;
}

const SLOW_BYTES_PER_SECOND = 8 * 1024;
const IDLE_CLIENTS = 1_000;

/** The soak faults, in the order in which they run. */
export const SOAK_FAULTS: readonly SoakFault[] = [
  {
    name: 'a follower behind a slow link',
    begin: async (cluster) => {
      const [follower] = await cluster.followers();
      if (follower === undefined) throw new Error('nobody follows');
      cluster.namespaces.throttle(follower.number, SLOW_BYTES_PER_SECOND);
      return {
        description: `${SLOW_BYTES_PER_SECOND} bytes a second reach ${follower.id}`,
        heal: () => cluster.namespaces.throttle(follower.number, null),
      };
    },
  },
  {
    name: 'a full disk',
    begin: (cluster) => diskFull.inject(cluster, { nemesis: 'disk-full', variant: 'follower', picks: [0] }),
  },
  {
    name: 'a wrong clock',
    begin: (cluster) => clock.inject(cluster, { nemesis: 'clock', variant: 'ahead', picks: [1] }),
  },
  {
    name: `${IDLE_CLIENTS} idle clients`,
    begin: async (cluster) => {
      const sockets = await Promise.all(
        Array.from({ length: IDLE_CLIENTS }, (_, i) =>
          openIdleSocket(cluster.nodes[i % cluster.nodes.length]?.server.resp ?? ''),
        ),
      );
      return {
        description: `${sockets.length} idle clients are connected`,
        heal: () => {
          for (const socket of sockets) socket.destroy();
        },
      };
    },
  },
];

function openIdleSocket(address: string): Promise<Socket> {
  const [host, port] = address.split(':');
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port: Number(port) }, () => resolve(socket));
    socket.once('error', reject);
  });
}
