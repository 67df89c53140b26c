import type { Bond, BondEvents, BondPulse, Transport, TransportGroup } from '@smalti/core';
import { declareBorrower, SmaltiError } from '@smalti/core';
import {
  ANYTHING,
  BYTES,
  COUNT,
  FUNCTION,
  fields,
  lendTo,
  NUMBER,
  optional,
  orNull,
  STRING,
  shape,
  synchronous,
  withShape,
} from '@smalti/core/internal';
import { checkDescriptor } from '@smalti/core-internal';
import { bindMethod, type GuardPorts, PluginGuard, toPluginError } from './plugin-guard.ts';
import { limitClose } from './slow-calls.ts';

const GROUP_SHAPE = fields({ close: FUNCTION });
const PEER_SHAPE = fields({
  id: STRING,
  incarnation: STRING,
  boot: STRING,
  cluster: orNull(STRING),
  address: STRING,
});
const PULSE_SHAPE = fields({ heardAt: NUMBER, answeredAt: NUMBER });
const BOND_SHAPE = fields({ peer: PEER_SHAPE, group: STRING, protocol: COUNT, pulse: optional(PULSE_SHAPE) });
const LANE_SHAPE = shape("'control' or 'bulk'", (lane) => lane === 'control' || lane === 'bulk');
const REASON_SHAPE = fields({ code: STRING, detail: STRING });
const REFUSAL_SHAPE = fields({ code: STRING, detail: STRING, address: STRING });
/**
 * The runtime tests the result of `send` for truthiness, so a missing result would mean a queue that is
 * always full.
 */
const SEND_RESULT_SHAPE = shape('a boolean', (result) => result !== undefined);

/**
 * Returns a transport that calls `transport`, and checks its results and the arguments of its events. Calls
 * and events are passed on without delay. `close` has a time limit, because a transport holds no data.
 *
 * @param onViolation receives an error that names the first missing method, throw, rejection or value of the
 *   wrong shape. It is called at the end of that event loop turn. `attach` throws such an error instead, and
 *   `close` rejects with it.
 * @throws PluginMismatch if the descriptor or a property is invalid.
 */
export function checkedTransport(
  transport: Transport,
  ports: GuardPorts,
  onViolation: (error: SmaltiError) => void,
): Transport {
  const { descriptor } = transport;
  checkDescriptor(descriptor, 'transport');
  const guard = new PluginGuard(descriptor, ports);
  const address = guard.wrapProperty(transport, '', 'address', STRING);
  const reachedWithinMs = guard.wrapProperty(transport, '', 'reachedWithinMs', optional(NUMBER));
  const maxMessageBytes = guard.wrapProperty(transport, '', 'maxMessageBytes', NUMBER);
  guard.listen(onViolation);
  /** Calls a method whose callers handle errors. The errors that its contract allows stay as they are. */
  const call = (key: keyof Transport, ...args: unknown[]): unknown => {
    try {
      return bindMethod(transport, key, guard.nameOf(key)).apply(transport, args);
    } catch (error) {
      throw error instanceof RangeError || error instanceof SmaltiError
        ? error
        : toPluginError(guard.nameOf(key), error);
    }
  };
  return {
    descriptor,
    get address() {
      return address();
    },
    get reachedWithinMs() {
      // An optional property cannot be declared as a getter that returns undefined.
      return reachedWithinMs() as number;
    },
    get maxMessageBytes() {
      return maxMessageBytes();
    },
    ...(transport.isPlace
      ? { isPlace: guard.wrapQuery(transport, '', 'isPlace', ANYTHING, () => true) }
      : {}),
    ...(transport.hasMovedFrom
      ? { hasMovedFrom: guard.wrapQuery(transport, '', 'hasMovedFrom', ANYTHING, () => false) }
      : {}),
    attach(credentials, events) {
      const [name, bondOf] = [guard.nameOf('attach'), createBondWrapper(guard)];
      const group = synchronous(call('attach', credentials, checkedEvents(events, bondOf, guard)), name);
      return checkedGroup(withShape(group, GROUP_SHAPE, name) as TransportGroup, bondOf, guard);
    },
    close: async () => limitClose(guard.nameOf('close'), Promise.resolve(call('close')), ports),
  };
}

