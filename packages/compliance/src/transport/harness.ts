import type { BondLimits, Clock, Hasher, Random, Transport } from '@smalti/core';

/**
 * The optional faults that a transport can be tested with.
 *
 * - `kill`: the harness can stop a node abruptly;
 * - `break`: the harness can break all existing connections, while allowing new ones.
 */
export type TransportAbility = 'kill' | 'break';

/** An isolated network for one case. */
export interface TransportHarness {
  /** The clock on which the transports run. */
  readonly clock: Clock;
  /** The randomness of the harness's platform. The suite does not use it. */
  readonly random: Random;
  /** The hasher of the harness's platform. The suite does not use it. */
  readonly hasher: Hasher;
  /** Starts a node, and resolves once it is listening. Running nodes have unique names. */
  start(name: string, limits?: Partial<BondLimits>): Promise<Transport>;
  /**
   * Starts a node whose transport gets the option `advertise`. Without this method, the case `advertise` is
   * skipped.
   */
  startAdvertising?(name: string, advertise: string): Promise<Transport>;
  /** Returns the address on which the node will listen, or null if that is unknown before it starts. */
  addressOf(name: string): string | null;
  /** Stops a node like `kill -9`. It can be started again under the same name. */
  kill(name: string): Promise<void>;
  /** Breaks every existing connection. */
  breakLinks(): void;
  /** Advances time until `work` settles. With real time, it can simply return `work`. */
  drive<T>(work: Promise<T>): Promise<T>;
  /** Calls `close` on all running transports, and releases the network. */
  dispose(): Promise<void>;
}

/** A symbol keeps the method out of the public interface, and survives a harness being spread. */
export const START_AT: unique symbol = Symbol('start at');

/** The harness of `socketTransport`. */
export interface SocketHarness extends TransportHarness {
  /** Starts a node that listens on `address`. */
  [START_AT](name: string, address: string): Promise<Transport>;
}

/** Creates the harnesses that the suite tests. */
export interface TransportFactory {
  /** The optional abilities to test. Cases that need an ability that is not listed here are skipped. */
  readonly abilities: readonly TransportAbility[];
  /** Resolves with a new harness for one case. */
  create(): Promise<TransportHarness>;
}
