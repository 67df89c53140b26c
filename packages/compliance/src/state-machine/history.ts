import { type ApplyContext, type Index, type Term, toGroupId, toNetworkId } from '@smalti/core';
import { versionsOf } from '@smalti/core/internal';
import { SimRandom } from '@smalti/simulator';
import type { StateMachineFactory } from './factory.ts';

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
 * Generates a random log from the factory's commands. Group time never decreases, and often stays the same. If the state machine
 * supports several versions, the version is raised along the way.
 */
export function randomHistory<C, Q, R>(
  factory: StateMachineFactory<C, Q, R>,
  seed: number,
  length: number,
): Step[] {
  const random = new SimRandom(`history ${seed}`);
  const machine = factory.create();
  const { commands } = machine;
  const { oldest, newest } = versionsOf(machine);
  // Use a separate random generator, so that version changes do not affect the history of a single-version state machine.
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
    const context = { at, time, group: GROUP, network: NETWORK, version };
    const tick = factory.abilities.includes('time') && random.chance(TICK_PROBABILITY);
    // Copy the bytes, because the codec may reuse its buffer.
    return { command: tick ? null : Uint8Array.from(commands.encode(factory.command(random))), context };
  });
}
