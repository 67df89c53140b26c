import { versionsOf } from '@smalti/core-internal';
import { SimRandom } from '@smalti/simulator';
import { check, same } from '../suite/expect.ts';
import type { AnyMachineFactory, MachineCase } from './case-list.ts';
import { randomHistory, type Step } from './history.ts';
import { formatItem, Replica } from './replica.ts';

const HISTORY_STEPS = 200;

/**
 * Returns a factory for the older release. It keeps the current factory's queries, so that the states of both
 * releases can be compared.
 */
function olderFactory(factory: AnyMachineFactory): AnyMachineFactory {
  check(factory.older !== undefined, 'it declares `versions`, but has no `older` to compare it with');
  return { ...factory, ...factory.older };
}

/** Generates a log of the older release's commands, at the newest version that the older release supports. */
function olderReleaseLog(older: AnyMachineFactory, seed: number): Step[] {
  const { newest: version } = versionsOf(older.create());
  return randomHistory(older, seed, HISTORY_STEPS).map(({ command, context }) => ({
    command,
    context: { ...context, version },
  }));
}

/**
 * Returns the same steps at a higher version, as after an upgrade that all replicas apply at the same index.
 */
function withRaisedVersion(steps: readonly Step[], version: number): Step[] {
  return steps.map(({ command, context }) => ({ command, context: { ...context, version } }));
}

/** Cases for rolling upgrades of a state machine. */
export const versionCases: readonly MachineCase[] = [
  {
    id: 'versions-overlap',
    title: 'is compatible with older code of the same machine, and supports a newer version',
    requires: ['versions'],
    run(factory) {
      const [machine, old] = [factory.create(), olderFactory(factory).create()];
      const [here, there] = [versionsOf(machine), versionsOf(old)];
      same(machine.signature, old.signature, 'the signature of older code');
      check(
        here.newest > there.newest,
        `it supports up to version ${here.newest}, and older code up to ${there.newest}`,
      );
      check(
        here.oldest <= there.newest,
        `it needs at least version ${here.oldest}, but older code supports at most ${there.newest}: they cannot work together`,
      );
    },
  },
  {
    id: 'versions-alike',
    title: 'behaves like older code while that code’s version is active',
    requires: ['versions'],
    seeded: true,
    run(factory, seed) {
      const older = olderFactory(factory);
      const [old, young] = [new Replica(older), new Replica(factory)];
      for (const [i, step] of olderReleaseLog(older, seed).entries()) {
        same(
          young.run([step]),
          old.run([step]),
          `the outcome of entry ${i + 1}, in older code and in this code`,
        );
        if (i % 20 === 19) {
          same(
            young.render(seed),
            old.render(seed),
            `the state after entry ${i + 1}, in older code and in this code`,
          );
        }
      }
    },
  },
  {
    id: 'versions-take-over',
    title: "continues identically from older code's state and from its own",
    requires: ['versions', 'snapshot'],
    seeded: true,
    run(factory, seed) {
      const older = olderFactory(factory);
      const steps = olderReleaseLog(older, seed);
      const [old, long, joiner] = [new Replica(older), new Replica(factory), new Replica(factory)];
      const half = steps.slice(0, HISTORY_STEPS / 2);
      old.run(half);
      long.run(half);
      const random = new SimRandom(`take over ${seed}`);
      joiner.install(old.items(), old.version, random);
      const rest = withRaisedVersion(steps.slice(HISTORY_STEPS / 2), versionsOf(long.machine).newest);
      same(joiner.run(rest), long.run(rest), 'the outcomes of entries after the newest version is activated');
      same(joiner.items().map(formatItem), long.items().map(formatItem), 'the items after those entries');
      same(joiner.render(seed), long.render(seed), 'the state after those entries');
    },
  },
];
