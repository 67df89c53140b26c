import type {
  Configuration,
  Cursor,
  Entry,
  Index,
  MemberKey,
  Platform,
  SmaltiError,
  Term,
} from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import type { GroupMessage } from '@smalti/wire';
import type { GroupLimits } from '../api/defaults.ts';
import type { ProposalPosition } from '../engine/io.ts';
import type { ChangeRefusal, ConfigurationChange } from '../engine/membership/membership.ts';
import type { CalendarLeadChange } from '../engine/time/calendar.ts';
import type { EngineView, PeerView } from '../engine/view.ts';

/** This node's current view of consensus, and the requests that it can make. */
export interface Consensus {
  /** The engine's view; null until this node belongs to a cluster. */
  readonly view: EngineView | null;
  /** True if this node leads. */
  readonly leads: boolean;
  /** The leader, if it is another node. */
  readonly leader: MemberKey | null;
  readonly term: Term;
  /** The newest configuration in the log, committed or not. */
  readonly configuration: Configuration;
  /** True while a membership change is in progress: the newest configuration is joint or uncommitted. */
  readonly changing: boolean;
  /** Entries up to here are committed. */
  readonly commit: Index;
  /** Group time, in milliseconds. On a follower it is an estimate. */
  readonly groupTime: number;
  /** True if anything uses calendar time, so that this node logs its changes as leader. */
  readonly keepsCalendar: boolean;
  /**
   * The change of calendar time that this node must log as leader; null if the applied calendar offset
   * stands.
   */
  readonly dueCalendarOffset: CalendarLeadChange | null;
  /** Returns the term of the entry at `index`, or undefined if it is unknown. */
  termAt(index: Index): Term | undefined;
  /** Leader only: returns a follower's replication state, or null if it is not tracked. */
  peerOf(key: MemberKey): PeerView | null;
  /**
   * Starts a membership change. Returns a refusal, or the index of the configuration entry.
   *
   * @param asOf set if a node asks for its own addition. Its value is the configuration index at which the
   * node learned that it is not a member, or 0.
   */
  change(changes: readonly ConfigurationChange[], force: boolean, asOf?: Index): ChangeRefusal | Index;
  /**
   * Starts a leadership transfer to this voter, or to the best one if null. Returns the reason for a refusal,
   * or null.
   */
  transfer(to: string | null): string | null;
}

const UNINITIALIZED_REASON = 'this node is uninitialized';

/** The consensus view of a node that belongs to no cluster. */
export const UNINITIALIZED_CONSENSUS: Consensus = {
  view: null,
  leads: false,
  leader: null,
  term: 0 as Term,
  configuration: { voters: [], outgoing: [], learners: [] },
  changing: false,
  commit: 0 as Index,
  groupTime: 0,
  keepsCalendar: false,
  dueCalendarOffset: null,
  termAt: () => undefined,
  peerOf: () => null,
  change: () => ({ reason: 'not-leader', text: UNINITIALIZED_REASON }),
  transfer: () => UNINITIALIZED_REASON,
};

/**
 * The services that all components of a group share: consensus and I/O, but no other component. Each
 * component takes a `Pick` of what it uses.
 */
export interface GroupContext {
  /** This node's member key. */
  readonly self: MemberKey;
  readonly platform: Platform;
  readonly limits: GroupLimits;
  readonly consensus: Consensus;
  /** Only a service has running actions, for which stops and handovers wait. */
  readonly actionDrain?:
    | {
        readonly isDraining: boolean;
        stop(): Promise<void> | null;
        mustDelayHandover(mayWait: boolean): boolean;
      }
    | undefined;
  /** The last entry that was applied on this node. */
  applied(): Cursor;
  /**
   * Returns the likely reason why calls wait on this node, such as a missing leader or a catch-up; null if
   * none is known.
   */
  offlineReason(): SmaltiError | null;
  /**
   * Appends the drafts and returns their entries, or null if this node does not lead or is transferring
   * leadership.
   *
   * @param writers the other members that wait for the results.
   */
  propose(
    drafts: readonly EntryDraft[],
    writers?: readonly MemberKey[],
    position?: ProposalPosition,
  ): readonly Entry[] | null;
  /** Returns false, without sending, if the member is not connected or its send buffer is full. */
  send(to: MemberKey, body: GroupMessage): boolean;
  note(level: 'info' | 'warn', text: string): void;
  /** Stops the node with a fatal error. */
  fail(error: SmaltiError): void;
  /** Schedules the group's end-of-turn work. */
  wake(): void;
}
