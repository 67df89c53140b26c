import type { Bond, BondEvents, Lane, TransportGroup } from '@smalti/core';

/** Intercepts the messages of one group. */
export interface Tap {
  /** Runs instead of `bond.send`. */
  send(bond: Bond, lane: Lane, bytes: Uint8Array, topic?: string): boolean;
  /** Receives each arriving message, and passes it on by calling `deliver`: at once, later or repeatedly. */
  arrive(bond: Bond, lane: Lane, bytes: Uint8Array, deliver: (bytes: Uint8Array) => void): void;
  unbonded?(bond: Bond): void;
}

/** Attaches a group to a transport, so that all of its messages pass through `tap`. */
export function tappedGroup(
  attach: (events: BondEvents) => TransportGroup,
  events: BondEvents,
  tap: Tap,
): TransportGroup {
  const known = new WeakMap<Bond, Bond>();
  const tapped = (bond: Bond): Bond => {
    const wrapper: Bond = known.get(bond) ?? {
      peer: bond.peer,
      group: bond.group,
      protocol: bond.protocol,
      pulse: bond.pulse,
      send: (lane, bytes, topic) => tap.send(bond, lane, bytes, topic),
      queued: (lane) => bond.queued(lane),
      close: (reason, detail) => bond.close(reason, detail),
    };
    known.set(bond, wrapper);
    return wrapper;
  };
  const group = attach({
    bonded: (bond) => events.bonded(tapped(bond)),
    message: (bond, lane, bytes) =>
      tap.arrive(bond, lane, bytes, (copy) => events.message(tapped(bond), lane, copy)),
    writable: (bond, lane) => events.writable(tapped(bond), lane),
    arriving: (bond, lane) => events.arriving?.(tapped(bond), lane),
    objected: (bond) => events.objected?.(tapped(bond)),
    unbonded: (bond, reason) => {
      tap.unbonded?.(bond);
      events.unbonded(tapped(bond), reason);
    },
    refused: (refusal) => events.refused(refusal),
  });
  return {
    get bonds() {
      return group.bonds.map(tapped);
    },
    dial: (address) => group.dial(address),
    undial: (address) => group.undial(address),
    close: () => group.close(),
  };
}
