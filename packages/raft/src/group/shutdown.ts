import type { Cursor, Index, Member, SmaltiError } from '@smalti/core';
import { diagnosticsOf } from '@smalti/core-internal';
import {
  callAfterRemovalError,
  groupClosedError,
  machineFailed,
  type QuarantineReason,
  quarantinedError,
  removedError,
  replacedError,
  stoppedError,
} from '../api/errors.ts';
import type { CreateCallerError } from '../calls/commands.ts';
import { findOtherIncarnation } from '../engine/membership/duplicate-ids.ts';
import type { GroupComponents, GroupShutdown } from './components.ts';

/** The interval at which a closing leader checks for a successor, in milliseconds. */
const POLL_INTERVAL_MS = 10;

/**
 * Handles closing, removal, fatal errors and quarantine of a group on this node, and fails pending calls with
 * the reason.
 */
export class Shutdown implements GroupShutdown {
  readonly #group: GroupComponents;
  #closePromise: Promise<void> | null = null;
  #isRemoved = false;
  #closesStore = true;

  constructor(group: GroupComponents) {
    this.#group = group;
  }

  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** Closes the group on this node. */
  close(): Promise<void> {
    if (this.#closePromise !== null) return this.#closePromise;
    const { health, events, options } = this.#group;
    const { log, checkpoints } = options;
    let over: (error: SmaltiError | null) => void = () => {};
    this.#closePromise = new Promise((resolve, reject) => {
      over = (error) => (error === null || health.fault !== null ? resolve() : reject(error));
    });
    const closeMachine = (error: SmaltiError | null): void => {
      const closing = options.closeMachine();
      if (closing === undefined) over(error);
      else
        closing.then(
          () => over(error),
          (later) => over(error ?? later),
        );
    };
    const finish = (): void => {
      if (options.closeBackup === undefined) closeStores();
      else void options.closeBackup().then(closeStores);
    };
    const closeStores = (): void => {
      health.close();
      this.#closeComponents(groupClosedError);
      this.#group.transportGroup?.close();
      events.close(groupClosedError('none'));
      checkpoints?.paging?.views.close();
      log.close((error) => {
        if (checkpoints === null || !this.#closesStore) closeMachine(error);
        else checkpoints.store.close((later) => closeMachine(error ?? later));
      });
    };
    const depart = (): void => {
      if (health.isEnded) finish();
      else this.#group.membership.departure.beforeClose(() => this.#stopLeading(finish));
      this.#group.wake();
    };
    const draining = this.#group.actionDrain?.stop() ?? null;
    if (draining !== null) void draining.then(depart);
    else depart();
    return this.#closePromise;
  }

  /**
   * Makes `close` undo a `join` that has failed. The node then stays a member even if it is ephemeral, and
   * the checkpoint store stays open for the caller, who may try again.
   */
  abandon(): void {
    this.#closesStore = false;
    this.#group.health.close();
  }

