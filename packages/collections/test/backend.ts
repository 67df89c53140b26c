import type { SimNode } from '@smalti/simulator';
import { Collections, type KeyspaceClient, type KvMachine } from '../src/index.ts';
import type { Backend } from '../src/typed/state-view.ts';

/** A member of a test's group, and the simulated process that it runs in. */
export interface BenchMember {
  readonly client: KeyspaceClient;
  readonly machine: KvMachine;
  readonly process: SimNode['process'];
}

/**
 * The backend under the tests of this package. They run twice: here on members, and in
 * `tooling/integration-tests/test/typed-api/on-clients.test.ts`, which replaces these fields, on clients that connect to those members.
 */
export const backend = {
  isClient: false,
  Collections,
  of: ({ client }: BenchMember): Backend => client,
  /** The microtask turns that a simulation allows between two events. */
  microtaskTurns: 32,
};
