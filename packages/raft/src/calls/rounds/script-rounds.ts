import type { CommandPreparer } from '../../api/preparer.ts';
import { type Backlog, type Capacity, hasCapacity } from '../backlog.ts';
import { type PreparedRound, PreparedRounds, UNPREPARED_ROUND } from './prepared-round.ts';
import { PLAIN_ROUND, type QueuedCommands, type Round, type Rounds } from './rounds.ts';
import { SlowCommands, type SlowDeps } from './slow-commands.ts';

interface ScriptRoundDeps extends SlowDeps {
  readonly backlog: Pick<Backlog, 'recordProposed' | 'capacity'>;
}

/**
 * Opens the rounds of a group with a preparer, such as the one that runs scripts. While a command waits to be prepared, all commands pass
 * {@link PreparedRounds}. Commands that do not fit into such a round are left to {@link SlowCommands}.
 */
export class ScriptRounds implements Rounds {
  readonly #deps: ScriptRoundDeps;
  readonly #prepared: PreparedRounds;
  readonly #slow: SlowCommands;

  constructor(deps: ScriptRoundDeps, preparer: CommandPreparer<unknown>) {
    this.#deps = deps;
    this.#prepared = new PreparedRounds(deps, preparer);
    this.#slow = new SlowCommands(deps, this.#prepared);
  }

  get holdsLog(): boolean {
    return this.#slow.holdsLog;
  }

  needsPreparation(envelope: Uint8Array): boolean {
    return this.#prepared.needsPreparation(envelope);
  }

  endTurn(busy: boolean, queued: QueuedCommands): void {
    // Computing the capacity reads the clock, and the result matters only to parked commands.
    const mustWait = busy || (!this.#slow.parked.isEmpty && !hasCapacity(this.#deps.backlog.capacity));
    this.#slow.endTurn(mustWait, queued.watch);
  }

  open(capacity: Capacity, queued: QueuedCommands): Round | null {
    const { parked } = this.#slow;
    if (!queued.hasUnprepared() && !parked.hasReleased)
      return parked.isEmpty ? PLAIN_ROUND : this.#withParking(UNPREPARED_ROUND, capacity);
    const prepared = this.#prepared.open(capacity);
    return prepared && this.#withParking(prepared, capacity);
  }

  close(): void {
    this.#slow.close();
  }

  #withParking(prepared: PreparedRound, capacity: Capacity): Round {
    const { parked } = this.#slow;
    return {
      takesAll: false,
      position: prepared.position,
      begin: (drafts) => {
        parked.drain(drafts, prepared, capacity);
        return !this.#slow.isFull;
      },
      add: (drafts, envelope) => parked.draftOrPark(drafts, envelope, prepared),
      finish: (drafts) => {
        prepared.close();
        return drafts;
      },
      end: (outcome) => {
        const hasFoundSlow = parked.endProposal(outcome !== 'refused');
        // Without a proposal, nothing else would start the slow command.
        if (hasFoundSlow && outcome === 'empty') this.#deps.wake();
      },
    };
  }
}
