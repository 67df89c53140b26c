import { type Entry, EntryKind, type MemberKey, type PeerId, payloadOf } from '@smalti/core';
import { BASE_ACTIVATION, keyOf, memberId, membersOf, NEWEST_ACTIVATION } from '@smalti/core/internal';
import { decodeActivation, encodeActivation } from '@smalti/core-internal';
import { tooOldError } from '../api/too-old.ts';
import type { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import { decodeGenesis } from '../formats/genesis.ts';
import type { MemberReports } from '../members/member-reports.ts';
import type { Bonds } from '../peers/bonds.ts';
import type { SkipsInLog } from './skips-in-log.ts';

export interface ActivatorDeps {
  readonly context: Pick<GroupContext, 'self' | 'consensus' | 'propose' | 'note'>;
  /** Returns the activation of the applied state, or of a checkpoint that is still being loaded. */
  readonly committed: () => number;
  /** Returns false while this node has no state, and may yet fail to load it. */
  readonly hasState: () => boolean;
  /** Returns the listed peers that a restored node has yet to add. */
  readonly invitees: () => readonly PeerId[];
  readonly skipsInLog: Pick<SkipsInLog, 'activation'>;
  readonly bonds: Pick<Bonds, 'get'>;
  readonly reports: Pick<MemberReports, 'getCurrent'>;
  readonly retry: Pick<Retry, 'schedule'>;
}

/**
 * Logs the newest activation once every member runs a release that implements it, and the base activation at
 * once. A leader that has not searched its whole log yet may log one a second time, which has no effect.
 */
export class Activator {
  readonly #deps: ActivatorDeps;
  /** It never decreases, although a repair can take the applied state back to an older checkpoint. */
  #committed = 0;

  constructor(deps: ActivatorDeps) {
    this.#deps = deps;
  }

  /** The highest activation in this node's checkpoint and log, committed or not. */
  get stored(): number {
    this.#committed = Math.max(this.#committed, this.#deps.committed());
    return Math.max(this.#committed, this.#deps.skipsInLog.activation);
  }

  /**
   * Called in each event loop turn before the commands are proposed, so that the new rules cover them.
   * Returns false if commands must wait, because this leader's log still lacks the base activation.
   */
  proposeIfDue(): boolean {
    if (!this.#isPending) return true;
    const { context, hasState } = this.#deps;
    // A node whose state fails to load must still be able to return to its last release.
    if (!hasState()) return this.stored >= BASE_ACTIVATION;
    if (!context.consensus.changing && this.blockers().length === 0) {
      const text = `every member speaks peer protocol ${NEWEST_ACTIVATION}: activating its rules. Nodes of earlier releases cannot run in this group from now on`;
      if (this.#propose(NEWEST_ACTIVATION)) context.note('info', text);
    } else if (/* mark: base-activation */ this.stored < BASE_ACTIVATION) this.#propose(BASE_ACTIVATION);
    return this.stored >= BASE_ACTIVATION;
  }

  #propose(activation: number): boolean {
    const draft = { kind: EntryKind.activation, payload: encodeActivation(activation) };
    if (this.#deps.context.propose([draft]) !== null) return true;
    this.#deps.retry.schedule();
    return false;
  }

  /** Leader only: returns the nodes that delay the activation, because they are older, absent or loading. */
  blockers(): PeerId[] {
    if (!this.#isPending) return [];
    const { self, consensus } = this.#deps.context;
    const members = /* mark: activation-members */ membersOf(consensus.configuration);
    const unready = members.map(keyOf).filter((key) => key !== self && !this.#isReady(key));
    return [...new Set([...unready.map(memberId), .../* mark: activation-invitees */ this.#deps.invitees()])];
  }

  get #isPending(): boolean {
    return this.#deps.context.consensus.leads && this.stored < NEWEST_ACTIVATION;
  }

  /** A member reports only once it has loaded its state. Until then, it may still need a rollback. */
  #isReady(key: MemberKey): boolean {
    const { bonds, reports } = this.#deps;
    const protocol = /* mark: activation-protocol */ bonds.get(key)?.protocol ?? 0;
    const report = /* mark: activation-report */ reports.getCurrent(key);
    return protocol >= NEWEST_ACTIVATION && report !== null;
  }
}

/**
 * Returns the activation of a genesis entry or an `activation` entry.
 * @throws SmaltiError `MACHINE_FAILED` if this release lacks its rules, or DecodeError.
 */
export function readActivation(entry: Entry): number {
  const payload = payloadOf(entry);
  const activation =
    entry.kind === EntryKind.genesis ? (decodeGenesis(payload).activation ?? 0) : decodeActivation(payload);
  if (activation <= NEWEST_ACTIVATION) return activation;
  const text = `entry ${entry.index} has activation ${activation}, but this node supports up to ${NEWEST_ACTIVATION}`;
  throw tooOldError('MACHINE_FAILED', text);
}