/** Returns the same checked bond for each use of a bond, or null after a violation. */
type WrapBond = (bond: Bond, event: string) => Bond | null;

function checkedGroup(group: TransportGroup, bondOf: WrapBond, guard: PluginGuard): TransportGroup {
  return {
    get bonds() {
      return group.bonds.flatMap((bond) => bondOf(bond, 'bonded') ?? []);
    },
    dial: guard.wrapCommand(group, 'group.', 'dial'),
    undial: guard.wrapCommand(group, 'group.', 'undial'),
    ...(group.nodeAt
      ? { nodeAt: guard.wrapQuery(group, 'group.', 'nodeAt', optional(STRING), () => null) }
      : {}),
    close: guard.wrapCommand(group, 'group.', 'close'),
  };
}

/**
 * An event with an invalid argument is dropped, and so are all later events, because the runtime relies on
 * their order.
 */
function checkedEvents(events: BondEvents, bondOf: WrapBond, guard: PluginGuard): BondEvents {
  return {
    bonded(given) {
      const bond = bondOf(given, 'bonded');
      if (bond !== null) events.bonded(bond);
    },
    message(given, lane, bytes) {
      const bond = bondOf(given, 'message');
      if (
        bond !== null &&
        guard.accepts('message', lane, LANE_SHAPE) &&
        guard.accepts('message', bytes, BYTES)
      )
        events.message(bond, lane, bytes);
    },
    writable(given, lane) {
      const bond = bondOf(given, 'writable');
      if (bond !== null && guard.accepts('writable', lane, LANE_SHAPE)) events.writable(bond, lane);
    },
    arriving(given, lane) {
      const bond = bondOf(given, 'arriving');
      if (bond !== null && guard.accepts('arriving', lane, LANE_SHAPE)) events.arriving?.(bond, lane);
    },
    objected(given) {
      const bond = bondOf(given, 'objected');
      if (bond !== null) events.objected?.(bond);
    },
    unbonded(given, reason) {
      const bond = bondOf(given, 'unbonded');
      if (bond !== null && guard.accepts('unbonded', reason, REASON_SHAPE)) events.unbonded(bond, reason);
    },
    refused(refusal) {
      if (guard.violation === null && guard.accepts('refused', refusal, REFUSAL_SHAPE))
        events.refused(refusal);
    },
  };
}

function createBondWrapper(guard: PluginGuard): WrapBond {
  const known = new WeakMap<Bond, Bond>();
  return (bond, event) => {
    if (guard.violation !== null) return null;
    let checked = known.get(bond) ?? null;
    if (checked === null && guard.accepts(event, bond, BOND_SHAPE)) {
      checked = checkedBond(bond, guard);
      known.set(bond, checked);
    }
    return checked;
  };
}

function checkedBond(bond: Bond, guard: PluginGuard): Bond {
  const { peer, group, protocol, pulse } = bond;
  const send: Bond['send'] = guard.wrapQuery(bond, 'bond.', 'send', SEND_RESULT_SHAPE, () => false);
  return {
    peer,
    group,
    protocol,
    pulse: pulse ? checkedPulse(pulse, guard) : undefined,
    send: declareBorrower<Bond['send']>(
      (lane, bytes, topic) =>
        guard.violation === null && send(lane, lane === 'bulk' ? lendTo(bond.send, bytes) : bytes, topic),
    ),
    queued: guard.wrapQuery(bond, 'bond.', 'queued', NUMBER, () => 0),
    close: guard.wrapCommand(bond, 'bond.', 'close'),
  };
}

function checkedPulse(pulse: BondPulse, guard: PluginGuard): BondPulse {
  const heardAt = guard.wrapProperty(pulse, 'pulse.', 'heardAt', NUMBER);
  const answeredAt = guard.wrapProperty(pulse, 'pulse.', 'answeredAt', NUMBER);
  return {
    beat: guard.wrapCommand(pulse, 'pulse.', 'beat'),
    still: guard.wrapCommand(pulse, 'pulse.', 'still'),
    confirm: guard.wrapCommand(pulse, 'pulse.', 'confirm'),
    object: guard.wrapCommand(pulse, 'pulse.', 'object'),
    get heardAt() {
      return heardAt();
    },
    get answeredAt() {
      return answeredAt();
    },
  };
}
