import type { ClientSocket, SocketEvents } from '@smalti/client/internal';
import type { SimNode, SimProcess } from '@smalti/simulator';
import type { VirtualTime } from './virtual-time.ts';

/**
 * Serves a new connection, and returns the callbacks of the server's end. An error refuses the connection,
 * and reaches the client.
 */
export type Accept = (socket: ClientSocket) => Omit<SocketEvents, 'opened'> | Error;

/** One end of a connection. `events` is null before the server has accepted, and after the end has closed. */
interface SocketEnd {
  readonly process: SimProcess;
  events: Omit<SocketEvents, 'opened'> | null;
}

/**
 * The connections between clients and nodes. They use the simulated network that also carries Raft, and break
 * with its links.
 */
export class TestSockets {
  readonly #time: VirtualTime;
  readonly #listeners = new Map<string, { readonly process: SimProcess; readonly accept: Accept }>();
  readonly #connections = new Set<readonly [SocketEnd, SocketEnd]>();

  constructor(time: VirtualTime) {
    this.#time = time;
    time.simulation.network.onCut((...hosts) => {
      for (const ends of this.#connections) {
        if (!ends.every(({ process }) => hosts.includes(process.node))) continue;
        this.#connections.delete(ends);
        for (const end of ends) end.process.post(0, 'socket reset', () => closeEnd(end));
      }
    });
  }

  /** Accepts connections at `address` for as long as the host's current process lives. */
  listen({ process }: SimNode, address: string, accept: Accept): void {
    this.#listeners.set(address, { process, accept });
  }

  dial({ process }: SimNode, address: string, events: SocketEvents): ClientSocket {
    const near: SocketEnd = { process, events };
    const listener = this.#listeners.get(address);
    if (listener?.process.alive !== true) {
      process.post(0, 'socket refused', () => closeEnd(near, new Error('the node is not running')));
      this.#time.wake();
      return { send() {}, close() {} };
    }
    const far: SocketEnd = { process: listener.process, events: null };
    const ends = [near, far] as const;
    this.#connections.add(ends);
    const close = (from: SocketEnd, to: SocketEnd, refusal?: Error): void =>
      this.#transmit(from, to, 0, () => {
        closeEnd(to, refusal);
        this.#transmit(to, from, 0, () => {
          this.#connections.delete(ends);
          closeEnd(from);
        });
      });
    const socketOf = (from: SocketEnd, to: SocketEnd): ClientSocket => ({
      send: (bytes) => {
        const copy = new Uint8Array(bytes);
        this.#transmit(from, to, copy.length, () => to.events?.received(copy));
      },
      close: () => close(from, to),
    });
    this.#transmit(near, far, 0, () => {
      const accepted = listener.accept(socketOf(far, near));
      if (accepted instanceof Error) return close(far, near, accepted);
      far.events = accepted;
      this.#transmit(far, near, 0, () => near.events !== null && events.opened());
    });
    return socketOf(near, far);
  }

  #transmit(from: SocketEnd, to: SocketEnd, bytes: number, deliver: () => void): void {
    if (!from.process.alive) return;
    const { network } = this.#time.simulation;
    network.carry(from.process.node, to.process.node, bytes, () => to.process.run('socket', deliver));
    this.#time.wake();
  }
}

function closeEnd(end: SocketEnd, refusal?: Error): void {
  const { events } = end;
  end.events = null;
  events?.closed(refusal);
}
