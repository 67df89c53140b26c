import type { TransportBench } from './bench.ts';
import type { TransportAbility } from './harness.ts';

/** A test case, before it is bound to the factory of the transport under test. */
export interface TransportCase {
  readonly id: string;
  readonly title: string;
  readonly requires?: readonly TransportAbility[];
  readonly run: (bench: TransportBench) => Promise<void>;
}
