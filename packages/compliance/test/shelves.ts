import type { StateMachineAbility, StateMachineFactory } from '../src/index.ts';
import { type Bugs, type ShelfCommand, ShelfMachine } from './shelf-machine.ts';

const SHELF_NAMES = ['a', 'b', 'aa', 'é', ''];
export const ABILITIES: readonly StateMachineAbility[] = ['rejects', 'batches', 'snapshot'];

/** Returns a factory for shelf state machines, optionally with planted bugs. */
export function shelves(
  bugs: Bugs = {},
  abilities = ABILITIES,
): StateMachineFactory<ShelfCommand, string, string> {
  return {
    abilities,
    create: () => new ShelfMachine(bugs),
    command: (random) =>
      random.chance(0.7)
        ? { op: 'put', shelf: random.pick(SHELF_NAMES), bytes: random.bytes(random.below(9)) }
        : { op: 'take', shelf: random.pick(SHELF_NAMES), bytes: new Uint8Array(0) },
    query: (random) => random.pick(SHELF_NAMES),
  };
}
