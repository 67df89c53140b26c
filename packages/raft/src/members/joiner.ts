import type { Index, SmaltiError } from '@smalti/core';
import { keyOf, memberId, memberIncarnation, membersOf } from '@smalti/core/internal';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import { findOtherIncarnation } from '../engine/membership/duplicate-ids.ts';
import type { EngineView } from '../engine/view.ts';
import type { MemberRequests } from './member-requests.ts';

/** The joiner's callbacks. */
export interface JoinerHooks {
  /** Called if the group has no member with this node's id, and this node is not configured to join. */
  unknown(): void;
  /** Called if this node was a member, and the configuration at `at` has removed it. */
  removed(at: Index): void;
}

/** The timeout of one attempt, in milliseconds. */
const ATTEMPT_TIMEOUT_MS = 5_000;

/**
 * Asks the leader to add this node, or to update its preference or address, whenever the configuration does
 * not match.
 */
export class Joiner {
  readonly #options: Pick<RuntimeOptions, 'transport' | 'preference' | 'mayJoin'>;
  readonly #context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'note'>;
  readonly #requests: Pick<MemberRequests, 'ask'>;
  readonly #hooks: JoinerHooks;
  readonly #retry: Retry;
  #isAsking = false;
  #closed = false;
  /**
   * This process's address, set once the log lists the node at a working address. The node never again asks
   * to be listed at this address, so that an operator's later change is respected, and two processes with one
   * identity do not keep overwriting each other.
   */
  #listedAddress = '';
  /** The error of the last attempt, if it failed. */
  #failure: SmaltiError | null = null;
  /** The newest configuration index at which a leader reported that this node is not a member, or 0. */
  #notMemberAsOf = 0 as Index;
  /**
   * The newest configuration index at which a leader confirmed this node's membership, or 0. This node's log
   * may lack that entry for a long time.
   */
  #memberAsOf = 0 as Index;

