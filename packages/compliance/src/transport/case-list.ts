import type { TransportFixture } from './fixture.ts';
import type { TransportAbility } from './harness.ts';

/** A test case, before it is bound to the factory of the transport under test. */
export interface TransportCase {
  readonly id: string;
  readonly title: string;
  readonly requires?: readonly TransportAbility[];
  readonly run: (fixture: TransportFixture) => Promise<void>;
}
