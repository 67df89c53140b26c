import type { ApplyContext } from '@smalti/core';
import type { CheckpointOptions } from '@smalti/raft';
import type { SimulationOptions } from '@smalti/simulator';
import type { JoinExtras } from './sim-cluster.ts';
import { TallyCluster, type TallyMember } from './tally-cluster.ts';
import { TallyMachine } from './tally-machine.ts';

/** A command on which the state machine throws, halfway through changing its state. */
export const POISON = 'poison';

/** Fails on the poison word unless `cured` is set. */
export class PoisonTally extends TallyMachine {
  readonly cured: boolean;

  constructor(cured: boolean) {
    super();
    this.cured = cured;
  }

  override apply(word: string, context: Pick<ApplyContext, 'at' | 'version'>): number {
    const output = super.apply(word, context);
    if (word.startsWith(POISON) && !this.cured) throw new Error('cannot go on');
    return output;
  }
}

/** The options of a {@link PoisonCluster}. */
export interface PoisonOptions {
  readonly checkpoints?: Omit<CheckpointOptions, 'store'>;
  readonly simulation?: SimulationOptions;
  readonly storage?: 'memory' | 'wal';
  readonly join?: JoinExtras;
}

/** A cluster whose state machines fail on the poison word, with helpers for the operator's actions. */
export class PoisonCluster extends TallyCluster {
  /** The nodes that get the corrected program, which can apply the poison command, at their next start. */
  readonly cured = new Set<string>();
  readonly #box: { booting: string };

  constructor({ checkpoints = {}, ...more }: PoisonOptions = {}) {
    const box = { booting: '' };
    super(checkpoints, { machine: () => new PoisonTally(this.cured.has(box.booting)), ...more });
    this.#box = box;
  }

  override async boot(...[id, join]: Parameters<TallyCluster['boot']>): ReturnType<TallyCluster['boot']> {
    // Nodes start one at a time, so the next state machine created belongs to this node.
    this.#box.booting = id;
    return super.boot(id, join);
  }

  async again(id: string): Promise<TallyMember> {
    this.kill(id);
    return this.boot(id);
  }

  /** Returns the index at which the node's state machine failed, or 0. */
  failedAt(id: string): number {
    return this.member(id).group.status().machineFailure?.at.index ?? 0;
  }

  /** Waits until all these nodes have failed at the same entry. @returns the index of that entry. */
  async untilFailed(ids: readonly string[] = this.ids): Promise<number> {
    const [first = ''] = ids;
    const failed = (): boolean =>
      this.failedAt(first) > 0 && ids.every((id) => this.failedAt(id) === this.failedAt(first));
    if (!(await this.sim.runUntil(failed, 60_000)))
      throw new Error(`not all machines have failed\n${this.show()}`);
    await this.untilLeader();
    // Wait for the nodes' failure reports, which are still in flight.
    await this.sim.runFor(1_000);
    return this.failedAt(first);
  }

  /** The state of every running node. All should be equal. */
  get states(): string[] {
    return this.running.map(({ machine }) => JSON.stringify([...machine.counts].sort()));
  }
}
