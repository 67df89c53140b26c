import type { AnyStateMachine } from '@smalti/core';
import { synchronous } from '@smalti/core/internal';
import type { AnyCheckedMachine } from '@smalti/raft/internal';
import { CheckedMachine } from '@smalti/raft/internal';
import { abilityCase } from '../suite/abilities.ts';
import { bindCase } from '../suite/bind-case.ts';
import type { SuiteCase } from '../suite/suite-case.ts';
import { basicCases } from './basic-cases.ts';
import type { AnyMachineFactory, MachineCase } from './case-list.ts';
import type { StateMachineAbility, StateMachineFactory } from './factory.ts';
import { pagingCases } from './paging-cases.ts';
import { sizeCases } from './size-cases.ts';
import { snapshotCases } from './snapshot-cases.ts';
import { versionCases } from './version-cases.ts';

const ABILITIES: readonly StateMachineAbility[] = [
  'rejects',
  'batches',
  'group-commit',
  'time',
  'snapshot',
  'versions',
];

/** Controls how thorough the suite is. */
export interface StateMachineSuiteOptions {
  /** The number of seeds for each randomized case. The default is 10. */
  readonly seeds?: number;
  /** The first seed. The default is 1. */
  readonly firstSeed?: number;
}

/**
 * Returns the state machine suite. It checks that replicas never diverge, that no input can crash a replica,
 * and that all replicas produce identical snapshots. A failing randomized case names its seed; rerun it with
 * `{ firstSeed: seed, seeds: 1 }`.
 *
 * For a service from `defineService`, one replica runs each handler, and all others apply its writes.
 *
 * The case `poison` bypasses the schemas of a defined machine, so it passes only if the handlers check their
 * input themselves.
 *
 * @example
 * ```ts
 * import { registerCases, stateMachineSuite } from '@smalti/compliance';
 * import { noopMachine } from '@smalti/core';
 * import { describe, it } from 'vitest';
 *
 * const factory = { abilities: [], create: noopMachine, command: () => {}, query: () => {} };
 * registerCases({ describe, it }, 'my machine', stateMachineSuite(factory));
 * ```
 */
export function stateMachineSuite<Command, Query, Result>(
  factory: StateMachineFactory<Command, Query, Result>,
  options: StateMachineSuiteOptions = {},
): readonly SuiteCase[] {
  const { seeds = 10, firstSeed = 1 } = options;
  const suite = { name: 'state-machine', abilities: factory.abilities, random: { firstSeed, seeds } };
  const cases = [...basicCases, ...snapshotCases, ...pagingCases, ...versionCases, ...sizeCases];
  return [
    abilityCase(suite.name, factory.abilities, ABILITIES),
    ...cases.map((each) => bindCase(suite, each, (seed) => runCase(factory, each, seed))),
  ];
}

/** Runs a case on machines that are called as the runtime calls them, and closes them. */
async function runCase(factory: AnyMachineFactory, { run }: MachineCase, seed: number): Promise<void> {
  const machines: AnyCheckedMachine[] = [];
  const errors: unknown[] = [];
  const record = (error: unknown): void => void errors.push(error);
  const check = (created: AnyStateMachine): AnyCheckedMachine => {
    const machine = CheckedMachine.of(synchronous(created, 'create of the factory'));
    machines.push(machine);
    machine.listener = { failed: record, releaseFailed: record };
    machine.checkMethods();
    return machine;
  };
  const { abilities, older } = factory;
  const checking: AnyMachineFactory = {
    abilities,
    create: () => check(factory.create()),
    command: (random) => factory.command(random),
    query: (random) => factory.query(random),
    ...(older && {
      older: { create: () => check(older.create()), command: (random) => older.command(random) },
    }),
  };
  try {
    run(checking, seed);
  } catch (error) {
    record(error);
  }
  for (const machine of machines) await machine.close()?.catch(record);
  if (errors.length > 0) throw errors[0];
}
