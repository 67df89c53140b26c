import { type ApplyContext, invariant, type Snapshot, type SnapshotItem, textCodec } from '@smalti/core';
import { type TallyCluster, type TallyOptions, tallyCluster } from './tally-cluster.ts';
import { TallyMachine } from './tally-machine.ts';

/** The result of each entry, shared by all replicas of a cluster. */
export type Results = Map<number, string>;

/** The old code: a tally that records its result for each entry in the `Results` that all replicas share. */
export class OldTally extends TallyMachine {
  readonly #sharedResults: Results;

  constructor(account: Results) {
    super();
    this.#sharedResults = account;
  }

  override apply(word: string, context: ApplyContext): number {
    const result = this.applied(word, context);
    const made = `${context.version}: ${word} ${result}`;
    const elsewhere = this.#sharedResults.get(context.at.index);
    invariant(elsewhere === undefined || elsewhere === made, `entry ${context.at.index} is applied alike`);
    this.#sharedResults.set(context.at.index, made);
    return result;
  }

  protected applied(word: string, context: ApplyContext): number {
    return super.apply(word, context);
  }
}

/**
 * The new code: from version 2 on, each word counts twice, and snapshot items store counts in hexadecimal.
 */
export class NewTally extends OldTally {
  readonly version = 2;
  readonly #snapshotVersions = new WeakMap<Snapshot, number>();

  protected override applied(word: string, context: ApplyContext): number {
    const once = super.applied(word, context);
    return context.version > 1 ? super.applied(word, context) : once;
  }

  override createSnapshot(version = 1): Snapshot {
    const snapshot = super.createSnapshot();
    return version > 1 ? rewriteSnapshot(snapshot, this, 10, 16) : snapshot;
  }

  override emptySnapshot(version = 1): Snapshot {
    const snapshot = super.emptySnapshot();
    this.#snapshotVersions.set(snapshot, version);
    return snapshot;
  }

  override installSnapshot(snapshot: Snapshot): void {
    const version = this.#snapshotVersions.get(snapshot) ?? 1;
    super.installSnapshot(version > 1 ? rewriteSnapshot(snapshot, this, 16, 10) : snapshot);
  }
}

function rewriteSnapshot(from: Snapshot, machine: TallyMachine, before: number, after: number): Snapshot {
  const to = machine.emptySnapshot(1);
  const rewrite = ({ key, value }: SnapshotItem): SnapshotItem => {
    const count = Number.parseInt(textCodec.decode(value), before);
    return { key, value: textCodec.encode(count.toString(after)) };
  };
  to.append(from.items(0, from.length).map(rewrite));
  return to;
}

/** Returns a cluster that starts with old code, and whose nodes can be upgraded. */
export function upgradableCluster(options: TallyOptions = {}): TallyCluster {
  const account: Results = new Map();
  const machine = (isUpgraded: boolean) => (isUpgraded ? new NewTally(account) : new OldTally(account));
  return tallyCluster({ machine, ...options });
}

/**
 * Returns for each running node the active state machine version and the newest version that the node
 * supports.
 */
export function versionsOf({ running }: TallyCluster): string[] {
  return running.map(({ group }) => {
    const { inForce, newest } = group.status().machineVersion;
    return `${inForce}/${newest}`;
  });
}
