import type { Cursor, Index, SmaltiError } from '@smalti/core';
import { diagnosticsOf } from '@smalti/core/internal';
import {
  closed,
  type Distrust,
  distrusted,
  machineFailed,
  removed,
  stopped,
  wasRemoved,
} from '../api/errors.ts';
import type { Explain } from '../calls/commands.ts';
import type { GroupComponents, GroupEndings } from './components.ts';

/** The interval at which a closing leader checks for a successor, in milliseconds. */
const POLL_INTERVAL_MS = 10;

/** Handles closing, removal, fatal errors and quarantine of a group on this node, and fails pending calls with the reason. */
export class Endings implements GroupEndings {
  readonly #group: GroupComponents;
  #closing: Promise<void> | null = null;
  #isRemoved = false;

  constructor(group: GroupComponents) {
    this.#group = group;
  }

  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** Closes the group on this node. */
  close(): Promise<void> {
    if (this.#closing !== null) return this.#closing;
    const { health, events, options } = this.#group;
    const { log, checkpoints } = options;
    let over: (error: SmaltiError | null) => void = () => {};
    this.#closing = new Promise((resolve, reject) => {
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
      health.close();
      this.#end(closed);
      this.#group.transportGroup?.close();
      events.close(closed('none'));
      checkpoints?.paging?.views.close();
      log.close((error) => {
        if (checkpoints === null) closeMachine(error);
        else checkpoints.store.close((later) => closeMachine(error ?? later));
      });
    };
    if (health.over) finish();
    else this.#group.membership.departure.beforeClose(() => this.#stopLeading(finish));
    this.#group.wake();
    return this.#closing;
  }

  /**
   * Transfers leadership before closing, if a successor is ready, to save an election timeout. Calls `then` when another node leads,
   * immediately if no transfer starts, and at the latest after an election timeout.
   */
  #stopLeading(then: () => void): void {
    const { self, health, nodeState, consensus, platform, options, membership } = this.#group;
    const { clock } = platform;
    if (health.over || !consensus.leads || consensus.transfer(membership.successor()) !== null) {
      then();
      return;
    }
    const until = clock.now() + options.timing.electionMinMs;
    const poll = (): void => {
      const { leaderKey } = nodeState;
      const isDone = leaderKey !== null && leaderKey !== self;
      if (isDone || health.over || clock.now() >= until) then();
      else clock.setTimer(POLL_INTERVAL_MS, poll);
    };
    poll();
  }

  leave(at: Index): void {
    const { health, events, platform } = this.#group;
    if (health.over) return;
    this.#isRemoved = true;
    const isIntended = this.#group.membership.removed(at);
    // If this node left the group as part of `close()`, the group ends as closed rather than as removed.
    if (isIntended && this.#closing !== null) return;
    const why = removed(at, isIntended);
    health.leave(why);
    platform.logger[isIntended ? 'info' : 'warn'](why.message, { code: why.code, index: at });
    this.#end((outcome, id) => wasRemoved(why, outcome, id));
    this.#depart();
    events.emit({ type: 'removed', error: why });
    events.close(why);
  }

  /** Stops the group permanently after a fatal error. */
  fail(error: SmaltiError): void {
    const { health, events, platform, options } = this.#group;
    if (health.over) return;
    health.stop(error);
    platform.logger.error(error.message, { code: error.code, ...error.details });
    this.#end((outcome, id) => stopped(error, outcome, id));
    this.#depart();
    events.emit({ type: 'stopped', error });
    events.close(stopped(error, 'none'));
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

  quarantine(distrust: Distrust | null): void {
    const { health, nodeState, reads, commands, platform, replica } = this.#group;
    const { logger } = platform;
    health.quarantine(distrust);
    if (distrust === null) {
      logger.warn('the state of this node matches the majority again');
      replica?.driver.step({ type: 'recovered' });
    } else {
      const why = distrusted(distrust, 'none');
      logger.error(why.message, { code: why.code, index: distrust.at.index });
      reads.failAll(() => distrusted(distrust, 'none'));
      commands.giveUpAll((outcome, id) => distrusted(distrust, outcome, id));
      nodeState.setOnline(false);
      this.#stepDown('its state is not trusted');
    }
    this.#group.wake();
  }

  #stepDown(reason: string): void {
    this.#group.replica?.driver.step({ type: 'step-down', reason, lasting: true });
  }

  #depart(): void {
    const { transportGroup, nodeState } = this.#group;
    transportGroup?.close();
    nodeState.follow(null, nodeState.term);
  }

  #end(explain: Explain): void {
    const { sync, membership, replica, retry, admission, reads, commands } = this.#group;
    const why = (): SmaltiError => explain('none', null);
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
    this.#group.slowCommands?.close();
  }
}
