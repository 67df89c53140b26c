import {
  decodeTrusted,
  isSnapshotStateMachine,
  PluginMismatch,
  RejectCommand,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
  type StateMachine,
  toHex,
  versionsOf,
} from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { ComplianceError, check } from '../suite/expect.ts';
import type { StateMachineFactory } from './factory.ts';
import type { Step } from './history.ts';

const QUERIES = 100;

/** A callback that receives a step's command and result after it is applied. */
export type Afterwards = (command: unknown, result: unknown) => void;

/** One state machine instance, driven the way the runtime would drive it. */
export class Replica<C, Q, R> {
  readonly machine: StateMachine<C, Q, R>;
  /** The state machine version that was active at the last applied step. */
  version: number;
  /** The number of rejected commands. */
  rejected = 0;
  readonly #factory: StateMachineFactory<C, Q, R>;

  constructor(factory: StateMachineFactory<C, Q, R>) {
    this.#factory = factory;
    this.machine = factory.create();
    this.version = versionsOf(this.machine).oldest;
  }

  /** Applies steps one by one, and returns each outcome as text. */
  run(steps: readonly Step[], afterwards: Afterwards = () => {}): string[] {
    return steps.map((step) => this.#step(step, afterwards));
  }

  /** Applies steps in batches of up to `most` commands. */
  runInBatches(steps: readonly Step[], most: number, random: SimRandom): string[] {
    const outcomes: string[] = [];
    for (let at = 0; at < steps.length; ) {
      const [step] = steps.slice(at, at + 1);
      if (step?.command === null) {
        outcomes.push(...this.run([step]));
        at += 1;
        continue;
      }
      const wanted = steps.slice(at, at + 1 + random.below(most));
      // A batch has one term and one version, and ends before a tick.
      const ends = wanted.findIndex(
        ({ command, context: { at, version } }) =>
          command === null || at.term !== step?.context.at.term || version !== step.context.version,
      );
      const batch = ends === -1 ? wanted : wanted.slice(0, ends);
      outcomes.push(...this.#batch(batch));
      at += batch.length;
    }
    return outcomes;
  }

  /** Renders all observable state as text. */
  render(seed: number): string {
    const random = new SimRandom(`queries ${seed}`);
    const answers = Array.from({ length: QUERIES }, () => this.#ask(this.#factory.query(random)));
    const deadline = this.machine.nextDeadline?.() ?? null;
    const items = this.#factory.abilities.includes('snapshot') ? this.items().map(showItem) : [];
    return JSON.stringify([answers, deadline, items]);
  }

  /** Returns the state as snapshot items. */
  items(): readonly SnapshotItem[] {
    const snapshot = this.capture();
    const items = itemsOf(snapshot);
    snapshot.release();
    return items;
  }

  /** Takes a snapshot of the state. */
  capture(): Snapshot {
    return this.snapshots.createSnapshot(this.version);
  }

  /** Installs a snapshot that was taken at `version`, and releases it, as the runtime does. */
  install(snapshot: Snapshot, version: number): void {
    this.snapshots.installSnapshot(snapshot);
    snapshot.release();
    this.version = version;
  }

  /** Returns the state machine, after checking that it supports snapshots. */
  get snapshots(): SnapshotStateMachine<C, Q, R> {
    const { machine } = this;
    check(
      isSnapshotStateMachine(machine),
      'it declares `snapshot`, but has no createSnapshot and installSnapshot',
    );
    return machine;
  }

  #ask(query: Q): string {
    const { queries, results } = this.machine;
    const asked = decodeTrusted(queries, Uint8Array.from(queries.encode(query)));
    let answer: R;
    try {
      answer = this.machine.query(asked);
    } catch (error) {
      if (error instanceof PluginMismatch) throw error;
      return `threw ${(error as Error).message}`;
    }
    return toHex(results.encode(answer));
  }

  #step({ command: bytes, context }: Step, afterwards: Afterwards): string {
    const { machine } = this;
    this.version = context.version;
    if (bytes === null) {
      machine.tick?.(context);
      return 'tick';
    }
    const command = machine.commands.decode(Uint8Array.from(bytes));
    let result: R;
    try {
      result = machine.apply(command, context);
    } catch (error) {
      return this.#refused(error, context.at.index);
    }
    const shown = toHex(machine.results.encode(result));
    afterwards(command, result);
    return shown;
  }

  #batch(steps: readonly Step[]): string[] {
    const { machine } = this;
    const commands = steps.map(({ command }) => machine.commands.decode(Uint8Array.from(command ?? [])));
    const contexts = steps.map(({ context }) => context);
    this.version = contexts.at(-1)?.version ?? this.version;
    const results = machine.applyBatch?.(commands, contexts) ?? [];
    check(
      results.length === steps.length,
      `applyBatch returned ${results.length} results for ${steps.length} commands`,
    );
    return results.map((result, i) => {
      if (result instanceof Error) return this.#refused(result, contexts[i]?.at.index ?? 0);
      return toHex(machine.results.encode(result));
    });
  }

  #refused(error: unknown, index: number): string {
    if (!(error instanceof RejectCommand)) {
      const text = `apply of entry ${index} threw ${String(error)}, which is not a RejectCommand: every replica would stop`;
      throw new ComplianceError(text, { cause: error });
    }
    this.rejected += 1;
    return `rejected ${error.reason}: ${error.message}`;
  }
}

/** All items of a snapshot. */
export function itemsOf(snapshot: Snapshot): readonly SnapshotItem[] {
  // Copy the bytes, because the snapshot may still own them.
  return snapshot.items(0, snapshot.length).map(({ key, value }) => ({
    key: Uint8Array.from(key),
    value: Uint8Array.from(value),
  }));
}

export function showItem({ key, value }: SnapshotItem): string {
  return `${toHex(key)}=${toHex(value)}`;
}
