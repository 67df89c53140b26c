import type {
  Bond,
  BondCredentials,
  BondEvents,
  Refusal,
  TransportGroup,
} from '../../../contracts/transport/transport.ts';
import type { MemberKey } from '../../../vocabulary/ids.ts';
import { groupsOf, keysOf } from '../handshake/checks.ts';
import type { BondChannel } from './bond-channel.ts';
import { BondEventQueue } from './bond-event-queue.ts';
import { BondTable, keyOfPeer } from './bond-table.ts';
import { Dial } from './dial.ts';
import type { Switchboard } from './switchboard.ts';

/**
 * A {@link TransportGroup}: one group's bonds (peer connections) and connection attempts on a
 * {@link Switchboard}.
 */
export class AttachedGroup implements TransportGroup {
  readonly credentials: BondCredentials;
  readonly table: BondTable;
  readonly line: BondEventQueue;
  readonly #switchboard: Switchboard;
  readonly #dials = new Map<string, Dial>();
  #closed = false;

  constructor(board: Switchboard, credentials: BondCredentials, events: BondEvents) {
    // Report invalid credentials to the caller now, instead of failing every handshake later.
    keysOf(credentials);
    groupsOf(credentials);
    this.#switchboard = board;
    this.credentials = credentials;
    this.table = new BondTable(board.parts.clock, board.parts.limits.probeMs);
    this.line = new BondEventQueue(board.parts.scheduler, events);
  }

  get network(): string {
    return this.credentials.network;
  }

  get closed(): boolean {
    return this.#closed;
  }

  get bonds(): readonly Bond[] {
    return this.table.bonds;
  }

  dial(address: string, { mayBeAbsent = false } = {}): void {
    this.#switchboard.refusals.allowAbsence(this, address, mayBeAbsent);
    if (this.#closed || this.#dials.has(address)) return;
    const { clock, random, limits } = this.#switchboard.parts;
    const attempt = (dial: Dial): void => this.#switchboard.open(this, dial);
    const reached = (): void => this.#switchboard.refusals.reached(this, address);
    const dial = new Dial({ address, clock, random, limits, attempt, reached });
    this.#dials.set(address, dial);
    // Defer the dial, so that a transport that fails immediately cannot report the failure from inside this
    // call.
    this.#switchboard.parts.scheduler.endOfTurn(() => dial.start());
  }

  undial(address: string): void {
    this.#dials.get(address)?.stop();
    this.#dials.delete(address);
    this.#switchboard.refusals.allowAbsence(this, address, false);
  }

  readonly nodeAt?: (address: string) => MemberKey | null = (address) => {
    const node = this.#dials.get(address)?.node ?? null;
    return node === 'self' ? keyOfPeer(this.credentials.local()) : node;
  };

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.line.stop();
    for (const dial of this.#dials.values()) dial.stop();
    this.#dials.clear();
    for (const bond of [...this.table.bonds])
      bond.close('DEPARTED', 'the node is leaving the group or shutting down');
    this.#switchboard.left(this);
  }

  /** Registers a bond after a successful handshake. */
  bonded(bond: BondChannel): void {
    const replaced = this.table.add(bond);
    replaced?.close('LINK_LOST', 'replaced by a newer connection from the same process');
    if (!this.#closed) this.line.bonded(bond);
  }

  /** Removes a bond that either side has ended. */
  unbonded(bond: BondChannel, reason: Refusal): void {
    this.table.remove(bond);
    this.line.unbonded(bond, reason);
    const key: MemberKey = keyOfPeer(bond.peer);
    if (this.table.get(key)) return;
    for (const dial of this.#dials.values()) dial.bondEnded(key);
  }
}
