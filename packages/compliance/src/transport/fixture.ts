import type { BondLimits, Transport } from '@smalti/core';
import { ComplianceError, check } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import { type SocketHarness, START_AT, type TransportAbility, type TransportHarness } from './harness.ts';
import { Listeners } from './listeners.ts';
import { Member, type MemberOptions } from './member.ts';

const DEADLINE_MS = 10_000;
/** The time limit for `kill` and `dispose` of a harness, which may have more to stop than its transports. */
const STOP_DEADLINE_MS = 30_000;

/** Provides the cases with nodes, group members and waits with timeouts. */
export class TransportFixture {
  readonly harness: TransportHarness;
  readonly abilities: readonly TransportAbility[];
  readonly members: Member[] = [];
  readonly #transports = new Map<string, Transport>();
  readonly #waiters = new Set<() => void>();
  readonly #listeners = new Map<string, Listeners>();
  #disposal: Promise<void> | null = null;

  constructor(harness: TransportHarness, abilities: readonly TransportAbility[]) {
    this.harness = harness;
    this.abilities = abilities;
  }

  /** Starts a node. */
  start(name: string, limits?: Partial<BondLimits>): Promise<Transport> {
    return this.#start(name, () => this.harness.start(name, limits));
  }

  /** Starts a node with the option `advertise`. Skips the case if the harness cannot. */
  startAdvertising(name: string, advertise: string): Promise<Transport> {
    const reason = 'the harness cannot pass advertise: add startAdvertising to it, or use socketTransport';
    return this.#start(name, () => this.harness.startAdvertising?.(name, advertise) ?? skip(reason));
  }

  /** Starts a node that listens on `address`. Skips the case if the harness cannot. */
  startAt(name: string, address: string): Promise<Transport> {
    const harness: Partial<SocketHarness> = this.harness;
    const reason = 'this case needs the harness of socketTransport';
    return this.#start(name, () => harness[START_AT]?.(name, address) ?? skip(reason));
  }

  /** Returns the servers that were opened while a node started. */
  listenersOf(name: string): Listeners {
    const listeners = this.#listeners.get(name) ?? new Listeners();
    this.#listeners.set(name, listeners);
    return listeners;
  }

