/**
 * A node without a peer port: a group of one that lives in a single process. Its directory can later be
 * opened with a port.
 */
import { DEFAULT_BOND_LIMITS, type Transport } from '@smalti/core';
import { VERSION } from '../service/version.ts';
import type { GroupKeys } from '../settings/key-file.ts';

/** The default id of a node without a peer port. */
export const PORTLESS_ID = 'local';

/**
 * The key from which the group id is derived if the program supplies no key. This key is public, so a node
 * with a peer port uses it only to find its log, and never accepts it from a peer.
 */
export const PORTLESS_KEY: Uint8Array = new TextEncoder().encode('smalti: a group without a port');

/** The keys of a program that supplies none. */
export const NO_KEY: GroupKeys = { keys: [PORTLESS_KEY], exposed: false, warning: null };

/**
 * A placeholder for this node's address in `peers`, which must not be empty. It is never recorded or dialled.
 */
export const NO_ADDRESS = 'none';

/** Returns a transport that neither listens nor dials. */
export function noTransport(): Transport {
  return {
    descriptor: { name: 'none', version: VERSION, contract: 'transport', contractVersion: 1 },
    address: '',
    isPlace: () => false,
    reachedWithinMs: 0,
    maxMessageBytes: DEFAULT_BOND_LIMITS.maxMessageBytes,
    attach: () => ({ bonds: [], dial: () => {}, undial: () => {}, close: () => {} }),
    close: async () => {},
  };
}
