import {
  type Configuration,
  type ConfigurationExtension,
  DEFAULT_BOND_LIMITS,
  type Index,
  type Member,
  type MemberKey,
} from '@smalti/core';
import { keyOf, memberId } from '@smalti/core/internal';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import {
  type ChangeRefusal,
  type ConfigurationChange,
  computeTargetConfiguration,
  type MemberChange,
} from '../engine/membership/membership.ts';
import { hasQuorum, isVoter } from '../engine/state/quorum.ts';
import type { EngineView, PeerView } from '../engine/view.ts';
import { voteRank } from './policy.ts';
import { isCaughtUp, type MemberFacts } from './policy-runner.ts';
import type { Presences } from './presences.ts';
import { describeChanges } from './run-audited.ts';
import { isVoterCount } from './voter-count.ts';

/** A member's request to give up its vote. */
export interface Retirement {
  /** True if the member gives up its membership too. */
  readonly remove: boolean;
  /** True if the member retires even when no replacement is ready. */
  readonly force: boolean;
  /** True if a leader that retires has time to wait for its running actions. */
  readonly mayWait?: boolean;
}

export const AWAITING_ACTIONS: ChangeRefusal = {
  reason: 'transferring',
  text: 'the leader is waiting for its running actions',
};

/** A request that concerns the configuration, other than a retirement. */
export type PlannedRequest =
  | {
      readonly type: 'change';
      readonly changes: readonly MemberChange[];
      readonly force: boolean;
      /**
       * Set if a node asks for its own addition, or a restored node for a peer's. It is the configuration
       * index at which the sender learned that the node is not a member, or 0.
       * If the membership of that node id has changed since, the request is refused with `details.asOf`.
       */
      readonly asOf?: Index;
    }
  | { readonly type: 'set-voters'; readonly count: number }
  /** The sender, a learner, asks whether it could replace a voter now. */
  | { readonly type: 'check-reserve' };

type Options = Pick<RuntimeOptions, 'voters' | 'policy' | 'ordered'>;
type Context = Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'note' | 'actionDrain'>;
type ChangeResult = ChangeRefusal | Index;

const NO_EXTENSION: ConfigurationExtension = { targetVoters: null, ephemeral: [] };

/**
 * How long after its last answer a disconnected learner may still be reconnecting. This covers detecting a
 * dead link and a new handshake.
 */
const RECONNECT_MS = 15_000;

/**
 * Turns requests into configuration changes on the leader. Each change is planned and started in one
 * synchronous step, so it is based on the configuration that it replaces.
 */
export class ChangePlanner {
  readonly #options: Options;
  readonly #context: Context;
  readonly #presences: Presences;
  readonly #facts: MemberFacts;
  readonly #retry: Retry;
  /** The group's stored target number of voters at the time of this node's last warning about that target. */
  #warnedVoterTarget: number | null = null;
  /**
   * The learners that lost their votes at an operator's request. The configuration has no field for this, so
   * other nodes do not know it.
   */
  readonly #demotedByOperator = new Set<MemberKey>();
  /** For each closing ephemeral voter: the commit index when it first asked to leave. */
  readonly #commitAtClose = new Map<MemberKey, Index>();

  constructor(options: Options, context: Context, presences: Presences, facts: MemberFacts, retryMs: number) {
    this.#options = options;
    this.#context = context;
    this.#presences = presences;
    this.#facts = facts;
    this.#retry = new Retry(context.platform.clock, retryMs, () => this.storeSettings());
  }

  /**
   * Starts the change that a request needs. Returns a refusal, or the index of the configuration that fulfils
   * the request.
   */
  startRequestedChange(from: MemberKey, request: PlannedRequest): ChangeResult {
    if (request.type === 'change') {
      const { changes, force, asOf } = request;
      return asOf === undefined
        ? this.#changeForOperator(changes, force)
        : this.#admit(from, changes, force, asOf);
    }
    const idle = this.checkCanChange();
    const { view } = this.#context.consensus;
    if (typeof idle !== 'number' || view === null) return idle;
    if (request.type === 'set-voters') return this.#setVoters(request.count);
    const text = this.#explainNoReplacement(view, from);
    return text === null ? idle : { reason: 'not-caught-up', text };
  }

