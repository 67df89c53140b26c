import { type ApplyContext, type Entry, EntryKind, type Index, payloadOf, type Term } from '@smalti/core';
import type { CommandPreparer, MachineFork, PreparationLimits } from '../../api/preparer.ts';
import type { SessionPreview } from '../../client-sessions/session-preview.ts';
import type { Driver } from '../../driver/driver.ts';
import type { ProposalPosition } from '../../engine/io.ts';
import { decodeCalendarOffset } from '../../engine/time/calendar.ts';
import { decodeTimeJump } from '../../engine/time/time-jumps.ts';
import type { Applier } from '../../machine/applier.ts';

/**
 * The maximum bytes of unapplied entries that are examined. If there are more, the leader waits until they
 * are applied.
 */
const MAX_TAIL_BYTES = 16 * 1024;

/** The parts of a replica that a fork is made from. */
export interface ForkedReplica {
  readonly driver: Driver;
  readonly applier: Applier;
}

/** The position of a leader's next proposal, and the unapplied ticks that precede it. */
interface LogEnd {
  readonly position: ProposalPosition;
  readonly ticks: readonly Entry[];
}

/** Returns null while the log holds commands that are not applied, and during a leadership transfer. */
export function reserveLogEnd(replica: ForkedReplica): LogEnd | null {
  // Reserving the timestamp may append a tick.
  const stamp = replica.driver.reserveStamp();
  if (stamp === null) return null;
  const ticks = unappliedTicks(replica);
  return ticks && { position: { after: replica.driver.last.index, stamp }, ticks };
}

/** A leader's copy of the state machine and the client sessions, as they will be at the end of its log. */
export class LogEndFork {
  /** Effects that are computed on this fork are valid only at this position. */
  readonly position: ProposalPosition;
  readonly machine: MachineFork<unknown>;
  readonly sessions: SessionPreview;
  readonly #applier: Applier;
  readonly #term: Term;
  readonly #ticks: readonly Entry[];

  /** Returns null if {@link reserveLogEnd} does. */
  static open(
    replica: ForkedReplica,
    preparer: CommandPreparer<unknown>,
    limits: PreparationLimits,
  ): LogEndFork | null {
    const end = reserveLogEnd(replica);
    return end && new LogEndFork(replica, preparer.fork(limits), end);
  }

  private constructor(
    { driver, applier }: ForkedReplica,
    machine: MachineFork<unknown>,
    { position, ticks }: LogEnd,
  ) {
    this.position = position;
    this.machine = machine;
    this.sessions = applier.sessions.preview(position.stamp);
    this.#applier = applier;
    this.#term = driver.term;
    this.#ticks = ticks;
  }

  /** Applies the ticks at the end of the log. Call it once, before the first command. */
  applyTicks(): void {
    for (const tick of /* mark: unapplied-ticks */ this.#ticks) {
      const payload = payloadOf(tick);
      this.machine.tick(
        this.#applier.createContext(tick.index, tick),
        decodeTimeJump(payload),
        decodeCalendarOffset(payload) ?? undefined,
      );
    }
  }

  /** Returns the context in which an entry of the next proposal will be applied. */
  contextAt(index: Index): ApplyContext {
    return this.#applier.createContext(index, { term: this.#term, stamp: this.position.stamp });
  }
}

/**
 * Returns the tick entries after the applied index, or null if any other unapplied entry changes the state
 * machine. Ticks are replayed on the fork rather than awaited, because a tick is nearly always in flight
 * while keys expire.
 */
function unappliedTicks({ driver, applier }: ForkedReplica): readonly Entry[] | null {
  const [applied, last] = [applier.at.index, driver.last.index];
  if (applied === last) return [];
  const tail = driver.entriesInMemory((applied + 1) as Index, last, MAX_TAIL_BYTES);
  if (tail === null || tail.at(-1)?.index !== last || tail.some(changesMachine)) return null;
  return tail.filter(({ kind }) => kind === EntryKind.tick);
}

function changesMachine({ kind }: Entry): boolean {
  const { command, version, activation, skip, genesis } = EntryKind;
  return kind === command || kind === version || kind === activation || kind === skip || kind === genesis;
}
