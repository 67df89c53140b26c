import type { Bond, BondCredentials, BondEvents, Lane, Transport, TransportGroup } from '@smalti/core';
import type { Simulation } from '@smalti/simulator';
import { decodeMessage } from '@smalti/wire';
import { encodeMessage } from '@smalti/wire/internal';

/** A strategy's message in transit between two nodes. */
export interface TransitMessage {
  readonly from: string;
  readonly to: string;
  readonly version: number;
  /** The message as the strategy's codec encoded it. */
  readonly bytes: Uint8Array;
  /** The time at which the message was sent, in virtual milliseconds. */
  readonly at: number;
}

/** A replacement for a message, delivered with an extra delay of `delayMs`. */
export interface Replacement {
  readonly bytes: Uint8Array;
  readonly delayMs?: number;
}

/** Returns the replacements for a message, or null if the rule does not apply to it. */
export type Rule = (passing: TransitMessage) => readonly Replacement[] | null;

/**
 * Sits between the nodes and their transports, and applies rules to the messages of strategies. All other
 * messages pass unchanged.
 */
export class Tampering {
  /** The first rule that applies to a message is used. */
  readonly rules = new Set<Rule>();
  /** Every message that strategies tried to send, in order. */
  readonly sent: TransitMessage[] = [];
  /** The bytes of strategy messages actually passed to a transport, keyed by direction, such as `n1 n2`. */
  readonly sentBytes = new Map<string, number>();
  /** The number of messages that rules have changed, withheld or added. */
  tamperedCount = 0;
  readonly #sim: Simulation;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  /** Adds a rule, and returns a function that removes it. */
  add(rule: Rule): () => void {
    this.rules.add(rule);
    return () => this.rules.delete(rule);
  }

  wrap(transport: Transport, node: string): Transport {
    return {
      descriptor: transport.descriptor,
      address: transport.address,
      maxMessageBytes: transport.maxMessageBytes,
      attach: (credentials, events) => this.#attach(transport, credentials, events, node),
      close: () => transport.close(),
    };
  }

  #attach(
    transport: Transport,
    credentials: BondCredentials,
    events: BondEvents,
    node: string,
  ): TransportGroup {
    const wrapped = new WeakMap<Bond, Bond>();
    const wrap = (bond: Bond): Bond => {
      const known = wrapped.get(bond) ?? this.#wrapBond(bond, node);
      wrapped.set(bond, known);
      return known;
    };
    const group = transport.attach(credentials, {
      bonded: (bond) => events.bonded(wrap(bond)),
      message: (bond, lane, bytes) => events.message(wrap(bond), lane, bytes),
      writable: (bond, lane) => events.writable(wrap(bond), lane),
      arriving: (bond, lane) => events.arriving?.(wrap(bond), lane),
      objected: (bond) => events.objected?.(wrap(bond)),
      unbonded: (bond, reason) => events.unbonded(wrap(bond), reason),
      refused: (refusal) => events.refused(refusal),
    });
    return {
      get bonds() {
        return group.bonds.map(wrap);
      },
      dial: (address) => group.dial(address),
      undial: (address) => group.undial(address),
      close: () => group.close(),
    };
  }

  #wrapBond(bond: Bond, node: string): Bond {
    return {
      peer: bond.peer,
      group: bond.group,
      protocol: bond.protocol,
      pulse: bond.pulse,
      send: (lane, bytes, topic) =>
        lane === 'bulk' ? this.#send(bond, node, bytes) : bond.send(lane, bytes, topic),
      queued: (lane: Lane) => bond.queued(lane),
      close: (reason, detail) => bond.close(reason, detail),
    };
  }

  #send(bond: Bond, from: string, whole: Uint8Array): boolean {
    const { cluster, body } = decodeMessage(whole);
    if (body.type !== 'sync') return bond.send('bulk', whole);
    const { version, strategy } = body;
    // Make a real copy: `slice` on a Buffer shares its memory.
    const passing = {
      from,
      to: bond.peer.id as string,
      version,
      bytes: Uint8Array.from(body.bytes),
      at: this.#sim.now,
    };
    this.sent.push(passing);
    this.#sim.note(`${from}>${passing.to} ${checksum(passing.bytes)}`);
    const carry = (bytes: Uint8Array): boolean => {
      const sent = bond.send('bulk', encodeMessage(cluster, { type: 'sync', strategy, version, bytes }));
      const direction = `${from} ${passing.to}`;
      if (sent) this.sentBytes.set(direction, (this.sentBytes.get(direction) ?? 0) + bytes.length);
      return sent;
    };
    for (const rule of this.rules) {
      const instead = rule(passing);
      if (instead === null) continue;
      this.tamperedCount += 1;
      for (const { bytes, delayMs } of instead) {
        if (delayMs === undefined) carry(bytes);
        else this.#sim.schedule(delayMs, `late ${from}>${passing.to}`, () => void carry(bytes));
      }
      // The sender sees a successful send.
      return true;
    }
    return carry(passing.bytes);
  }
}

/** Hashes a message's contents, for the digest of a run. */
function checksum(bytes: Uint8Array): number {
  let hash = 0;
  for (const byte of bytes) hash = (Math.imul(hash, 31) + byte) | 0;
  return hash;
}
