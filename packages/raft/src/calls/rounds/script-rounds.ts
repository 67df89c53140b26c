import type { CommandPreparer } from '../../api/preparer.ts';
import { type Backlog, type Capacity, hasCapacity } from '../backlog.ts';
import { type PreparedRound, PreparedRounds, UNPREPARED_ROUND } from './prepared-round.ts';
import { PLAIN_ROUND, type QueuedCommands, type Round, type Rounds } from './rounds.ts';
import { SlowCommands, type SlowDeps } from './slow-commands.ts';

interface ScriptRoundDeps extends SlowDeps {
  readonly backlog: Pick<Backlog, 'recordProposed' | 'capacity'>;
}

/**
 * Turns a leader's queued commands into log entries, in a group that runs scripts. Replicas never run a
 * script. The leader *prepares* it instead: it runs the script on a copy of the state, and logs its effects
 * (see {@link CommandPreparer}). A *round* builds the entries of one proposal, in one of three ways:
 *
 * - If no queued command needs preparation, the commands are logged unchanged.
 * - Otherwise all commands go through {@link PreparedRounds}, so that each script sees the earlier writes.
 * - A script that is too slow or too large for a round is deferred for {@link SlowCommands}. The
 *   later commands of its client session are deferred behind it, and other sessions go on.
 */
export class ScriptRounds implements Rounds {
  readonly #deps: ScriptRoundDeps;
  readonly #preparedRounds: PreparedRounds;
  readonly #slowCommands: SlowCommands;

  constructor(deps: ScriptRoundDeps, preparer: CommandPreparer<unknown>) {
    this.#deps = deps;
    this.#preparedRounds = new PreparedRounds(deps, preparer);
    this.#slowCommands = new SlowCommands(deps, this.#preparedRounds);
  }

  get holdsLog(): boolean {
    return this.#slowCommands.holdsLog;
  }

  needsPreparation(envelope: Uint8Array): boolean {
    return this.#preparedRounds.needsPreparation(envelope);
  }

  endTurn(busy: boolean, queued: QueuedCommands): void {
    // Computing the capacity reads the clock, and the result matters only to deferred commands.
    const mustWait =
      busy || (!this.#slowCommands.deferred.isEmpty && !hasCapacity(this.#deps.backlog.capacity));
    this.#slowCommands.endTurn(mustWait, queued.watch);
  }

  open(capacity: Capacity, queued: QueuedCommands): Round | null {
    const { deferred } = this.#slowCommands;
    if (!queued.hasUnprepared() && !deferred.hasReleased)
      return deferred.isEmpty ? PLAIN_ROUND : this.#createDeferringRound(UNPREPARED_ROUND, capacity);
    const prepared = this.#preparedRounds.open(capacity);
    return prepared && this.#createDeferringRound(prepared, capacity);
  }

  close(): void {
    this.#slowCommands.close();
  }

  /**
   * Returns a round that first takes the deferred commands whose slow script has finished. It then takes the
   * new commands, and defers those that must wait.
   */
  #createDeferringRound(prepared: PreparedRound, capacity: Capacity): Round {
    const { deferred } = this.#slowCommands;
    return {
      takesAll: false,
      position: prepared.position,
      begin: (drafts) => {
        deferred.drain(drafts, prepared, capacity);
        return !this.#slowCommands.isFull;
      },
      add: (drafts, envelope) => deferred.draftOrDefer(drafts, envelope, prepared),
      finish: (drafts) => {
        prepared.close();
        return drafts;
      },
      end: (outcome) => {
        const hasDeferredSlowCommand = deferred.endProposal(outcome !== 'refused');
        // An empty round causes no further event, so the group must be woken to start the slow command.
        if (hasDeferredSlowCommand && outcome === 'empty') this.#deps.wake();
      },
    };
  }
}
