import { connect, type Socket } from 'node:net';
import type { Field } from '../field/field.ts';
import { clock } from '../nemeses/clock.ts';
import { diskFull } from '../nemeses/disk-full.ts';
import type { ActiveFault } from '../nemeses/nemesis.ts';

/** A long-lasting fault. */
export interface SoakFault {
  readonly name: string;
  begin(field: Field): Promise<ActiveFault>;
}

const SLOW_BYTES_PER_SECOND = 8 * 1024;
const IDLE_CLIENTS = 1_000;

/** The soak faults, in the order in which they run. */
export const SOAK_FAULTS: readonly SoakFault[] = [
  {
    name: 'a follower behind a slow link',
    begin: async (field) => {
      const [follower] = await field.followers();
      if (follower === undefined) throw new Error('nobody follows');
      field.namespaces.slow(follower.number, SLOW_BYTES_PER_SECOND);
      return {
        what: `${SLOW_BYTES_PER_SECOND} bytes a second reach ${follower.id}`,
        heal: () => field.namespaces.slow(follower.number, null),
      };
    },
  },
  {
    name: 'a full disk',
    begin: (field) => diskFull.inject(field, { nemesis: 'disk-full', variant: 'follower', picks: [0] }),
  },
  {
    name: 'a wrong clock',
    begin: (field) => clock.inject(field, { nemesis: 'clock', variant: 'ahead', picks: [1] }),
  },
  {
    name: `${IDLE_CLIENTS} idle clients`,
    begin: async (field) => {
      const sockets = await Promise.all(
        Array.from({ length: IDLE_CLIENTS }, (_, i) =>
          idleClient(field.subjects[i % field.subjects.length]?.node.resp ?? ''),
        ),
      );
      return {
        what: `${sockets.length} idle clients are connected`,
        heal: () => {
          for (const socket of sockets) socket.destroy();
        },
      };
    },
  },
];

function idleClient(address: string): Promise<Socket> {
  const [host, port] = address.split(':');
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port: Number(port) }, () => resolve(socket));
    socket.once('error', reject);
  });
}
