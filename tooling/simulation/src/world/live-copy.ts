import {
  type BondEvents,
  type BootNonce,
  type Logger,
  memberKey,
  type SmaltiError,
  silentLogger,
  type Transport,
  toBootNonce,
  toHex,
} from '@smalti/core';
import type { SimProcess } from '@smalti/simulator';
import type { Member } from './member.ts';
import { openStores } from './open-stores.ts';
import { SideProcess } from './side-process.ts';
import type { World } from './world.ts';

/**
 * A copy of a running node's directory, started elsewhere under the same id. The peers keep their connections
 * to the original, and the copy must stop as soon as a peer rejects it.
 *
 * The scenario ends without a check if the original stops, or if the copy reaches a peer that has lost its
 * connection to the original. No peer could detect the duplicate in those cases.
 */
export class LiveCopy {
  readonly #world: World;
  readonly #original: Member;
  readonly #bootNonce: BootNonce;
  readonly #address: string;
  readonly #process: SimProcess;
  readonly #end: () => void;
  /** True once the copy has logged that it is stopping, with the reason. */
  #isStopping = false;
  #isOver = false;

  constructor(world: World, of: Member, number: number) {
    const { hub } = world;
    const { id, sim } = of;
    this.#world = world;
    this.#original = of;
    this.#address = `${id}-copy-${number}`;
    const side = new SideProcess(world, of, this.#address);
    this.#process = side.process;
    const unlisten = sim.onCrash(() => this.end());
    this.#end = () => {
      unlisten();
      this.#process.kill();
      hub.kill(this.#address);
    };
    const ports = side.portsOn(sim.disk.clone(world.sim, { name: `${this.#address}:` }));
    this.#bootNonce = toBootNonce(toHex(side.random.bytes(8)));
    openStores(id, ports, world.settings, side.identity, (error, stores) => {
      if (stores === null) {
        world.note(`the copy of ${id} does not open: ${error?.message}`);
        this.end();
        return;
      }
      const transport = this.#wrapTransport(hub.transport(this.#address, ports));
      const join = world.members.map(({ address }) => address);
      const node = { transport, join, logger: this.#logger, boot: this.#bootNonce };
      side.join(ports, stores, node).joining.catch(() => this.end());
    });
  }

  /** True once the copy no longer participates. */
  get over(): boolean {
    return this.#isOver;
  }

  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#end();
  }

  /** A node that stops logs the reason immediately. */
  get #logger(): Logger {
    return {
      ...silentLogger,
      error: (message, fields) => {
        if (fields?.code !== ('ALREADY_BONDED' satisfies SmaltiError['code'])) return;
        this.#world.note(`the copy of ${this.#original.id} stops: ${message}`);
        this.#isStopping = true;
        this.#process.post(0, 'exit', () => this.end());
      },
      with: () => this.#logger,
    };
  }

  #wrapTransport(transport: Transport): Transport {
    return {
      descriptor: transport.descriptor,
      address: transport.address,
      maxMessageBytes: transport.maxMessageBytes,
      attach: (credentials, events) => transport.attach(credentials, this.#wrapEvents(events)),
      close: () => transport.close(),
    };
  }

  #wrapEvents(events: BondEvents): BondEvents {
    return {
      bonded: (bond) => {
        if (this.#isBondedToOriginal(bond.peer.id)) events.bonded(bond);
        else this.end();
      },
      message: (bond, lane, bytes) => events.message(bond, lane, bytes),
      writable: (bond, lane) => events.writable(bond, lane),
      unbonded: (bond, reason) => {
        events.unbonded(bond, reason);
        if (reason.code === 'ALREADY_BONDED' && !this.#isStopping)
          this.#world.oracle.violate(
            'a duplicate process stops',
            `${bond.peer.id} notified the copy of ${this.#original.id} that the node is alive, but the copy keeps running`,
          );
      },
      refused: (refusal) => events.refused(refusal),
    };
  }

  /** Returns true if the peer has a bond (peer connection) with the original node. */
  #isBondedToOriginal(peer: string): boolean {
    const { bonds = [] } = this.#world.member(peer).group?.status() ?? {};
    return bonds.some(
      ({ id, incarnation, boot }) =>
        memberKey(id, incarnation) === this.#world.oracle.mirror(this.#original.id).key &&
        boot !== this.#bootNonce,
    );
  }
}
