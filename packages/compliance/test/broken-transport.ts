import type {
  Bond,
  BondCredentials,
  BondEvents,
  BondLimits,
  Lane,
  Transport,
  TransportGroup,
} from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { memoryHub } from '@smalti/transport-memory';
import type { TransportAbility, TransportFactory } from '../src/index.ts';

/** The bugs that can be planted in the transport. */
export interface Bugs {
  /** Loses every fiftieth message. */
  readonly loses?: boolean;
  readonly repeats?: boolean;
  /** Swaps each pair of consecutive messages. */
  readonly swaps?: boolean;
  /** Changes a byte of long messages. */
  readonly damages?: boolean;
  /** Passes the sender's buffer to the receiver without copying it. */
  readonly shares?: boolean;
  /** Accepts oversized messages, and loses them. */
  readonly takesAnything?: boolean;
  /** Ends the bond at the first message. */
  readonly hangsUp?: boolean;
  /** Drops each message after number 65,535 on a bond. */
  readonly countsIn16Bits?: boolean;
  /** Dials in only 64 groups. */
  readonly limitsGroups?: boolean;
  /** Never emits `writable`. */
  readonly neverWritable?: boolean;
  /** Emits events after the group was closed. */
  readonly speaksAfterClose?: boolean;
  /** Reports the end of a bond (peer connection) synchronously, within the call that ended it. */
  readonly reenters?: boolean;
  /** Does not report the end of bonds (peer connections). */
  readonly hidesEnds?: boolean;
  /** Refuses without a useful reason. */
  readonly refusesWithoutReason?: boolean;
  /** The promise of `close` never settles. */
  readonly neverCloses?: boolean;
  /** The transport's descriptor claims that the plugin is a store. */
  readonly liesAboutItself?: boolean;
}

/** The memory transport in a simulation, with planted bugs. */
export function brokenTransport(
  bugs: Bugs = {},
  abilities: readonly TransportAbility[] = ['kill', 'break'],
): TransportFactory {
  return {
    abilities,
    async create() {
      const sim = new Simulation({ network: { delay: [0.2, 3], bytesPerMs: 500_000 } });
      const rest = sim.node('the test').ports;
      const hub = memoryHub({ ...rest, medium: sim.network });
      const nodes = new Map<string, Transport>();
      return {
        ...rest,
        async start(name: string, limits?: Partial<BondLimits>) {
          const node = sim.findNode(name) ?? sim.node(name);
          const bare = hub.transport(name, node.running ? node.ports : node.restart(), limits);
          const transport = new BrokenTransport(bare, bugs);
          nodes.set(name, transport);
          return transport;
        },
        addressOf: (name) => name,
        async kill(name) {
          sim.findNode(name)?.kill();
          hub.kill(name);
          nodes.delete(name);
        },
        breakLinks() {
          for (const a of nodes.keys()) for (const b of nodes.keys()) if (a < b) sim.network.reset(a, b);
        },
        drive: (work) => sim.complete(work),
        async dispose() {
          for (const transport of nodes.values()) await transport.close();
        },
      };
    },
  };
}

/** The sent buffers by content, so that the `shares` bug can hand the same buffer to the receiver. */
const sentBytes = new Map<string, Uint8Array>();

class BrokenTransport implements Transport {
  readonly #inner: Transport;
  readonly #bugs: Bugs;
  #groupCount = 0;

  constructor(bare: Transport, bugs: Bugs) {
    this.#inner = bare;
    this.#bugs = bugs;
  }

  get descriptor(): Transport['descriptor'] {
    const { descriptor } = this.#inner;
    return this.#bugs.liesAboutItself ? { ...descriptor, contract: 'log-store' } : descriptor;
  }

  get address(): string {
    return this.#inner.address;
  }

  get maxMessageBytes(): number {
    return this.#inner.maxMessageBytes;
  }

  attach(credentials: BondCredentials, events: BondEvents): TransportGroup {
    const bugs = this.#bugs;
    const bonds = new WeakMap<Bond, Bond>();
    const wrap = (bond: Bond): Bond => {
      const known = bonds.get(bond) ?? this.#wrapBond(bond);
      bonds.set(bond, known);
      return known;
    };
    let held: (() => void) | null = null;
    let count = 0;
    const mayDial = !bugs.limitsGroups || this.#groupCount++ < 64;
    const group = this.#inner.attach(credentials, {
      bonded: (bond) => events.bonded(wrap(bond)),
      message: (bond, lane, bytes) => {
        count += 1;
        if (bugs.hangsUp) return bond.close('BAD_MESSAGE', 'a planted error');
        if (bugs.countsIn16Bits && count > 65_535) return;
        if (bugs.loses && count % 50 === 0) return;
        if (bugs.damages && bytes.length > 1000) bytes[500] = (bytes[500] ?? 0) ^ 1;
        const given = bugs.shares ? (sentBytes.get(String(bytes)) ?? bytes) : bytes;
        const report = (): void => events.message(wrap(bond), lane, given);
        if (bugs.swaps && held === null) {
          held = report;
          return;
        }
        report();
        held?.();
        held = null;
        if (bugs.repeats) report();
      },
      writable: (bond, lane) => {
        if (!bugs.neverWritable) events.writable(wrap(bond), lane);
      },
      unbonded: (bond, reason) => {
        if (!bugs.hidesEnds) events.unbonded(wrap(bond), reason);
      },
      refused: (refusal) =>
        events.refused(bugs.refusesWithoutReason ? { ...refusal, detail: 'no' } : refusal),
    });
    return {
      get bonds() {
        return group.bonds.map(wrap);
      },
      dial: (address) => (mayDial ? group.dial(address) : undefined),
      undial: (address) => group.undial(address),
      close: () => {
        const [bond] = group.bonds;
        group.close();
        const reason = { code: 'DEPARTED', detail: 'closed: by us' } as const;
        if (bond === undefined) return;
        if (bugs.reenters) events.unbonded(wrap(bond), reason as never);
        if (bugs.speaksAfterClose) queueMicrotask(() => events.unbonded(wrap(bond), reason as never));
      },
    };
  }

  async close(): Promise<void> {
    await this.#inner.close();
    if (this.#bugs.neverCloses) await new Promise(() => {});
  }

  #wrapBond(bond: Bond): Bond {
    const { takesAnything, shares } = this.#bugs;
    return {
      peer: bond.peer,
      group: bond.group,
      protocol: bond.protocol,
      send: (lane: Lane, bytes: Uint8Array) => {
        if (shares && bytes.length < 1000) sentBytes.set(String(bytes), bytes);
        return bond.send(lane, bytes) || (takesAnything === true && bytes.length > 1_000_000);
      },
      queued: (lane) => bond.queued(lane),
      close: (reason, detail) => bond.close(reason, detail),
    };
  }
}
