import perfHooks from 'node:perf_hooks';
import type { Scheduler } from '@smalti/core';
import { IdlePacer } from './idle-pacer.ts';
import { inModuleScope } from './module-scope.ts';
import { performance, setImmediate } from './real-timers.ts';
import { completeDiskCall } from './threads/thread-claim.ts';
import { TurnBudget } from './turn-budget.ts';

/**
 * The maximum number of rounds of end-of-turn work in one event loop turn. Work scheduled after that waits
 * for the next turn.
 */
const MAX_ROUNDS = 8;

/**
 * Schedules work on the Node.js event loop. End-of-turn work runs after the poll phase, so one event loop
 * turn includes all available socket input. If end-of-turn work schedules more such work, the new work runs
 * straight afterwards. The number of such rounds in one turn is limited, so that I/O is never starved. Work
 * runs outside the async context of the request that has scheduled it.
 */
export class NodeScheduler implements Scheduler {
  /** The schedulers whose end-of-turn work is scheduled. */
  static readonly #scheduled = new Set<NodeScheduler>();
  /** Each node has its own scheduler, but all of them run on one event loop. */
  static readonly #turnBudget = new TurnBudget({
    now: () => performance.now(),
    // Deno does not measure the idle time. A loop that counts as always idle is not paced.
    idleMs: () => perfHooks.performance.nodeTiming.idleTime ?? performance.now(),
    afterTurn: (done) => void setImmediate(done).unref(),
    awaitDisk: (maxMs) => {
      if (!completeDiskCall(maxMs)) return false;
      // A store reports the end of a job as end-of-turn work.
      for (const scheduler of NodeScheduler.#scheduled) inModuleScope(() => scheduler.#runRounds());
      return true;
    },
  });

  readonly pacer = new IdlePacer(NodeScheduler.#turnBudget);
  #endOfTurnWork: (() => void)[] = [];

  endOfTurn(work: () => void): void {
    this.#endOfTurnWork.push(work);
    this.#scheduleRun();
  }

  nextTurn(work: () => void): void {
    inModuleScope(() => setImmediate(work));
  }

  #scheduleRun(): void {
    if (NodeScheduler.#scheduled.has(this)) return;
    NodeScheduler.#scheduled.add(this);
    inModuleScope(() => setImmediate(() => this.#run()));
  }

  #run(): void {
    try {
      this.#runRounds();
    } finally {
      NodeScheduler.#scheduled.delete(this);
      if (this.#endOfTurnWork.length > 0) this.#scheduleRun();
    }
  }

  #runRounds(): void {
    let done = 0;
    let round: (() => void)[] = [];
    try {
      for (let i = 0; i < MAX_ROUNDS && this.#endOfTurnWork.length > 0; i++) {
        round = this.#endOfTurnWork;
        this.#endOfTurnWork = [];
        for (done = 0; done < round.length;) round[done++]?.();
      }
    } finally {
      // If a task threw, the rest of its round still runs, in order, in the next event loop turn.
      if (done < round.length) this.#endOfTurnWork = [...round.slice(done), ...this.#endOfTurnWork];
    }
  }
}
