import type { ApplyContext } from './apply-context.ts';

/** The optional methods of a state machine whose state changes as group time passes, as with leases. */
export interface TimedMachine {
  /**
   * Returns the group time in milliseconds at which the state machine next needs a tick, or null. The leader
   * calls it often, between commands, so keep it cheap.
   *
   * Once the leader's wall clock passes the deadline, the leader commits one tick entry, on a timer or before
   * the next linearizable read. The leader commits another tick if the next deadline has passed too. The rate
   * is limited to 40 ticks per second, not counting the ticks that reads require. An error stops applying on
   * this node, as in `apply`.
   *
   * @param version the active state machine version. Use it if a newer version needs ticks that an older one
   * does not.
   */
  nextDeadline?(version?: number): number | null;

  /**
   * Called when group time advances to `context.time` without a command: once per tick entry, in log order,
   * on every replica. It must be deterministic, like `apply`. Commands also advance time, without a call to
   * `tick`. Omit this method if the machine checks the time only in `apply`.
   *
   * @throws only on a bug. An error stops applying on this node, as in `apply`.
   */
  tick?(context: ApplyContext): void;

  /**
   * Called before the `tick` of an entry at which group time jumped. Group time may have advanced up to `ms`
   * further than real time, because a clock was wrong or the group was down. A state machine with leases
   * extends them by `ms`, so that no wall clock can end a lease early. `ms` is an upper bound on the jump,
   * and can even exceed the total time since the last command. The method must be deterministic, like
   * `apply`.
   *
   * Leaders log jumps only for a state machine that has this method. To add the method to a deployed state
   * machine, raise `version`.
   */
  timeJumped?(ms: number, context: ApplyContext): void;
}

/** The optional methods of a state machine that handles dates. Implement both or neither. */
export interface CalendarMachine {
  /**
   * Returns the *calendar offset* (the "lead"), which is how far group time is ahead of calendar time. The
   * result must be the value that `setCalendarLead` stored last, or 0 before its first call. Return null if
   * the state machine does not use calendar time at `version`, the active version.
   *
   * Implement this method and `setCalendarLead` if the state machine handles dates. Group time never goes
   * back, so it stays ahead of calendar time after the voters' clocks are set back. `context.time` minus the
   * calendar offset is calendar time, which follows the clocks of a majority of the voters in both
   * directions.
   *
   * The runtime calls this method often, between commands. It must be cheap, and must not throw.
   */
  calendarLead?(version: number): number | null;

  /**
   * Stores how far group time is ahead of calendar time, in milliseconds. It is called before the `tick` of
   * an entry in which the leader has logged a new calendar offset. The offset is replicated state, so
   * snapshots must include it.
   */
  setCalendarLead?(ms: number, context: ApplyContext): void;
}
