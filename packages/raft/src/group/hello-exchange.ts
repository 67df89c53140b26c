import type { Bond } from '@smalti/core';
import type { Greeting } from '@smalti/wire/internal';
import type { PeerWire } from '../peers/peer-wire.ts';
import type { GenerationExchange } from '../rollback/generation-exchange.ts';

/**
 * Exchanges the hello message with which both sides open every peer connection. Until a peer's hello message
 * arrives, nothing else is sent to that peer or accepted from it.
 */
export class HelloExchange {
  readonly #wire: Pick<PeerWire, 'sendControl'>;
  readonly #ownFields: () => Pick<Greeting, 'founders' | 'ephemeral'>;
  readonly #generationExchange: Pick<GenerationExchange, 'helloFields'>;
  readonly #machineSignature: string;
  readonly #receivedHellos = new WeakMap<Bond, Greeting>();

  /**
   * @param own returns the fields that describe this node.
   * @param machine the signature of this node's state machine.
   */
  constructor(
    wire: Pick<PeerWire, 'sendControl'>,
    own: () => Pick<Greeting, 'founders' | 'ephemeral'>,
    generations: Pick<GenerationExchange, 'helloFields'>,
    machine: string,
  ) {
    this.#machineSignature = machine;
    this.#generationExchange = generations;
    this.#wire = wire;
    this.#ownFields = own;
  }

  sendHello(bond: Bond): void {
    const hello = {
      type: 'greeting',
      ...this.#generationExchange.helloFields(bond),
      ...this.#ownFields(),
      machine: this.#machineSignature,
    } as const;
    if (!this.#wire.sendControl(bond, hello))
      bond.close('LINK_LOST', 'the send buffer had no space for a hello message');
  }

  /**
   * @returns false if the peer has already sent a hello message, or if it runs another state machine. In the
   * second case, the connection is closed.
   */
  received(bond: Bond, hello: Greeting): boolean {
    if (this.#receivedHellos.has(bond)) return false;
    // Compare the state machines explicitly. The derived group id includes the machine's signature, but the
    // `group` option overrides that id.
    const { machine = '' } = hello;
    if (machine !== this.#machineSignature) {
      bond.close(
        'UNKNOWN_GROUP',
        `the state machines differ: ${bond.peer.id} runs ${machine.slice(0, 200)}, but its peer runs ${this.#machineSignature}`,
      );
      return false;
    }
    this.#receivedHellos.set(bond, hello);
    return true;
  }

  /** Returns true if the peer has sent its hello message. */
  isComplete(bond: Bond): boolean {
    return this.#receivedHellos.has(bond);
  }

  isEphemeral(bond: Bond): boolean {
    return this.#receivedHellos.get(bond)?.ephemeral ?? false;
  }

  /** Returns the initial members that the peer lists. */
  initialMembersListedBy(bond: Bond): readonly string[] {
    return this.#receivedHellos.get(bond)?.founders ?? [];
  }
}
