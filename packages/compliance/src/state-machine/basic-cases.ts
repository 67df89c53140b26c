import { type AnyStateMachine, type Codec, isSnapshotStateMachine } from '@smalti/core';
import { decodeTrusted } from '@smalti/core/internal';
import { checkMachineDescriptor, versionsOf } from '@smalti/core-internal';
import { CheckedMachine } from '@smalti/raft/internal';
import { SimRandom } from '@smalti/simulator';
import {
  checkDecodesOrThrows,
  checkRejectsRandomBytes,
  checkRoundTrip,
  damagedVariants,
} from '../suite/codec-checks.ts';
import { check, same } from '../suite/expect.ts';
import type { MachineCase } from './case-list.ts';
import { randomCalls, randomHistory } from './history.ts';
import { Replica } from './replica.ts';
import { scramble } from './scramble.ts';
import { withShiftedClocks } from './shifted-clocks.ts';

const HISTORY_STEPS = 200;

function hasManyVersions(machine: AnyStateMachine): boolean {
  const { oldest, newest } = versionsOf(machine);
  return oldest < newest;
}

/** Cases that every state machine must pass. */
export const basicCases: readonly MachineCase[] = [
  {
    id: 'descriptor',
    title: 'is a state machine of the contract version that this core supports',
    run: (factory) => checkMachineDescriptor(factory.create().descriptor),
  },
  {
    id: 'declared',
    title: 'has exactly the abilities that it declares',
    run(factory) {
      const machine = CheckedMachine.of(factory.create()).inner;
      const has = {
        batches: machine.applyBatch !== undefined,
        'group-commit': machine.beginBatch !== undefined || machine.endBatch !== undefined,
        time: machine.tick !== undefined || machine.nextDeadline !== undefined,
        snapshot: isSnapshotStateMachine(machine),
        versions: hasManyVersions(machine),
      };
      for (const [ability, there] of Object.entries(has)) {
        const declared = factory.abilities.includes(ability as keyof typeof has);
        check(declared || !there, `it has ${ability}: declare it, so that it is tested`);
        check(there || !declared, `it declares ${ability}, but does not have it`);
      }
    },
  },
  {
    id: 'identity',
    title: 'has the same signature and versions in every instance',
    run(factory) {
      const [one, other] = [CheckedMachine.of(factory.create()), CheckedMachine.of(factory.create())];
      check(one.inner !== other.inner, 'create should return a new machine each time');
      check(one.signature !== '', 'the signature is empty');
      same(one.signature, other.signature, 'the signature');
      same(versionsOf(one), versionsOf(other), 'the supported versions');
    },
  },
  {
    id: 'deterministic',
    title: 'is deterministic: every replica depends only on the log, not on clocks or randomness',
    seeded: true,
    run(factory, seed) {
      const steps = randomHistory(factory, seed, HISTORY_STEPS);
      const here = new Replica(factory);
      const outcomes = here.run(steps);
      const seen = here.render(seed);
      withShiftedClocks(() => {
        const there = new Replica(factory);
        for (const [i, outcome] of there.run(steps).entries()) {
          same(outcome, outcomes[i], `the outcome of entry ${i + 1} on another replica`);
        }
        same(there.render(seed), seen, 'the state of another replica');
      });
    },
  },
  {
    id: 'isolated',
    title: 'shares no state with other machines in its process',
    seeded: true,
    run(factory, seed) {
      const steps = randomHistory(factory, seed, HISTORY_STEPS);
      const alone = new Replica(factory).run(steps);
      const [one, other] = [new Replica(factory), new Replica(factory)];
      const others = randomHistory(factory, seed + 1000, HISTORY_STEPS);
      for (const [i, step] of steps.entries()) {
        same(one.run([step]), [alone[i]], `the outcome of entry ${i + 1} beside another group’s machine`);
        other.run(others.slice(i, i + 1));
      }
    },
  },
  {
    id: 'rejects',
    title: 'changes nothing when it rejects a command',
    requires: ['rejects'],
    seeded: true,
    run(factory, seed) {
      const replica = new Replica(factory);
      let before = replica.render(seed);
      for (const step of randomHistory(factory, seed, HISTORY_STEPS)) {
        const { rejected } = replica;
        if (step.context.version !== replica.version) {
          // A new version may present the same state differently.
          replica.version = step.context.version;
          before = replica.render(seed);
        }
        replica.run([step]);
        const after = replica.render(seed);
        if (replica.rejected > rejected) {
          same(after, before, `the state after it rejected entry ${step.context.at.index}`);
        }
        before = after;
      }
      check(
        replica.rejected > 0,
        'none of its commands was rejected: make the factory generate some that are',
      );
    },
  },
  {
    id: 'undeclared-rejects',
    title: 'declares that it rejects commands, if it does',
    run(factory) {
      const replica = new Replica(factory);
      replica.run(randomHistory(factory, 1, HISTORY_STEPS));
      const declared = factory.abilities.includes('rejects');
      check(declared || replica.rejected === 0, 'it rejected a command: declare `rejects`');
    },
  },
  {
    id: 'own-copies',
    title: 'keeps no references to the commands it receives or the results it returns',
    seeded: true,
    run(factory, seed) {
      const steps = randomHistory(factory, seed, HISTORY_STEPS);
      const [kept, changed] = [new Replica(factory), new Replica(factory)];
      const outcomes = kept.run(steps);
      const others = changed.run(steps, (command, result) => {
        scramble(command);
        scramble(result);
      });
      for (const [i, outcome] of others.entries()) {
        same(
          outcome,
          outcomes[i],
          `the outcome of entry ${i + 1} after earlier commands and results were mutated`,
        );
      }
      same(changed.render(seed), kept.render(seed), 'the state after commands and results were mutated');
    },
  },
  {
    id: 'queries-change-nothing',
    title: 'answers queries without changing the state, and repeatably',
    seeded: true,
    run(factory, seed) {
      const steps = randomHistory(factory, seed, HISTORY_STEPS);
      const [asked, other] = [new Replica(factory), new Replica(factory)];
      for (const [i, step] of steps.entries()) {
        const first = i % 20 === 0 ? asked.render(seed) : null;
        if (first !== null) same(asked.render(seed), first, 'a repeated query');
        same(asked.run([step]), other.run([step]), `entry ${i + 1}, with and without queries in between`);
      }
      same(asked.render(seed), other.render(seed), 'the state, with and without queries');
    },
  },
  {
    id: 'batches',
    title: 'gives the same results with batches of any size',
    requires: ['batches'],
    seeded: true,
    run(factory, seed) {
      const steps = randomHistory(factory, seed, HISTORY_STEPS);
      const single = new Replica(factory);
      const outcomes = single.run(steps);
      for (const max of [1, 3, 50]) {
        const batched = new Replica(factory);
        const random = new SimRandom(`batches ${seed} ${max}`);
        same(batched.runInBatches(steps, max, random), outcomes, `the outcomes of batches of up to ${max}`);
        same(batched.render(seed), single.render(seed), `the state after batches of up to ${max}`);
      }
    },
  },
  {
    id: 'group-commit',
    title: 'gives the same results wherever beginBatch and endBatch fall',
    requires: ['group-commit'],
    seeded: true,
    run(factory, seed) {
      const steps = randomHistory(factory, seed, HISTORY_STEPS);
      const whole = new Replica(factory);
      const outcomes = whole.run(steps);
      for (const chance of [1, 0.2]) {
        const replica = new Replica(factory);
        const random = new SimRandom(`group commit ${seed} ${chance}`);
        const found = steps.flatMap((step) => {
          if (random.chance(chance)) CheckedMachine.of(replica.machine).finishBatch();
          return replica.run([step]);
        });
        same(found, outcomes, 'the outcomes of short batches, compared with one long batch');
        same(
          replica.render(seed),
          whole.render(seed),
          'the state after short batches, compared with one long batch',
        );
      }
    },
  },
  {
    id: 'deadlines',
    title: 'returns a time or null as its next deadline, and the same when called again',
    requires: ['time'],
    seeded: true,
    run(factory, seed) {
      const replica = new Replica(factory);
      for (const step of randomHistory(factory, seed, HISTORY_STEPS)) {
        replica.run([step]);
        const deadline = replica.machine.nextDeadline?.() ?? null;
        check(deadline === null || Number.isFinite(deadline), `its next deadline is ${deadline}`);
        same(replica.machine.nextDeadline?.() ?? null, deadline, 'the deadline, on a second call');
      }
    },
  },
  {
    id: 'codecs',
    title: 'round-trips commands, queries and results through its codecs',
    seeded: true,
    run(factory, seed) {
      const random = new SimRandom(`codecs ${seed}`);
      const replica = new Replica(factory);
      const { commands, queries, results } = replica.machine;
      for (let i = 0; i < 100; i++) {
        checkRoundTrip(commands, commands.encode(factory.command(random)), 'a command');
        checkRoundTrip(withTrustedDecoding(queries), queries.encode(factory.query(random)), 'a query');
      }
      replica.run(randomHistory(factory, seed, HISTORY_STEPS), (_, result) => {
        checkRoundTrip(withTrustedDecoding(results), results.encode(result as never), 'a result');
      });
    },
  },
  {
    id: 'codecs-garbage',
    title: 'throws on invalid bytes, or decodes a valid command or query (H31)',
    seeded: true,
    run(factory, seed) {
      const random = new SimRandom(`garbage ${seed}`);
      const { commands, queries } = factory.create();
      for (let i = 0; i < 20; i++) {
        const command = commands.encode(factory.command(random));
        for (const worse of damagedVariants(command, random)) checkDecodesOrThrows(commands, worse);
        const query = queries.encode(factory.query(random));
        for (const worse of damagedVariants(query, random)) checkDecodesOrThrows(queries, worse);
      }
      checkRejectsRandomBytes(commands, random);
    },
  },
  {
    id: 'poison',
    title: 'applies or rejects everything that its codec decodes, and never fails (H31)',
    seeded: true,
    run(factory, seed) {
      const random = new SimRandom(`poison ${seed}`);
      const replica = new Replica(factory);
      // The log of a service holds only the output of its leader, so the damage must reach the calls.
      for (const step of randomCalls(factory, seed, 60)) {
        replica.run([replica.prepare(step)]);
        for (const worse of step.command === null ? [] : damagedVariants(step.command, random)) {
          try {
            replica.machine.commands.decode(worse);
          } catch {
            continue;
          }
          replica.run([replica.prepare({ ...step, command: worse })]);
        }
      }
    },
  },
];

/**
 * Wraps a codec so that it decodes the way the runtime decodes trusted bytes (bytes that the same codec has
 * written). Trusted decoding allows `void` queries and results.
 */
function withTrustedDecoding<T>(codec: Codec<T>): Codec<T> {
  return { encode: (value) => codec.encode(value), decode: (bytes) => decodeTrusted(codec, bytes) };
}
