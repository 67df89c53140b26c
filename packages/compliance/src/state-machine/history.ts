import { type ApplyContext, type Index, type Term, toGroupId, toNetworkId } from '@smalti/core';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { SERVICE, versionsOf } from '@smalti/core-internal';
import { SimRandom } from '@smalti/simulator';
import { check } from '../suite/expect.ts';
import type { StateMachineFactory } from './factory.ts';
import { Replica } from './replica.ts';

/** One log entry: an encoded command, or a tick. */
export interface Step {
  readonly command: Uint8Array | null;
  readonly context: ApplyContext;
}

const GROUP = toGroupId('5a'.repeat(32));
const NETWORK = toNetworkId('compliance');
/** The fraction of steps that are ticks, for state machines that use time. */
const TICK_PROBABILITY = 0.1;

/** The probability that the state machine version is raised before a step, if a newer version exists. */
const VERSION_RAISE_PROBABILITY = 0.02;

/**
 * Generates a random log. The log of a service carries the writes of its handlers, and any other log the
 * commands themselves.
 */
export function randomHistory<C, Q, R>(
  factory: StateMachineFactory<C, Q, R>,
  seed: number,
  length: number,
): Step[] {
  const machine = factory.create();
  const calls = randomCalls(factory, seed, length, machine);
  return SERVICE in machine.descriptor ? prepareCalls(factory, calls) : calls;
}

/**
 * Generates random steps from the factory's commands. Group time never decreases, and often stays the same.
 * If the state machine supports several versions, the version is raised along the way.
 */
export function randomCalls<C, Q, R>(
  factory: StateMachineFactory<C, Q, R>,
  seed: number,
  length: number,
  machine = factory.create(),
): Step[] {
  const random = new SimRandom(`history ${seed}`);
  const { commands } = machine;
  const { oldest, newest } = versionsOf(machine);
  // Use a separate random generator, so that version changes do not affect the history of a single-version
  // state machine.
  const raises = new SimRandom(`versions ${seed}`);
  let version = oldest;
  let time = 1_700_000_000_000;
  let term = 1;
  return Array.from({ length }, (_, i) => {
    if (random.chance(0.6)) time += random.below(300);
    if (random.chance(0.02)) term += 1;
    if (version < newest && raises.chance(VERSION_RAISE_PROBABILITY))
      version += 1 + raises.below(newest - version);
    const at = { index: (i + 1) as Index, term: term as Term };
    const context = { at, time, group: GROUP, network: NETWORK, version, activation: NEWEST_ACTIVATION };
    const tick = factory.abilities.includes('time') && random.chance(TICK_PROBABILITY);
    // Copy the bytes, because the codec may reuse its buffer.
    return { command: tick ? null : Uint8Array.from(commands.encode(factory.command(random))), context };
  });
}

/** Runs each call of a service once, as a leader does, and returns the entries that all replicas apply. */
function prepareCalls<C, Q, R>(factory: StateMachineFactory<C, Q, R>, calls: readonly Step[]): Step[] {
  const leader = new Replica(factory);
  let lastOutcome: string | undefined;
  const steps = calls.map((call) => {
    const step = leader.prepare(call);
    [lastOutcome] = leader.run([step]);
    return step;
  });
  check(
    leader.rejected < steps.length,
    `no command of the service succeeded, so nothing was tested: make the factory generate valid calls. The last was ${lastOutcome}`,
  );
  return steps;
}