  /**
   * Disposes of the harness, once.
   * @throws ComplianceError if a transport does not close in time.
   */
  async dispose(deadlineMs: number = STOP_DEADLINE_MS): Promise<void> {
    this.#disposal ??= this.#awaitClose(this.harness.dispose(), deadlineMs);
    try {
      await this.#disposal;
    } finally {
      for (const listeners of this.#listeners.values()) listeners.unref();
    }
  }

  /** Calls `listener` once the `close` of a running node's transport has settled. */
  onClosed(name: string, listener: () => void): void {
    const transport = this.#transportOf(name);
    const close = transport.close.bind(transport);
    // Unlike an assignment, this does not throw if the transport is frozen.
    Reflect.set(transport, 'close', () => Promise.resolve(close()).finally(listener));
  }

  /** Returns the address of a running node. */
  addressOf(name: string): string {
    return this.#transportOf(name).address;
  }

  /** Opens a group on a node. */
  join(name: string, options: MemberOptions = {}): Member {
    return this.joinAs(name, name, options);
  }

  /** Opens a group on a node, with a member name that differs from the node's. */
  joinAs(node: string, name: string, options: MemberOptions): Member {
    const changed = (): void => {
      for (const recheck of [...this.#waiters]) recheck();
    };
    const member = new Member(this.#transportOf(node), name, options, changed);
    this.members.push(member);
    return member;
  }

  /** Starts a node with one member. */
  async member(name: string, options: MemberOptions = {}, limits?: Partial<BondLimits>): Promise<Member> {
    await this.start(name, limits);
    return this.join(name, options);
  }

  /** Starts two members, and waits until `a` has dialled `b` and they have a bond (peer connection). */
  async pair(limits?: Partial<BondLimits>): Promise<[a: Member, b: Member]> {
    const a = await this.member('a', {}, limits);
    const b = await this.member('b', {}, limits);
    a.dial(this.addressOf('b'));
    await this.until('a and b have a bond', () => a.peers.length === 1 && b.peers.length === 1);
    return [a, b];
  }

  /**
   * Breaks every connection.
   * @throws ComplianceError if `break` is not declared.
   */
  breakLinks(): void {
    this.#requireAbility('break');
    this.harness.breakLinks();
  }

  /**
   * Stops a node abruptly.
   * @throws ComplianceError if `kill` is not declared.
   */
  async kill(name: string): Promise<void> {
    this.#requireAbility('kill');
    this.#transports.delete(name);
    await this.#awaitClose(this.harness.kill(name), STOP_DEADLINE_MS);
  }

  /**
   * Waits until the condition holds, checking it after each event.
   * @throws ComplianceError on timeout.
   */
  async until(what: string, holds: () => boolean, deadlineMs: number = DEADLINE_MS): Promise<void> {
    const wait = new Promise<void>((resolve, reject) => {
      const end = (settle: () => void): void => {
        timer.cancel();
        this.#waiters.delete(recheck);
        settle();
      };
      const recheck = (): void => {
        if (this.members.some(({ violation }) => violation !== null) || holds()) end(resolve);
      };
      const timer = this.harness.clock.setTimer(deadlineMs, () => {
        end(() =>
          reject(
            new ComplianceError(
              `timed out after ${deadlineMs} ms waiting for: ${what}; ${this.#describeState()}`,
            ),
          ),
        );
      });
      this.#waiters.add(recheck);
      recheck();
    });
    await this.harness.drive(wait);
    this.checkInvariants();
  }

  /** Lets time pass, to check that nothing happens. */
  async sleep(ms: number): Promise<void> {
    await this.harness.drive(new Promise<void>((resolve) => void this.harness.clock.setTimer(ms, resolve)));
    this.checkInvariants();
  }

  /** @throws ComplianceError if an event has violated the contract. */
  checkInvariants(): void {
    for (const { violation } of this.members) check(violation === null, violation ?? '');
  }

  async #start(name: string, start: () => Promise<Transport>): Promise<Transport> {
    const transport = await this.listenersOf(name).watch(() => this.harness.drive(start()));
    this.#transports.set(name, transport);
    return transport;
  }

  /** Waits for a method of the harness that calls a transport's `close`. */
  #awaitClose(closing: Promise<void>, deadlineMs: number): Promise<void> {
    const message = `the transport's close() still waits after ${deadlineMs} ms, which would hang the stop of a node: destroy the open connections, including idle ones that are no peers, instead of waiting for them. If the harness closes a server of its own, the same rule applies to that server`;
    return this.harness.drive(
      new Promise<void>((resolve, reject) => {
        const timer = this.harness.clock.setTimer(deadlineMs, () => reject(new ComplianceError(message)));
        void closing.then(resolve, reject).then(() => timer.cancel());
      }),
    );
  }

  #requireAbility(ability: TransportAbility): void {
    check(this.abilities.includes(ability), `this needs the ability ${ability}: declare it`);
  }

  #transportOf(name: string): Transport {
    const transport = this.#transports.get(name);
    check(transport !== undefined, `node ${name} runs`);
    return transport;
  }

  #describeState(): string {
    const lines = this.members.map(({ name, peers, refusals, closedBonds, unsent }) => {
      const [refusal, end] = [refusals.at(-1), closedBonds.at(-1)?.reason];
      return [
        `${name} has [${peers.join(' ')}]`,
        ...(refusal ? [`was refused with ${refusal.code}: ${refusal.detail}`] : []),
        ...(end ? [`lost a bond with ${end.code}: ${end.detail}`] : []),
        ...(unsent > 0 ? [`had ${unsent} messages refused by send`] : []),
      ].join(' and ');
    });
    return lines.join('; ');
  }
}
