import {
  type Cursor,
  type Entry,
  type GroupLog,
  type Hasher,
  invariant,
  type Snapshot,
  type SnapshotStateMachine,
} from '@smalti/core';
import type { CheckpointFormat, CheckpointHeader } from '@smalti/core/checkpoint';
import type { GenesisEntry } from '../bootstrap/bootstrap.ts';
import type { SessionTable } from '../client-sessions/session-table.ts';
import type { CheckpointCutterOptions } from '../cutting/checkpoint-cutter.ts';
import { type ItemSource, itemSource } from '../cutting/item-source.ts';
import type { Marker } from '../cutting/marker.ts';
import { StateSection } from '../cutting/state-sections.ts';

/** An immutable snapshot of this replica's state, right after an entry was applied. */
export interface CapturedState {
  /** The position of that entry. It is a checkpoint marker entry, unless the checkpoint is private. */
  readonly at: Cursor;
  /** The input from which the checkpoint is split into chunks. */
  readonly checkpoint: CheckpointCutterOptions;
  /**
   * True if the checkpoint only frees the memory of a paged state machine. It has no other sections, no
   * manifest and no vote.
   */
  readonly isPrivate?: boolean;
  /** The state machine's snapshot. */
  readonly machine?: Pick<Snapshot, 'length' | 'spans' | 'stored' | 'isPaged'>;
  /** Releases the snapshot. Its owner calls this once. */
  release(): void;
}

/** The components of a replica's state. */
export interface StateComponents {
  readonly machine: Pick<SnapshotStateMachine<never, never, unknown>, 'signature' | 'createSnapshot'>;
  /** The active state machine version at the checkpoint marker entry. */
  readonly version: number;
  readonly activation: number;
  readonly sessions: SessionTable;
  readonly genesisEntry: GenesisEntry;
  /** The log's configurations, including the one that is active at the checkpoint marker entry. */
  readonly log: Pick<GroupLog, 'configurations'>;
  readonly hasher: Hasher;
}

/**
 * Takes a snapshot of the state right after a checkpoint marker entry was applied. The cost does not grow
 * with the size of the state. Every replica captures the same state, because the state is determined by the
 * log up to the marker.
 *
 * @throws any error from the state machine. Nothing needs to be released then.
 */
export function captureState(deps: StateComponents, marker: Marker, entry: Entry): CapturedState {
  const { machine, version, genesisEntry, hasher } = deps;
  const at = { index: entry.index, term: entry.term };
  const header = createHeader(deps, marker.format, at, entry.stamp);
  const snapshot = machine.createSnapshot(version);
  const sessions = deps.sessions.capture();
  const sections = new Map<string, ItemSource>([
    [StateSection.birth, itemSource([{ key: new Uint8Array(0), value: genesisEntry.entry.frame }])],
    [StateSection.machine, snapshot],
    [StateSection.sessions, sessions],
  ]);
  return {
    at,
    checkpoint: { header, sections, hasher },
    machine: snapshot,
    release: () => {
      sessions.release();
      snapshot.release();
    },
  };
}

/**
 * Takes a snapshot of the state machine alone, for a private checkpoint.
 * @throws any error from the state machine.
 */
export function captureMachine(
  deps: StateComponents,
  format: CheckpointFormat,
  at: Cursor,
  time: number,
): CapturedState {
  const header = createHeader(deps, format, at, time);
  const snapshot = deps.machine.createSnapshot(deps.version);
  return {
    at,
    checkpoint: { header, sections: new Map([[StateSection.machine, snapshot]]), hasher: deps.hasher },
    isPrivate: true,
    machine: snapshot,
    release: () => snapshot.release(),
  };
}

function createHeader(
  deps: StateComponents,
  format: CheckpointFormat,
  at: Cursor,
  time: number,
): CheckpointHeader {
  const { machine, version, activation, genesisEntry } = deps;
  const inForce = deps.log.configurations.findLast(({ index }) => index <= at.index);
  invariant(inForce !== undefined, `a configuration is in force at ${at.index}`);
  return {
    format,
    cluster: genesisEntry.genesis.cluster,
    group: genesisEntry.genesis.group,
    anchor: at,
    time,
    machine: { signature: machine.signature, version },
    configuration: inForce.frame,
    .../* mark: captured-activation */ (activation > 0 && { activation }),
  };
}