  /**
   * Returns the configuration's index if this node leads and could start a change now; otherwise the reason
   * why it cannot.
   */
  checkCanChange(): ChangeResult {
    return this.#context.consensus.change([], false);
  }

  isDemoted(key: MemberKey): boolean {
    return this.#demotedByOperator.has(key);
  }

  /** Handles a new configuration, or its commit. */
  onConfiguration(configuration: Configuration, committed: boolean): void {
    const learners = this.#context.consensus.configuration.learners.map(keyOf);
    for (const key of this.#demotedByOperator)
      if (!learners.includes(key)) this.#demotedByOperator.delete(key);
    for (const key of this.#commitAtClose.keys())
      if (!isVoter(configuration, key)) this.#commitAtClose.delete(key);
    if (!committed && this.#context.consensus.leads) this.#warnOfShrinking(configuration);
    this.storeSettings();
  }

  /**
   * Returns the voter that should lead next if another voter is leaving; otherwise null, which leaves the
   * choice to the engine.
   */
  successor(): MemberKey | null {
    const { self, consensus } = this.#context;
    const { view } = consensus;
    const isLeaving = (key: MemberKey): boolean => key !== self && this.#facts.isLeaving(key);
    if (view === null || view.transferTo !== null) return null;
    return view.configuration.voters.map(keyOf).some(isLeaving) ? this.#bestSuccessor(view) : null;
  }

  /**
   * On the leader, stores two settings in the configuration: the leader's `voters` option, if the group has
   * no target yet, and which members are ephemeral.
   */
  storeSettings(): void {
    const { consensus } = this.#context;
    this.#warnOfOtherTarget();
    const extension = this.#unstoredSettings();
    if (extension === null) return;
    if (typeof this.#storeExtension(extension) !== 'number' && consensus.leads) this.#retry.schedule();
  }

  close(): void {
    this.#retry.close();
  }

  #changeForOperator(changes: readonly MemberChange[], force: boolean): ChangeResult {
    const { consensus } = this.#context;
    const before = consensus.configuration;
    const answer = consensus.change(changes, force);
    if (typeof answer !== 'number') return answer;
    for (const key of consensus.configuration.learners.map(keyOf)) {
      if (isVoter(before, key)) this.#demotedByOperator.add(key);
    }
    return answer;
  }

  /** Adds or updates a node at the node's own request or a restored node's, as opposed to an operator's. */
  #admit(from: MemberKey, changes: readonly MemberChange[], force: boolean, asOf: Index): ChangeResult {
    const { consensus } = this.#context;
    const { extension } = consensus.configuration;
    const member = changes.find((change) => change.type === 'add')?.member;
    if (member === undefined) return consensus.change(changes, force, asOf);
    // Flag an ephemeral node in the same entry, so that the node is removed even if it crashes right after
    // joining.
    const flag: ConfigurationChange[] =
      extension !== undefined && this.#presences.isEphemeral(keyOf(member))
        ? [
            {
              type: 'extend',
              extension: { ...extension, ephemeral: [...extension.ephemeral, keyOf(member)] },
            },
          ]
        : [];
    const all = [...this.#evictionFor(changes), ...changes];
    const before = consensus.view?.configurationIndex ?? 0;
    const answer = consensus.change([...all, ...flag], force, asOf);
    if (typeof answer === 'number' && answer > before) {
      const itself = `${member.id} itself${member.address === '' ? '' : `, from ${member.address}`}`;
      this.#audit(all, from === keyOf(member) ? itself : `${memberId(from)}, the restored node`);
    }
    return answer;
  }

  /**
   * Returns the removal of a disconnected learner, if the changes would exceed the maximum number of members.
   */
  #evictionFor(changes: readonly MemberChange[]): MemberChange[] {
    const { consensus, platform } = this.#context;
    const { configuration } = consensus;
    if (!consensus.leads || !this.#options.policy?.replacesVoters) return [];
    const target = computeTargetConfiguration(configuration, changes);
    if (!('reason' in target) || target.reason !== 'too-many') return [];
    const now = platform.clock.now();
    const [evicted] = configuration.learners
      .map((member) => {
        const key = keyOf(member);
        const isEphemeral = configuration.extension?.ephemeral.includes(key) ?? false;
        const rank = isEphemeral ? 0 : member.preference === 'observer' ? 1 : 2;
        return { key, rank, silentMs: now - (consensus.peerOf(key)?.lastContactAt ?? now) };
      })
      // Wait for the longest redial delay, because a running learner may have to redial to reach a new
      // leader.
      .filter(
        ({ key, silentMs }) =>
          !this.#presences.isConnected(key) && silentMs > DEFAULT_BOND_LIMITS.redialMaxMs,
      )
      .sort((a, b) => a.rank - b.rank || b.silentMs - a.silentMs);
    return evicted === undefined ? [] : [{ type: 'remove', node: evicted.key }];
  }

  /**
   * Takes away a voter's vote. Without `force`, the voter needs a replacement unless the group has more
   * voters than its target, or it is an ephemeral one of two. Call this method only after
   * {@link checkCanChange} has succeeded.
   *
   * @param mayReturn true for a durable voter that may only be restarting. No ephemeral member gains or keeps
   * a vote in its place.
   */
  retire(
    view: EngineView,
    key: MemberKey,
    { remove, force, mayWait = false }: Retirement,
    mayReturn: boolean,
  ): ChangeResult {
    const { configuration } = view;
    const own: MemberChange = { type: remove ? 'remove' : 'demote', node: key };
    const start = (changes: MemberChange[]) => this.#startRetirement(view, key, changes, mayWait);
    if (hasSpareVoter(configuration, this.#facts, mayReturn)) return start([own]);
    const facts = this.#facts;
    const count = configuration.voters.length;
    // An ephemeral voter that closes will stop whatever the answer is.
    const isClosing = remove && facts.isEphemeral(key);
    // A learner at its memory limit blocks writes that grow the state. That is no loss if this voter does
    // too, or is the last one.
    const acceptsFull = isClosing && (count === 1 || facts.isFull(key));
    // The data would be lost with the last voter, which may have asked with `force` while other voters
    // remained.
    const isLast = isClosing && count === 1;
    const candidates = this.#promotionCandidates(view, acceptsFull)
      .filter((member) => !(mayReturn && facts.isEphemeral(keyOf(member))))
      .filter((member) => isLast || !facts.isStalled(keyOf(member)));
    // A burst that was committed a moment ago shows as no lag yet, and a closing voter cannot wait long for a
    // change whose quorum needs a new voter. The successor must first have the entries before the request.
    if (/* mark: closing-voter-waits */ isClosing && !this.#commitAtClose.has(key))
      this.#commitAtClose.set(key, view.commit);
    const needed = this.#commitAtClose.get(key) ?? 0;
    const isReady = (peer: PeerView | null): boolean => isCaughtUp(peer) && (peer?.match ?? 0) >= needed;
    const next =
      candidates.find((member) => isReady(view.peerOf(keyOf(member)))) ??
      candidates.find(
        (member) => facts.isStalled(keyOf(member)) && view.matchOf(keyOf(member)) === view.last.index,
      );
    if (next !== undefined) return start([{ type: 'promote', node: keyOf(next) }, own]);
    if (force && !isLast) return start([own]);
    const behind = candidates[0] ?? (isLast ? this.#findReconnectingLearner(view) : undefined);
    if (behind !== undefined)
      return { reason: 'not-caught-up', text: `its replacement, ${behind.id}, is still catching up` };
    // The autopilot gives a sole ephemeral voter a second one. Closing must not end their quorum, and only a
    // target requires both to stay.
    if (count === 2 && (isClosing || (facts.isEphemeral(key) && facts.targetVoters() === null)))
      return start([own]);
    const text = `no learner can replace ${memberId(key)} as a voter: start a replacement first, lower voters, or leave with force`;
    return { reason: 'no-replacement', text };
  }

  /** Removes these learners, which have asked for it, in one change. */
  removeLearners(keys: readonly MemberKey[]): ChangeResult {
    return this.#startChange(
      keys,
      keys.map((node) => ({ type: 'remove', node })),
      false,
    );
  }

  #startRetirement(
    view: EngineView,
    key: MemberKey,
    changes: readonly MemberChange[],
    mayWait: boolean,
  ): ChangeResult {
    const { self, consensus } = this.#context;
    if (key !== self) return this.#startChange([key], changes, false);
    const target = computeTargetConfiguration(view.configuration, changes);
    if ('reason' in target) return target;
    // A stalled leader is no loss to the other voters, and the last voter has no better choice.
    const acceptsStalled = this.#facts.isStalled(self) || view.configuration.voters.length === 1;
    const isUp = (voter: MemberKey): boolean =>
      view.peerOf(voter)?.responsive === true && (acceptsStalled || !this.#facts.isStalled(voter));
    if (!hasQuorum(target, isUp)) {
      return {
        reason: 'quorum-at-risk',
        text: `without ${memberId(key)}, too few voters would respond for a quorum`,
      };
    }
    if (this.#context.actionDrain?.mustDelayHandover(mayWait)) return AWAITING_ACTIONS;
    const successor = this.#bestSuccessor(view);
    if (successor !== null && consensus.transfer(successor) === null) {
      return { reason: 'leader-leaves', text: 'the leader is transferring leadership first' };
    }
    // No other voter can lead, so this leader commits its own replacement and then steps down. The risks are
    // checked above.
    return this.#startChange([key], changes, true);
  }

  #startChange(
    leavers: readonly MemberKey[],
    changes: readonly MemberChange[],
    force: boolean,
  ): ChangeResult {
    const { consensus } = this.#context;
    const before = consensus.view?.configurationIndex ?? 0;
    const answer = consensus.change(changes, force);
    const who = leavers.length === 1 ? 'itself, which stops' : 'themselves, which stop';
    if (typeof answer === 'number' && answer > before)
      this.#audit(changes, `${leavers.map(memberId).join(', ')} ${who}`);
    return answer;
  }

  /** Returns the connected learners that may become voters without displacing another voter, best first. */
  #promotionCandidates(view: EngineView, acceptsFull = false): Member[] {
    const { voters, learners } = view.configuration;
    const fit = learners.filter((member) => {
      const key = keyOf(member);
      if (member.preference === 'observer' || voters.some(({ id }) => id === member.id)) return false;
      if (this.#facts.isFull(key) && !acceptsFull) return false;
      return this.#presences.isConnected(key) && /* mark: successor-is-staying */ !this.#facts.isLeaving(key);
    });
    return bestFirst(view, fit, (member) => {
      const key = keyOf(member);
      return voteRank({ member, ephemeral: this.#facts.isEphemeral(key), demoted: this.isDemoted(key) });
    });
  }

  /** Returns a learner that may vote, and lost its connection so recently that it may still be redialling. */
  #findReconnectingLearner(view: EngineView): Member | undefined {
    const since = this.#context.platform.clock.now() - RECONNECT_MS;
    return view.configuration.learners.find((member) => {
      const key = keyOf(member);
      if (member.preference === 'observer' || this.#presences.isConnected(key)) return false;
      return !this.#facts.hasDeparted(key) && (view.peerOf(key)?.lastContactAt ?? since) > since;
    });
  }

  #bestSuccessor(view: EngineView): MemberKey | null {
    const fit = view.configuration.voters.filter(
      (member) => isCaughtUp(view.peerOf(keyOf(member))) && !this.#facts.isLeaving(keyOf(member)),
    );
    const [best] = bestFirst(view, fit, ({ preference }) => (preference === 'normal' ? 0 : 1));
    return best === undefined ? null : keyOf(best);
  }

  /** Returns why stopping a voter would be unsafe although this learner is online, or null. */
  #explainNoReplacement(view: EngineView, key: MemberKey): string | null {
    // A durable voter keeps its vote for as long as it is stopped. That need not hold up ephemeral replicas
    // while none of them votes.
    const needsNoReserve =
      this.#facts.isEphemeral(key) && !hasEphemeralVoter(view.configuration, this.#facts);
    const silent = view.configuration.voters.filter((member) => {
      const voter = keyOf(member);
      const peer = view.peerOf(voter);
      // A voter counts as responding for a while after it is killed, so it must also have acknowledged this
      // learner's addition.
      if (voter === this.#context.self || (peer?.responsive && peer.match >= view.configurationIndex))
        return false;
      return !(needsNoReserve && this.#facts.hasDeparted(voter));
    });
    if (silent.length > /* mark: tolerated-silent-voters */ 0)
      return `the leader cannot reach the voters ${silent.map(({ id }) => id).join(', ')}`;
    const stalled = view.configuration.voters.filter((member) => this.#facts.isStalled(keyOf(member)));
    if (stalled.length > 0) return `these voters are stalled: ${stalled.map(({ id }) => id).join(', ')}`;
    const isCandidate = this.#promotionCandidates(view).some((member) => keyOf(member) === key);
    return isCandidate && isCaughtUp(view.peerOf(key)) ? null : 'this node cannot replace a voter yet';
  }

  #setVoters(count: number): ChangeResult {
    if (!isVoterCount(count)) return { reason: 'invalid', text: `${count} is not a valid number of voters` };
    return this.#storeExtension({
      ...(this.#context.consensus.configuration.extension ?? NO_EXTENSION),
      targetVoters: count,
    });
  }

  #storeExtension(extension: ConfigurationExtension): ChangeResult {
    return this.#context.consensus.change([{ type: 'extend', extension }], false);
  }

  /**
   * Returns the configuration extension that this leader should store, or null if the stored extension is up
   * to date.
   */
  #unstoredSettings(): ConfigurationExtension | null {
    const { consensus } = this.#context;
    if (!consensus.leads) return null;
    const stored = consensus.configuration.extension ?? NO_EXTENSION;
    const { voters, learners } = consensus.configuration;
    const ephemeral = [...voters, ...learners].map(keyOf).filter(this.#facts.isEphemeral).sort();
    const targetVoters = this.#facts.targetVoters();
    const isStored = targetVoters === stored.targetVoters && ephemeral.join() === stored.ephemeral.join();
    return isStored ? null : { targetVoters, ephemeral };
  }

  #warnOfOtherTarget(): void {
    const { voters } = this.#options;
    const stored = this.#context.consensus.configuration.extension?.targetVoters ?? null;
    if (!this.#context.consensus.leads || voters === null || stored === null) return;
    if (stored === voters || stored === this.#warnedVoterTarget) return;
    this.#warnedVoterTarget = stored;
    const text = `the option voters is ${voters}, but the group's stored target of ${stored} takes precedence: change the target with smalti voters or members.setVoters()`;
    this.#context.note('warn', text);
  }

  /** Warns if this joint configuration takes the group below its target because an ephemeral voter stops. */
  #warnOfShrinking({ voters, outgoing }: Configuration): void {
    const facts = this.#facts;
    if (voters.length >= Math.min(outgoing.length, facts.targetVoters() ?? outgoing.length)) return;
    const staying = voters.map(keyOf);
    const gone = outgoing.map(keyOf).find((key) => !staying.includes(key));
    if (gone === undefined || !facts.isEphemeral(gone) || !(facts.isLeaving(gone) || facts.hasDeparted(gone)))
      return;
    const text = `the voters shrink from ${outgoing.length} to ${voters.length}, because the ephemeral voter ${memberId(gone)} stops without a replacement: start more members`;
    this.#context.note('warn', text);
  }

  #audit(changes: readonly MemberChange[], by: string): void {
    this.#options.ordered?.({ order: 'members', detail: describeChanges(changes), by, error: null });
  }
}

function hasEphemeralVoter({ voters }: Configuration, facts: MemberFacts): boolean {
  return voters.some((voter) => facts.isEphemeral(keyOf(voter)));
}

/**
 * Returns true if a voter may go without a replacement, because the group has more voters than its target.
 *
 * @param mayReturn true for a durable voter that may only be restarting, which is not spare while an
 * ephemeral member votes.
 */
export function hasSpareVoter(configuration: Configuration, facts: MemberFacts, mayReturn: boolean): boolean {
  const count = configuration.voters.length;
  return count > (facts.targetVoters() ?? count) && !(mayReturn && hasEphemeralVoter(configuration, facts));
}

/**
 * Sorts members for a promotion or a leadership transfer: by `rank`, the lowest first, and then by match
 * index.
 */
function bestFirst(view: EngineView, members: readonly Member[], rank: (member: Member) => number): Member[] {
  const match = (member: Member): number => view.matchOf(keyOf(member)) ?? 0;
  return members.toSorted((a, b) => rank(a) - rank(b) || match(b) - match(a));
}
