import type { Platform } from '@smalti/core';
import { type AnyStateMachine, type Entry, SmaltiError, toIndex, toNetworkId, toTerm } from '@smalti/core';
import type { CheckpointRoot } from '@smalti/core/checkpoint';
import { Framer } from '@smalti/core/internal';
import { CheckedMachine } from '../checked/checked-machine.ts';
import type { SessionTable } from '../client-sessions/session-table.ts';
import { Applier } from '../machine/applier.ts';
import type { PendingCommands } from '../machine/pending-commands.ts';
import { SkipsInLog } from '../machine/skips-in-log.ts';
import { Watches } from '../machine/watches.ts';

const ignore = (): undefined => {};

const NO_CALLERS: PendingCommands = {
  origin: '',
  term: toTerm(0),
  find: ignore,
  findFeedRequest: ignore,
  onFeedApplied: ignore,
  settleSequence: ignore,
  onUnknownSession: ignore,
  onSessionClosed: ignore,
  onCheckpointInstalled: ignore,
  onTermApplied: ignore,
  onRunInterrupted: ignore,
};

export interface OfflineReplayOptions {
  /**
   * This machine has the checkpoint's state. It must not use the network id of its context, which no
   * checkpoint stores.
   */
  readonly machine: AnyStateMachine;
  readonly root: CheckpointRoot;
  readonly sessions: SessionTable;
  /**
   * A *skip entry* keeps replicas from applying one earlier command (see `smalti skip`). This list must have
   * all that follow the checkpoint, including those after the last replayed entry.
   */
  readonly skips: readonly Entry[];
  readonly platform: Pick<Platform, 'clock' | 'scheduler' | 'logger' | 'hasher'>;
}

/**
 * Applies the committed entries after a checkpoint to a state machine, without a running group. It uses a
 * replica's {@link Applier}, so the result equals a replica's state: a resent command is applied once, the
 * commands of one `executeMany` are applied together or not at all, a command that an operator has skipped is
 * left out, and the machine version changes at the same entries.
 */
export class OfflineReplay {
  readonly #applier: Applier;
  #time: number;
  #batch: readonly Entry[] = [];
  #settle: (error: SmaltiError | null) => void = ignore;

  constructor({ machine, root, sessions, skips, platform }: OfflineReplayOptions) {
    const { anchor } = root;
    const log = { base: anchor, last: anchor, read: ignore };
    const skipsInLog = new SkipsInLog({
      commit: toIndex(Number.MAX_SAFE_INTEGER),
      termAt: (index) => skips.find((each) => each.index === index)?.term,
    });
    skipsInLog.search({ log, scheduler: platform.scheduler }, anchor.index, ignore);
    skipsInLog.written(skips);
    this.#time = root.time;
    this.#applier = new Applier({
      machine: CheckedMachine.of(machine),
      from: { at: anchor, sessions },
      framer: new Framer(root.cluster, platform.hasher),
      names: { group: root.group, network: toNetworkId('offline') },
      commands: NO_CALLERS,
      watches: new Watches(),
      skipsInLog,
      platform,
      driver: { entriesInMemory: (first) => this.#batch.filter(({ index }) => index >= first) },
      log,
      onSyncEntryApplied: ignore,
      onEntryApplied: ({ stamp }) => {
        this.#time = stamp;
      },
      applied: ({ index }) => {
        if (index === this.#batch.at(-1)?.index) this.#settle(null);
      },
      failed: (cause, { index }) => {
        const text = `entry ${index} cannot be applied: ${cause instanceof Error ? cause.message : cause}`;
        this.#settle(new SmaltiError('MACHINE_FAILED', text, { cause, details: { index } }));
      },
      fault: (error) => this.#settle(error),
    });
    this.#applier.version.installed(root.machine.version);
    this.#applier.activation = root.activation ?? 0;
  }

  /** The log index, the group time, the machine version and the activation after the last applied entry. */
  get position(): Readonly<Record<'index' | 'time' | 'version' | 'activation', number>> {
    const { at, version, activation } = this.#applier;
    return { index: at.index, time: this.#time, version: version.current, activation };
  }

  /**
   * Applies the next entries, which the caller has verified.
   * @throws SmaltiError `MACHINE_FAILED`, which ends the replay.
   */
  async apply(batch: readonly Entry[]): Promise<void> {
    const last = batch.at(-1);
    if (last === undefined) return;
    this.#batch = batch;
    await new Promise<void>((resolve, reject) => {
      this.#settle = (error) => (error === null ? resolve() : reject(error));
      this.#applier.advance(last.index);
    });
  }
}
