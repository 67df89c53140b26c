import {
  decodeHandshake,
  encodeHandshake,
  type HandshakeMessage,
} from '../../src/building-blocks/transport/index.ts';
import {
  type Bond,
  type BondCredentials,
  type BondEvents,
  type BondLimits,
  type Clock,
  DEFAULT_BOND_LIMITS,
  type Lane,
  type Link,
  type LinkEvents,
  type Refusal,
  Switchboard,
  silentLogger,
  type TransportGroup,
} from '../../src/index.ts';
import { nodeHasher as hasher } from '../node-hasher.ts';
import { random } from './parties.ts';

/** A clock that only the test advances. */
export class ManualClock implements Clock {
  #now = 0;
  readonly #timers = new Set<{ at: number; fire: () => void }>();

  now(): number {
    return this.#now;
  }

  wallNow(): number {
    return this.#now;
  }

  setTimer(delayMs: number, fire: () => void): { cancel(): void } {
    const timer = { at: this.#now + delayMs, fire };
    this.#timers.add(timer);
    return { cancel: () => void this.#timers.delete(timer) };
  }

  advance(ms: number): void {
    const end = this.#now + ms;
    for (;;) {
      const [next] = [...this.#timers].sort((a, b) => a.at - b.at);
      if (!next || next.at > end) break;
      this.#timers.delete(next);
      this.#now = next.at;
      next.fire();
    }
    this.#now = end;
  }
}

/** A link whose other side is the test. */
export class ManualLink implements Link {
  readonly address: string;
  readonly sent: Uint8Array[] = [];
  readonly waiting: Record<Lane, number> = { control: 0, bulk: 0 };
  events: LinkEvents | null = null;
  end: Refusal['code'] | null = null;

  constructor(address: string) {
    this.address = address;
  }

  binding(): Uint8Array {
    return new Uint8Array(0);
  }

  send(_lane: Lane, head: Uint8Array, body: Uint8Array): void {
    this.sent.push(Uint8Array.from([...head, ...body]));
  }

  queued(lane: Lane): number {
    return this.waiting[lane];
  }

  received(): number {
    return 0;
  }

  proven(): void {}

  forgotten(): void {}

  close(code: Refusal['code'], detail: string): void {
    this.end = code;
    this.events?.closed(code, detail);
  }

  /** Delivers a handshake message from the peer on a channel. */
  deliver(channel: number, message: HandshakeMessage): void {
    this.events?.frame('control', Uint8Array.from([0, channel, ...encodeHandshake(message)]));
  }

  /** Returns the last handshake message sent on a channel. */
  lastSent(channel: number): HandshakeMessage | null {
    const last = this.sent.findLast((frame) => frame[0] === 0 && frame[1] === channel);
    return last ? decodeHandshake(last.subarray(2)) : null;
  }
}

/** A switchboard with one group. The test plays all peers. */
export class SwitchboardHarness implements BondEvents {
  readonly clock = new ManualClock();
  readonly board: Switchboard;
  readonly group: TransportGroup;
  /** The links with their addresses, newest last. */
  readonly links: ManualLink[] = [];
  readonly refusals: Refusal[] = [];
  readonly errors: string[] = [];
  readonly writables: Lane[] = [];
  /** Records the bonds that were made and ended, each with the first digit of the peer's boot nonce. */
  readonly events: string[] = [];
  /** The peers that did not confirm a pulse (coalesced heartbeat). */
  readonly objections: string[] = [];

  constructor(credentials: BondCredentials, limits: Partial<BondLimits> = {}) {
    this.board = new Switchboard({
      clock: this.clock,
      scheduler: { endOfTurn: (work) => queueMicrotask(work), nextTurn: (work) => queueMicrotask(work) },
      random,
      hasher,
      logger: { ...silentLogger, error: (text) => void this.errors.push(text) },
      limits: { ...DEFAULT_BOND_LIMITS, pingMs: 0, ...limits },
      connect: (address, events) => {
        const link = new ManualLink(address);
        link.events = events;
        this.links.push(link);
        return link;
      },
    });
    this.group = this.board.attach(credentials, this);
  }

  get peers(): string[] {
    return this.group.bonds.map(({ peer }) => peer.id as string);
  }

  /** Accepts an incoming connection. */
  accept(): ManualLink {
    const link = new ManualLink('somewhere:1');
    link.events = this.board.accept(link);
    return link;
  }

  /** Returns the newest link dialled to the address, once it is established. */
  async dialled(address: string): Promise<ManualLink> {
    await this.settle();
    const link = this.links.findLast((each) => each.address === address);
    if (!link) throw new Error(`${address} was not dialled`);
    link.events?.opened();
    return link;
  }

  /** Runs the callbacks that wait for the end of the event loop turn. */
  async settle(): Promise<void> {
    for (let i = 0; i < 5; i++) await Promise.resolve();
  }

  bonded({ peer }: Bond): void {
    this.events.push(`bonded ${peer.boot[0]}`);
  }

  message(): void {}

  writable(_bond: Bond, lane: Lane): void {
    this.writables.push(lane);
  }

  objected({ peer }: Bond): void {
    this.objections.push(peer.id);
  }

  unbonded({ peer }: Bond): void {
    this.events.push(`unbonded ${peer.boot[0]}`);
  }

  refused(refusal: Refusal): void {
    this.refusals.push(refusal);
  }
}
