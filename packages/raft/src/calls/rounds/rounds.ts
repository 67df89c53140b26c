/*
 * This file defines how a leader turns its queued commands into log entries. A *round* builds the entries of
 * one proposal, which is one append to the Raft log. It receives each command as an *envelope*, which is the
 * encoded command with its sender's identity, and adds a *draft*, which is an entry without index and term. A
 * round may also defer a command to a later round.
 */
import { EntryKind } from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import type { ProposalPosition } from '../../engine/io.ts';
import type { Capacity } from '../backlog.ts';

/** The leader's own and forwarded commands that wait to be proposed. */
export interface QueuedCommands {
  isEmpty(): boolean;
  /** Returns true if one of the commands must be prepared. */
  hasUnprepared(): boolean;
  /**
   * Returns a function that returns true once the commands that are queued now have all left their queues.
   */
  watch(): () => boolean;
}

/**
 * Decides how a leader turns commands into log entries. A group chooses one implementation when it opens:
 * {@link PLAIN_ROUNDS}, `ScriptRounds` if it has a preparer, or `ServiceRounds` if its state machine is a
 * service.
 */
export interface Rounds {
  /** True while nothing may be proposed. */
  readonly holdsLog: boolean;
  /** Returns true if a forwarded envelope counts for {@link QueuedCommands.hasUnprepared}. */
  needsPreparation(envelope: Uint8Array): boolean;
  /**
   * Called on every node at the end of each event loop turn, before anything is proposed. `busy` is true
   * while a proposal must wait.
   */
  endTurn(busy: boolean, queued: QueuedCommands): void;
  /** Returns null if the commands must wait. The group is woken when that changes. */
  open(capacity: Capacity, queued: QueuedCommands): Round | null;
  close(): void;
}

/**
 * Builds the entries of one proposal. Its methods are called in this order. The effects of a command exist
 * only in the drafts of its round, so a command that is requeued or resent is prepared again.
 */
export interface Round {
  /** False if the round may leave envelopes to a later one. */
  readonly takesAll: boolean;
  /** The proposal is valid only at this position; undefined if it is valid at any. */
  readonly position?: ProposalPosition | undefined;
  /**
   * Adds the drafts of envelopes that earlier rounds have deferred. Returns false if the round takes no new
   * envelope.
   */
  begin(drafts: EntryDraft[]): boolean;
  /**
   * Adds one draft for a new envelope. Returns false instead if that envelope, and all later ones from its
   * sender, must wait.
   * @param keepsHandleOrder true if the sender keeps its handles in order, whichever of its client sessions
   * the leader defers.
   */
  add(drafts: EntryDraft[], envelope: Uint8Array, keepsHandleOrder: boolean): boolean;
  /**
   * Returns the drafts in their final form. The result may end with further deferred envelopes, or lack the
   * last drafts, which must then wait for a later round.
   */
  finish(drafts: readonly EntryDraft[]): readonly EntryDraft[];
  /**
   * Set by {@link finish} if its drafts are provisional. It must be called in a later event loop turn, and
   * returns the final drafts, which may lack the last ones.
   */
  review?: () => readonly EntryDraft[];
  /** Ends the round. `empty` means that there was nothing to propose. */
  end(outcome: 'appended' | 'refused' | 'empty'): void;
}

/** This round appends every envelope unchanged. */
export const PLAIN_ROUND: Round = {
  takesAll: true,
  begin: () => true,
  add(drafts, payload) {
    drafts.push({ kind: EntryKind.command, payload });
    return true;
  },
  finish: (drafts) => drafts,
  end() {},
};

/** A group uses these rounds if every replica runs its commands. */
export const PLAIN_ROUNDS: Rounds = {
  holdsLog: false,
  needsPreparation: () => false,
  endTurn() {},
  open: () => PLAIN_ROUND,
  close() {},
};
