import { RejectCommand } from '@smalti/core';
import { type DefinedMachine, inputCodec, type MachineCommand, type MachineQuery } from '@smalti/machine';
import { WholeCluster } from '../whole-cluster.ts';
import { BankModel, bank, type Input, NAMES, oldBank } from './bank.ts';

const ROUNDS = 6;
const CALLS_PER_PHASE = 25;
const TIMING = { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500 };

/**
 * Compares every result of every replica, including results during replay, with the model's result at that
 * log index.
 */
class ResultChecker {
  readonly seen = new Set<string>();
  readonly #model = new BankModel();
  readonly #expectedResults = new Map<number, string>();
  readonly #report: (problem: string) => void;

  constructor(report: (problem: string) => void) {
    this.#report = report;
  }

  watch(machine: DefinedMachine): DefinedMachine {
    const [apply, install] = [machine.apply.bind(machine), machine.installSnapshot.bind(machine)];
    machine.installSnapshot = (snapshot) => {
      this.seen.add('install');
      install(snapshot);
    };
    machine.apply = (command, context) => {
      const check = (result: unknown) => this.#check(command, context.at.index, context.version, result);
      // Checkpoints of so small a state are cut at once, so they would rarely show a snapshot that changes.
      const snapshot = context.at.index % 5 === 0 ? machine.createSnapshot(context.version) : null;
      const itemsOf = () => JSON.stringify(snapshot?.items(0, snapshot.length));
      const before = itemsOf();
      try {
        const result = apply(command, context);
        check(result);
        return result;
      } catch (error) {
        check(error instanceof RejectCommand ? error.reason : String(error));
        throw error;
      } finally {
        if (itemsOf() !== before) this.#report(`entry ${context.at.index} has changed an earlier snapshot`);
        snapshot?.release();
      }
    };
    return machine;
  }

  /**
   * Whichever replica is ahead applies each entry first, and does so in log order. The model therefore sees
   * each command once and in order.
   */
  #check({ name, input }: MachineCommand, index: number, version: number, result: unknown): void {
    const expected =
      this.#expectedResults.get(index) ??
      JSON.stringify(this.#model.apply(name, inputCodec.decode(input) as Input, version));
    this.#expectedResults.set(index, expected);
    this.seen.add(typeof result === 'string' ? result : `${name} at version ${version}`);
    if (JSON.stringify(result) !== expected)
      this.#report(`entry ${index}: ${name} returned ${JSON.stringify(result)}, and the model ${expected}`);
  }
}

/**
 * Runs the bank on three nodes. In each round one node loses power, falls behind and returns. The first three
 * rounds are a rolling upgrade. Returns the kinds of results that occurred.
 * @throws Error if a result differs from the model's.
 */
export async function runBank(seed: number): Promise<ReadonlySet<string>> {
  const checker = new ResultChecker((problem) => cluster.problems.push(problem));
  const cluster: WholeCluster<MachineCommand, MachineQuery, unknown, DefinedMachine> = new WholeCluster({
    seed,
    machine: (isUpgraded) => checker.watch(isUpgraded ? bank() : oldBank()),
    settings: { timing: TIMING, checkpoints: { everyEntries: 10, keepBytes: 0 } },
  });
  const { random } = cluster.sim;
  const load = async (): Promise<void> => {
    await cluster.untilLeader();
    for (let left = CALLS_PER_PHASE; left > 0; left--) {
      const input = { from: random.pick(NAMES), to: random.pick(NAMES), amount: 1 + random.below(6) };
      const command = bank.command(random.pick(bank.commandNames), input);
      random.pick(cluster.running).group.submit(command, () => {});
      await cluster.sleep(random.below(20));
    }
  };
  await cluster.run(async () => {
    await cluster.ready();
    for (let round = 0; round < ROUNDS; round++) {
      const id = cluster.ids[(seed + round) % 3] as string;
      await load();
      cluster.kill(id);
      await load();
      await cluster.upgrade(id);
      await cluster.converge();
    }
  });
  return checker.seen;
}
