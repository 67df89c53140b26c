import type { StateMachine } from '@smalti/core';
import { ByteReader, ByteWriter, DecodeError } from '@smalti/core';

/** The range of versions that a state machine supports, inclusive. */
export interface KnownVersions {
  readonly oldest: number;
  readonly newest: number;
}

/**
 * Returns the versions that a state machine supports.
 * @throws RangeError if it declares an invalid range.
 */
export function versionsOf(
  machine: Pick<StateMachine<never, never, unknown>, 'version' | 'oldestVersion'>,
): KnownVersions {
  const { version: newest = 1, oldestVersion: oldest = 1 } = machine;
  for (const each of [newest, oldest]) {
    if (!Number.isSafeInteger(each) || each < 1) {
      throw new RangeError(`invalid state machine version ${each}: must be an integer of at least 1`);
    }
  }
  if (oldest > newest)
    throw new RangeError(`the oldest version, ${oldest}, is greater than the newest, ${newest}`);
  return { oldest, newest };
}

/**
 * The key under which a built-in state machine names its *base version*: the version that every peer of a
 * supported release has. It is not part of the contract, because a wrong value stops the absent members.
 */
export const BASE_VERSION: unique symbol = Symbol.for('smalti.baseVersion');

/**
 * Returns the version at which a new group begins, and which a leader activates without waiting for absent
 * members. For a machine without a {@link BASE_VERSION}, that is its oldest version.
 */
export function baseVersionOf(machine: Parameters<typeof versionsOf>[0]): number {
  const { oldest, newest } = versionsOf(machine);
  return Math.min((machine as { readonly [BASE_VERSION]?: number })[BASE_VERSION] ?? oldest, newest);
}

const FORMAT_VERSION = 1;

/**
 * Encodes the payload of a `version` entry. The version takes effect after the entry, if it is higher than
 * the active state machine version.
 */
export function encodeMachineVersion(version: number): Uint8Array {
  return new ByteWriter(8).u8(FORMAT_VERSION).varint(version).finish();
}

/** @throws DecodeError if the bytes are not a valid version. */
export function decodeMachineVersion(bytes: Uint8Array): number {
  const reader = new ByteReader(bytes);
  const layout = reader.u8();
  if (layout !== FORMAT_VERSION)
    throw new DecodeError(`unsupported version layout ${layout}; expected ${FORMAT_VERSION}`, 0);
  const version = reader.varint();
  reader.end();
  if (version < 1) throw new DecodeError('invalid state machine version 0', 1);
  return version;
}
