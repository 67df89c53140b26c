import { type Configuration, membersOf, type PeerId, type TransportGroup } from '@smalti/core';

/** The most places to dial that were only heard of. */
const MAX_HEARD = 64;

/**
 * Where this node looks for others: where the log says that members are, where it was told to, and, while it finds no leader,
 * where others say that members are. Who is there, the handshake decides.
 */
export class Dialer {
  readonly #transportGroup: Pick<TransportGroup, 'dial' | 'undial'>;
  readonly #self: PeerId;
  /** This node's own, as far as it is known: it is not dialled. */
  readonly #own: () => string;
  readonly #fixed: ReadonlySet<string>;
  #members: ReadonlySet<string> = new Set();
  readonly #heard = new Set<string>();

  constructor(
    transportGroup: Pick<TransportGroup, 'dial' | 'undial'>,
    self: PeerId,
    own: () => string,
    fixed: Iterable<string>,
  ) {
    this.#transportGroup = transportGroup;
    this.#self = self;
    this.#own = own;
    this.#fixed = new Set(fixed);
    for (const address of this.#fixed) this.#dial(address);
  }

  /** The log names these members now. */
  follow(configuration: Configuration): void {
    const others = membersOf(configuration).filter((member) => member.id !== this.#self);
    const next = new Set(others.map((member) => member.address).filter((address) => address !== ''));
    const before = this.#members;
    this.#members = next;
    for (const { address, preference } of others) {
      if (address !== '') this.#dial(address, preference === 'observer');
    }
    for (const address of before) if (!next.has(address)) this.#undial(address);
  }

  /** Members are said to be there. */
  found(addresses: readonly string[]): void {
    for (const address of addresses) {
      if (address === '' || this.#heard.has(address)) continue;
      if (this.#members.has(address) || this.#fixed.has(address)) continue;
      this.#heard.add(address);
      this.#dial(address);
    }
    for (const address of [...this.#heard].slice(0, -MAX_HEARD)) {
      this.#heard.delete(address);
      if (!this.#members.has(address)) this.#undial(address);
    }
  }

  #dial(address: string, mayBeAbsent = false): void {
    if (address !== this.#own()) this.#transportGroup.dial(address, { mayBeAbsent });
  }

  #undial(address: string): void {
    if (this.#fixed.has(address) || this.#heard.has(address) || address === this.#own()) return;
    this.#transportGroup.undial(address);
  }
}
