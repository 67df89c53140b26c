import type { SimNode } from '@smalti/simulator';
import type { KeyspaceClient } from '../src/backend/keyspace-client.ts';
import type { Backend } from '../src/backend/state-view.ts';
import { Collections, type KvMachine } from '../src/index.ts';

/** A member of a test's group, and the simulated process that it runs in. */
export interface HarnessMember {
  readonly client: KeyspaceClient;
  readonly machine: KvMachine;
  readonly process: SimNode['process'];
  /** Returns the active state machine version, if it can be older than the newest. */
  readonly version?: () => number;
}

/**
 * The backend on which this package's tests run. Here they run on group members. They run a second time in
 * `tooling/integration-tests/test/typed-api/on-clients.rest.test.ts`, which replaces these fields with
 * clients that connect to those members.
 */
export const backend = {
  isClient: false,
  Collections,
  of: ({ client }: HarnessMember): Backend => client,
  /** The number of microtask turns that a simulation allows between two events. */
  microtaskTurns: 32,
};