  /**
   * Transfers leadership before closing, if a successor is ready, to save an election timeout. Calls `then`
   * when another node leads, immediately if no transfer starts, and at the latest after an election timeout.
   */
  #stopLeading(then: () => void): void {
    const { self, health, nodeState, consensus, platform, options, membership } = this.#group;
    const { clock } = platform;
    if (health.isEnded || !consensus.leads || consensus.transfer(membership.successor()) !== null) {
      then();
      return;
    }
    const until = clock.now() + options.timing.electionMinMs;
    const poll = (): void => {
      const { leaderKey } = nodeState;
      const isDone = leaderKey !== null && leaderKey !== self;
      if (isDone || health.isEnded || clock.now() >= until) then();
      else clock.setTimer(POLL_INTERVAL_MS, poll);
    };
    poll();
  }

  leave(at: Index): void {
    const { health, events, platform } = this.#group;
    if (health.isEnded) return;
    this.#isRemoved = true;
    const isIntended = this.#group.membership.removed(at);
    // If this node left the group as part of `close()`, the group ends as closed rather than as removed.
    if (isIntended && this.#closePromise !== null) return;
    const other = isIntended ? undefined : this.#findReplacement(at);
    const why = other === undefined ? removedError(at, isIntended) : replacedError(other);
    health.recordRemoval(why);
    platform.logger[isIntended ? 'info' : 'warn'](why.message, { code: why.code, index: at });
    this.#closeComponents((outcome, id) => callAfterRemovalError(why, outcome, id));
    this.#disconnect();
    events.emit({ type: 'removed', error: why });
    events.close(why);
  }

  /** Returns the incarnation that has this node's id since the removal at `at`, if the log shows one. */
  #findReplacement(at: Index): Member | undefined {
    const { self, consensus } = this.#group;
    const { view } = consensus;
    // A log that ends before this node's addition may still list its predecessor.
    if (view === null || (view.configurationIndex < at && !view.wasEverMember(self))) return undefined;
    return findOtherIncarnation(view.configuration, self);
  }

  /** Stops the group permanently after a fatal error. */
  fail(error: SmaltiError): void {
    const { health, events, platform, options } = this.#group;
    if (health.isEnded) return;
    health.stop(error);
    platform.logger.error(error.message, { code: error.code, ...error.details });
    this.#closeComponents((outcome, id) => stoppedError(error, outcome, id));
    this.#disconnect();
    events.emit({ type: 'stopped', error });
    events.close(stoppedError(error, 'none'));
    options.onFault(error);
  }

  machineFailed(cause: unknown, at: Cursor): void {
    const { health, events, nodeState, admission, reads, commands, platform } = this.#group;
    health.failMachine(cause);
    const why = cause instanceof Error ? cause.message : String(cause);
    const command = diagnosticsOf(this.#group.options.machine.inner)?.takeFailedCommand() ?? null;
    const text = `the state machine failed at entry ${at.index}: ${why}`;
    const fields = { index: at.index, error: cause };
    if (command === null) platform.logger.error(text, fields);
    else platform.logger.error(`${text} (command ${command})`, { ...fields, command });
    admission.close(machineFailed(cause, 'none'));
    reads.failAll(() => machineFailed(cause, 'none'));
    commands.failAll((outcome, id) => machineFailed(cause, outcome, id));
    nodeState.setOnline(false);
    events.emit({ type: 'machine-failed', error: machineFailed(cause, 'none') });
    platform.scheduler.endOfTurn(() => this.#stepDown('its state machine failed'));
    this.#group.wake();
  }

  quarantine(quarantineReason: QuarantineReason | null): void {
    const { health, nodeState, reads, commands, platform, replica } = this.#group;
    const { logger } = platform;
    health.quarantine(quarantineReason);
    if (quarantineReason === null) {
      logger.warn('the state of this node matches the majority again');
      replica?.driver.step({ type: 'recovered' });
    } else {
      const why = quarantinedError(quarantineReason, 'none');
      logger.error(why.message, { code: why.code, index: quarantineReason.at.index });
      reads.failAll(() => quarantinedError(quarantineReason, 'none'));
      commands.giveUpAll((outcome, id) => quarantinedError(quarantineReason, outcome, id));
      nodeState.setOnline(false);
      this.#stepDown('its state is not trusted');
    }
    this.#group.wake();
  }

  #stepDown(reason: string): void {
    this.#group.replica?.driver.step({ type: 'step-down', reason, lasting: true });
  }

  #disconnect(): void {
    const { transportGroup, nodeState } = this.#group;
    transportGroup?.close();
    nodeState.setLeader(null, nodeState.term);
  }

  #closeComponents(explain: CreateCallerError): void {
    const { sync, membership, replica, retry, admission, reads, commands } = this.#group;
    const why = (): SmaltiError => explain('none', null);
    this.#group.serviceLeadership?.update();
    sync?.close();
    this.#group.sync = null;
    membership.close(why);
    this.#group.presences.close();
    this.#group.topics.close(why());
    this.#group.ownCluster.close();
    replica?.checkpoints?.close(why());
    replica?.close(why());
    retry.close();
    admission.close(why());
    reads.failAll(why);
    commands.failAll(explain);
    reads.close();
    commands.close();
    this.#group.rounds.close();
    this.#group.endLoadWait(null);
  }
}
