import {
  type BondLimits,
  DEFAULT_BOND_LIMITS,
  type Lane,
  type Scheduler,
  type Transport,
} from '@smalti/core';
import { type Link, type LinkEvents, Switchboard, type SwitchboardDeps } from '@smalti/core/transport';

export interface LocalOptions extends Omit<SwitchboardDeps, 'limits' | 'connect'> {
  readonly listen: string;
  readonly advertise?: string;
  readonly limits?: Partial<BondLimits>;
}

/** The switchboards of this process, by address. */
const listening = new Map<string, Switchboard>();

export function localTransport({ listen, advertise, limits: given, ...ports }: LocalOptions): Transport {
  if (listening.has(listen)) throw new Error(`the address ${listen} is already in use`);
  const limits = { ...DEFAULT_BOND_LIMITS, ...given };
  const board = new Switchboard({
    ...ports,
    limits,
    connect(address, events) {
      const near: End = { events, controlBytes: 0 };
      const far: End = { events: null, controlBytes: 0 };
      const link = linkOf(address, near, far, ports.scheduler);
      ports.scheduler.nextTurn(() => {
        const peer = listening.get(address);
        if (peer === undefined) return link.close('LINK_LOST', `nothing listens on ${address}`);
        far.events = peer.accept(linkOf(listen, far, near, ports.scheduler));
        near.events?.opened();
      });
      return link;
    },
  });
  listening.set(listen, board);
  return {
    descriptor: { name: 'local', version: '1.0.0', contract: 'transport', contractVersion: 1 },
    address: advertise ?? listen,
    maxMessageBytes: limits.maxMessageBytes,
    attach: (credentials, events) => board.attach(credentials, events),
    async close() {
      if (listening.get(listen) === board) listening.delete(listen);
      board.close();
    },
  };
}

/** One end of a connection. `events` is null while that end is not connected. */
interface End {
  events: LinkEvents | null;
  controlBytes: number;
}

function linkOf(address: string, own: End, other: End, scheduler: Scheduler): Link {
  const waiting: Record<Lane, Uint8Array[]> = { control: [], bulk: [] };
  const queued = { control: 0, bulk: 0 };
  /** Delivers one frame. Control frames go first. */
  const deliver = (): void => {
    const lane = waiting.control.length > 0 ? 'control' : 'bulk';
    const frame = waiting[lane].shift() as Uint8Array;
    queued[lane] -= frame.length;
    if (lane === 'control') other.controlBytes += frame.length;
    other.events?.frame(lane, frame);
    if (queued[lane] === 0) own.events?.drained(lane);
  };
  return {
    address,
    send(lane, head, body) {
      // Copy the bytes, because the receiver owns the frame.
      const frame = new Uint8Array(head.length + body.length);
      frame.set(head);
      frame.set(body, head.length);
      waiting[lane].push(frame);
      queued[lane] += frame.length;
      scheduler.nextTurn(deliver);
    },
    queued: (lane) => queued[lane],
    received: () => own.controlBytes,
    binding: () => new Uint8Array(0),
    proven() {},
    forgotten() {},
    // The frames that are already queued arrive first.
    close: (code, detail) =>
      scheduler.nextTurn(() => {
        const [mine, theirs] = [own.events, other.events];
        own.events = other.events = null;
        mine?.closed(code, detail);
        theirs?.closed('LINK_LOST', 'the peer closed the link');
      }),
  };
}
