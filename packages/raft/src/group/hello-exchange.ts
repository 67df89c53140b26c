import type { Bond } from '@smalti/core';
import type { Greeting } from '@smalti/wire';
import type { PeerWire } from '../peers/peer-wire.ts';
import type { GroupMarks } from '../rollback/generation-exchange.ts';

/** The first group protocol version that has greetings (hello messages). */
const GREETING_SINCE = 2;

/**
 * Exchanges the greeting (hello message) with which both sides open every peer connection. Until a peer's greeting arrives, nothing else
 * is sent to that peer or accepted from it.
 */
export class Greetings {
  readonly #wire: Pick<PeerWire, 'sendControl'>;
  readonly #own: () => Pick<Greeting, 'founders' | 'ephemeral'>;
  readonly #marks: Pick<GroupMarks, 'greeting'>;
  readonly #machine: string;
  readonly #received = new WeakMap<Bond, Greeting>();

  /**
   * @param own returns the fields that describe this node.
   * @param machine the signature of this node's state machine.
   */
  constructor(
    wire: Pick<PeerWire, 'sendControl'>,
    own: () => Pick<Greeting, 'founders' | 'ephemeral'>,
    marks: Pick<GroupMarks, 'greeting'>,
    machine: string,
  ) {
    this.#machine = machine;
    this.#marks = marks;
    this.#wire = wire;
    this.#own = own;
  }

  /** @returns true if the peer will send a greeting too. Older releases do not. */
  greet(bond: Bond): boolean {
    if (bond.protocol < GREETING_SINCE) return false;
    const greeting = {
      type: 'greeting',
      ...this.#marks.greeting(bond),
      ...this.#own(),
      machine: this.#machine,
    } as const;
    if (!this.#wire.sendControl(bond, greeting))
      bond.close('LINK_LOST', 'the send buffer had no space for a hello message');
    return true;
  }

  /**
   * @returns false if the peer has already sent a greeting, or if it runs another state machine. In the second case, the connection is
   * closed.
   */
  received(bond: Bond, greeting: Greeting): boolean {
    if (this.#received.has(bond)) return false;
    // Compare the state machines explicitly. The derived group id includes the machine's signature, but the `group` option overrides
    // that id.
    const { machine = this.#machine } = greeting;
    if (machine !== this.#machine) {
      bond.close(
        'UNKNOWN_GROUP',
        `the state machines differ: ${bond.peer.id} runs ${machine.slice(0, 200)}, but its peer runs ${this.#machine}`,
      );
      return false;
    }
    this.#received.set(bond, greeting);
    return true;
  }

  /** Returns true if the peer has sent its greeting (hello message), or never will. */
  areOver(bond: Bond): boolean {
    return bond.protocol < GREETING_SINCE || this.#received.has(bond);
  }

  isEphemeral(bond: Bond): boolean {
    return this.#received.get(bond)?.ephemeral ?? false;
  }

  /** Returns the initial members that the peer lists, or null if it does not report them. */
  foundersOf(bond: Bond): readonly string[] | null {
    return this.#received.get(bond)?.founders ?? null;
  }
}