  constructor(
    options: Pick<RuntimeOptions, 'transport' | 'preference' | 'mayJoin'>,
    context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'note'>,
    requests: Pick<MemberRequests, 'ask'>,
    everyMs: number,
    hooks: JoinerHooks,
  ) {
    this.#options = options;
    this.#context = context;
    this.#requests = requests;
    this.#hooks = hooks;
    this.#retry = new Retry(context.platform.clock, everyMs, () => {
      if (this.#askIfNeeded()) this.changed();
    });
  }

  /** The reason why the group refused this node's last request, or null. */
  get refusal(): string | null {
    return this.#failure?.code === 'MEMBERSHIP_REFUSED' ? this.#failure.message : null;
  }

  /** Sends the first request immediately, once this node belongs to a cluster. */
  begin(): void {
    this.#askIfNeeded();
    this.changed();
  }

  /**
   * Schedules a check after a change of members or leader. Checks repeat while there is something to request.
   */
  changed(): void {
    this.#retry.schedule();
  }

  /** Returns the address to request if this node's member record is missing or outdated; otherwise null. */
  #addressToRequest(view: EngineView): { readonly address: string } | null {
    if (view.removed) return null;
    const { self } = this.#context;
    const { transport, preference, mayJoin } = this.#options;
    const { address } = transport;
    const members = membersOf(view.configuration);
    const named = members.find((member) => keyOf(member) === self);
    if (named !== undefined) {
      // A lagging log may still hold the address from before the last update.
      const listed = view.configurationIndex < this.#memberAsOf ? this.#listedAddress : named.address;
      const moved = this.#hasAddressChanged(view, listed);
      // A leader may have added this node and failed before the commit, in which case the addition is lost.
      const isSure = named.preference === preference && !moved && view.wasEverMember(self);
      return isSure ? null : { address: moved ? address : listed };
    }
    const was = members.find((member) => member.id === memberId(self));
    // This node was a member and has been removed. It receives a removal notice, and does not ask to rejoin.
    // A leader sends no notice while another incarnation has this node's id, so the node must then ask, and
    // learns of its removal from the refusal.
    if (view.wasEverMember(self) && /* mark: id-is-gone */ !was) return null;
    // A leader replicates only to ids that it knows, so without a leader this log may be long out of date.
    if (!mayJoin && (was === undefined || view.leader === null)) return null;
    return { address: address === '' ? (was?.address ?? '') : address };
  }

  /** Returns true if the listed address no longer reaches this node. */
  #hasAddressChanged(view: EngineView, listed: string): boolean {
    const { transport } = this.#options;
    if (transport.address === this.#listedAddress) return false;
    // A leader contacts only its members, so if no leader is known, this node may have been removed.
    if (transport.hasMovedFrom?.(listed)) return view.leader !== null;
    // An uncommitted configuration may still be truncated.
    if (!view.changing) this.#listedAddress = transport.address;
    return false;
  }

  /** Sends a request if one is needed. Returns true if a request was needed. */
  #askIfNeeded(): boolean {
    const { view } = this.#context.consensus;
    const wanted = view === null ? null : this.#addressToRequest(view);
    if (wanted === null) return false;
    if (!this.#isAsking) this.#requestMembership(wanted.address);
    return true;
  }

  #requestMembership(address: string): void {
    const { self } = this.#context;
    const { preference } = this.#options;
    const member = {
      id: memberId(self),
      incarnation: memberIncarnation(self),
      address,
      preference,
    };
    this.#isAsking = true;
    const changes = [{ type: 'add', member }] as const;
    const request = { type: 'change', changes, force: false, asOf: this.#notMemberAsOf } as const;
    this.#requests.ask(request, { timeoutMs: ATTEMPT_TIMEOUT_MS }).then(
      (index) => {
        this.#isAsking = false;
        this.#failure = null;
        this.#listedAddress = address;
        this.#memberAsOf = index;
      },
      (error: SmaltiError) => {
        this.#isAsking = false;
        if (this.#closed || this.#learnFromRefusal(error)) return;
        this.#noteFailure(error);
      },
    );
  }

  /** Records a failed attempt, and logs each new reason once. The request is retried soon. */
  #noteFailure(error: SmaltiError): void {
    const { code, message } = error;
    const isNew = message !== this.#failure?.message;
    this.#failure = error;
    const level = code === 'MEMBERSHIP_REFUSED' ? 'warn' : 'info';
    if (isNew) this.#context.note(level, `the request to join the group has not succeeded yet: ${message}`);
  }

  /**
   * Handles a refusal that has new information about this node's membership. Returns false for other errors.
   */
  #learnFromRefusal({ code, details }: SmaltiError): boolean {
    if (code !== 'MEMBERSHIP_REFUSED') return false;
    const { reason, asOf } = details as { readonly reason?: string; readonly asOf?: Index };
    if (asOf === undefined)
      return (
        this.#acceptRemovalNotice() ||
        (reason === 'ticket' && /* mark: replaced-by-ticket */ this.#endIfReplaced())
      );
    // A refusal can be new even at the same configuration index: another leader may know that this
    // incarnation was a member earlier.
    const isNew = asOf > this.#notMemberAsOf || (asOf === this.#notMemberAsOf && reason === 'removed');
    if (!isNew) return false;
    const { view } = this.#context.consensus;
    // This node's log has caught up in the meantime.
    if (view === null || this.#addressToRequest(view) === null) return true;
    // A lagging member whose address has changed asks before its log shows why it was removed. Its leader
    // sends either those entries or a removal notice.
    const { self } = this.#context;
    const isListed = membersOf(view.configuration).some((member) => keyOf(member) === self);
    if (isListed && view.leader !== null && view.wasEverMember(self)) return true;
    // An addition in this node's log may have been committed and undone in entries that the leader has
    // compacted.
    const mayHaveBeenMember = this.#memberAsOf > 0 || view.wasEverMember(self, asOf);
    if (reason === 'removed' || mayHaveBeenMember) {
      if (asOf > this.#memberAsOf) this.#hooks.removed(asOf);
      return true;
    }
    if (reason === 'not-a-member' && !this.#options.mayJoin) {
      this.#hooks.unknown();
      return true;
    }
    this.#notMemberAsOf = asOf;
    this.#askIfNeeded();
    return true;
  }

  /**
   * Accepts a removal notice that the engine has ignored because this node's addition is uncommitted, and
   * returns false without one. A leader that refuses a request early, as for an expired ticket, does not
   * report whether the node was removed.
   */
  #acceptRemovalNotice(): boolean {
    const { self, consensus } = this.#context;
    const { view } = consensus;
    if (view === null || view.wasEverMember(self) || !view.wasEverMember(self, view.removalNoticeIndex))
      return false;
    this.#hooks.removed(view.removalNoticeIndex);
    return true;
  }

  /**
   * Ends this node's membership if its log shows that another incarnation has replaced it, and returns false
   * otherwise. Called after a refused ticket, which shows that the leader does not list this node either: a
   * member needs no ticket.
   */
  #endIfReplaced(): boolean {
    const { self, consensus } = this.#context;
    const { view } = consensus;
    if (view === null || view.changing || !view.wasEverMember(self)) return false;
    if (findOtherIncarnation(view.configuration, self) === undefined) return false;
    this.#hooks.removed(view.configurationIndex);
    return true;
  }

  close(): void {
    this.#closed = true;
    this.#retry.close();
  }
}
