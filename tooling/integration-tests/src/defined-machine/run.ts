import { autoSync } from '@smalti/auto-sync';
import { RejectCommand } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { type DefinedMachine, inputCodec, type MachineCommand, type MachineQuery } from '@smalti/machine';
import type { JoinOptions } from '@smalti/raft';
import { SimRandom } from '@smalti/simulator';
import { snapshotSync } from '@smalti/snapshot-sync';
import { MemorySnapshotStore } from '@smalti/storage-memory';
import { SimCluster } from '../sim-cluster.ts';
import { BankModel, bank, type Input, NAMES, oldBank } from './bank.ts';

const ROUNDS = 6;
const CALLS_PER_PHASE = 25;
const TIMING = { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500 };

/** Compares every result of every replica, including results during replay, with the model's result at that log index. */
class ResultChecker {
  readonly problems: string[] = [];
  readonly seen = new Set<string>();
  readonly #model = new BankModel();
  readonly #expected = new Map<number, string>();

  watch(machine: DefinedMachine): DefinedMachine {
    const [apply, install] = [machine.apply.bind(machine), machine.installSnapshot.bind(machine)];
    machine.installSnapshot = (snapshot) => {
      this.seen.add('install');
      install(snapshot);
    };
    machine.apply = (command, context) => {
      const check = (result: unknown) => this.#check(command, context.at.index, context.version, result);
      try {
        const result = apply(command, context);
        check(result);
        return result;
      } catch (error) {
        check(error instanceof RejectCommand ? error.reason : String(error));
        throw error;
      }
    };
    return machine;
  }

  /**
   * Whichever replica is ahead applies each entry first, and does so in log order. The model therefore sees each command once and in
   * order.
   */
  #check({ name, input }: MachineCommand, index: number, version: number, result: unknown): void {
    const expected =
      this.#expected.get(index) ??
      JSON.stringify(this.#model.apply(name, inputCodec.decode(input) as Input, version));
    this.#expected.set(index, expected);
    this.seen.add(typeof result === 'string' ? result : `${name} at version ${version}`);
    if (JSON.stringify(result) !== expected)
      this.problems.push(
        `entry ${index}: ${name} returned ${JSON.stringify(result)}, and the model ${expected}`,
      );
  }
}

class BankCluster extends SimCluster<MachineCommand, MachineQuery, unknown, DefinedMachine> {
  readonly #stores = new Map<string, MemorySnapshotStore>();

  override joinOptions(id: string): JoinOptions<MachineCommand, MachineQuery, unknown> {
    const old = this.#stores.get(id);
    old?.crash();
    const store = new MemorySnapshotStore({
      ...this.sim.node(id).ports,
      durable: true,
      ...(old && { data: old.data }),
    });
    this.#stores.set(id, store);
    return { ...super.joinOptions(id), checkpoints: { store, everyEntries: 10, keepBytes: 0 } };
  }
}

/**
 * Runs the bank on three simulated nodes. In each round one node loses power, falls behind and returns. The first three rounds are a
 * rolling upgrade. Returns the problems, and the kinds of results that occurred.
 */
export async function runBank(seed: number): Promise<Pick<ResultChecker, 'problems' | 'seen'>> {
  const checker = new ResultChecker();
  const random = new SimRandom(seed);
  let release: () => DefinedMachine = oldBank;
  const cluster = new BankCluster({
    size: 3,
    machine: () => checker.watch(release()),
    sync: () => [autoSync([logReplay(), snapshotSync()])],
    join: { timing: TIMING },
    simulation: { seed },
  });
  const load = async (): Promise<void> => {
    await cluster.untilLeader();
    for (let left = CALLS_PER_PHASE; left > 0; left--) {
      const input = { from: random.pick(NAMES), to: random.pick(NAMES), amount: 1 + random.below(6) };
      const command = bank.command(random.pick(bank.commandNames), input);
      random.pick(cluster.running).group.submit(command, () => {});
      await cluster.sim.runUntil(() => false, random.below(20));
    }
  };
  try {
    await cluster.ready();
    release = bank;
    for (let round = 0; round < ROUNDS; round++) {
      const id = cluster.ids[(seed + round) % 3] as string;
      await load();
      cluster.crash(id);
      await load();
      await cluster.boot(id);
      await cluster.converge();
    }
  } catch (error) {
    checker.problems.push(String(error));
  }
  return checker;
}
