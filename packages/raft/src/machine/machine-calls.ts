import {
  type ApplyContext,
  type CheckpointView,
  type Cursor,
  invariant,
  isSnapshotStateMachine,
  type Logger,
  RejectCommand,
  SmaltiError,
  type Snapshot,
  type StateMachine,
} from '@smalti/core';
import type { CheckpointRoot } from '@smalti/core/checkpoint';
import { diagnosticsOf, serviceOf } from '@smalti/core-internal';
import { type AnyCheckedMachine, machineError } from '../checked/checked-machine.ts';
import type { SessionTable } from '../client-sessions/session-table.ts';
import { StateSection } from '../cutting/state-sections.ts';

/**
 * Applies commands in order, with `applyBatch` if the state machine has it.
 *
 * @throws any error from the state machine except `RejectCommand`, which is returned as a result.
 */
export function applyAll<Command, Query, Result>(
  machine: StateMachine<Command, Query, Result>,
  commands: readonly Command[],
  contexts: readonly ApplyContext[],
): readonly (Result | RejectCommand)[] {
  if (machine.applyBatch !== undefined) {
    const results = machine.applyBatch(commands, contexts);
    const cause = results.find((each) => each instanceof Error && !(each instanceof RejectCommand));
    if (cause !== undefined) {
      const text = `applyBatch returned an error as a result that is not a RejectCommand: ${String(cause)}`;
      throw new SmaltiError('MACHINE_FAILED', text, { cause });
    }
    return results as (Result | RejectCommand)[];
  }
  if (commands.length === 1) return [applyOne(machine, commands[0] as Command, contexts[0] as ApplyContext)];
  return commands.map((command, i) => applyOne(machine, command, contexts[i] as ApplyContext));
}

function applyOne<Command, Query, Result>(
  machine: StateMachine<Command, Query, Result>,
  command: Command,
  context: ApplyContext,
): Result | RejectCommand {
  try {
    return machine.apply(command, context);
  } catch (error) {
    if (error instanceof RejectCommand) return error;
    throw error;
  }
}

/**
 * Replaces the state with a checkpoint's snapshot, releases the snapshot, and compares the number of items.
 * Checkpoint votes would miss a faulty install that loses the same items on every replica.
 *
 * @throws SmaltiError `MACHINE_FAILED`.
 */
export function installChecked(
  machine: AnyCheckedMachine,
  { machine: snapshot, root, paged }: InstallableState,
  logger: Logger,
): void {
  invariant(isSnapshotStateMachine(machine), 'a machine that was captured can be replaced');
  const { name } = machine.descriptor;
  const install = (): void => {
    machine.installSnapshot(snapshot);
    if (root !== null) serviceOf(machine.inner)?.onInstalled(root.anchor.term);
    // Only now, because a machine with a database records the view's root in `stored`.
    if (paged?.isOpened === false) snapshot.stored?.(paged.view);
    machine.checkReads();
  };
  try {
    if (paged === undefined) install();
    else machine.views?.repair(paged.view, install);
  } catch (error) {
    throw machineError(`installSnapshot of ${name}`, error);
  } finally {
    // Release before counting, because a state machine may wrongly go on using the snapshot's storage.
    snapshot.release();
  }
  // A machine's initial state may have items.
  if (root === null) return;
  runMapDiagnostics(machine);
  const stored = root.sections.find((section) => section.name === StateSection.machine)?.items;
  const installed = countItems(machine, root.machine.version, logger);
  if (installed === null || installed === stored) return;
  const text =
    `after installSnapshot, ${name} has ${installed} items, but the checkpoint at ${root.anchor.index} has ${stored}. Check that ` +
    'append keeps every item, and that installSnapshot replaces the whole state. A change of the items needs a new version of the machine';
  throw new SmaltiError('MACHINE_FAILED', text, { details: { installed, stored } });
}

function runMapDiagnostics({ inner, views }: AnyCheckedMachine): void {
  const check = (): void => diagnosticsOf(inner)?.checkMaps();
  if (views === null) check();
  else views.probe(check);
}

/**
 * With paging, records the items with which a machine was created, for every replay from the first entry.
 * Call it before any install.
 */
export function recordInitialItems(machine: AnyCheckedMachine, logger: Logger): void {
  if (machine.views === null || machine.needsPaging || !isSnapshotStateMachine(machine)) return;
  try {
    machine.views.setInitialState(machine.createSnapshot(machine.oldestVersion));
  } catch (error) {
    // A machine that was written for paging alone may have no state before its first view.
    const { message } = machineError(`createSnapshot of ${machine.descriptor.name}`, error);
    logger.warn(`cannot read the initial state, so it counts as empty: ${message}`);
  }
}

/**
 * Returns null if no snapshot can be taken now. That may pass, as a full disk does, and says nothing about
 * the state.
 */
function countItems(machine: AnyCheckedMachine, version: number, logger: Logger): number | null {
  let snapshot: Snapshot | undefined;
  try {
    snapshot = machine.createSnapshot?.(version);
    return snapshot?.length ?? null;
  } catch (error) {
    const { message } = machineError(`createSnapshot of ${machine.descriptor.name}`, error);
    logger.warn(`cannot count the items of the installed state: ${message}`);
    return null;
  } finally {
    snapshot?.release();
  }
}

/** A state that is ready to be installed. Its owner must install it, or pass it to {@link discardState}. */
export interface InstallableState {
  readonly anchor: { readonly at: Cursor };
  /** Null for the state before the first entry. */
  readonly root: CheckpointRoot | null;
  readonly sessions: SessionTable;
  /** The state machine's snapshot. */
  readonly machine: Snapshot;
  /**
   * Present with paging. `isOpened` is false if the machine has declined the view, and the items were
   * appended to its snapshot.
   */
  readonly paged?: { readonly view: CheckpointView; readonly isOpened: boolean };
}

/** Releases a state that will not be installed. */
export function discardState({ machine, paged }: InstallableState): void {
  machine.release();
  paged?.view.release();
}
