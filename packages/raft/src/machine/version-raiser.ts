import { EntryKind, type Index, type MemberKey, type Term } from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import { encodeMachineVersion } from '@smalti/core-internal';
import type { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { MemberReports } from '../members/member-reports.ts';
import type { ActiveVersion } from './active-version.ts';

/** The services that {@link VersionRaiser} needs from its group. */
type RaiserContext = Pick<GroupContext, 'self' | 'consensus' | 'applied' | 'propose' | 'note'>;

/**
 * Raises the active state machine version once every member has reported to this leader that it supports the
 * newer version. A member without a report is taken to support the machine's base version.
 */
export class VersionRaiser {
  readonly #context: RaiserContext;
  readonly #version: Pick<ActiveVersion, 'current' | 'supported' | 'base'>;
  readonly #reports: Pick<MemberReports, 'getCurrent'>;
  readonly #retry: Pick<Retry, 'schedule'>;
  /** The version-raising entry that this leader has proposed and not yet applied. */
  #pendingEntry: { readonly index: Index; readonly term: Term } | null = null;

  /** @param again wakes the group after a delay. */
  constructor(
    context: RaiserContext,
    version: Pick<ActiveVersion, 'current' | 'supported' | 'base'>,
    reports: Pick<MemberReports, 'getCurrent'>,
    again: Pick<Retry, 'schedule'>,
  ) {
    this.#context = context;
    this.#version = version;
    this.#reports = reports;
    this.#retry = again;
  }

  /** Leader only: true while a higher version is proposed but not applied, or could not be proposed. */
  get isRaising(): boolean {
    const written = this.#pendingEntry;
    if (written?.term === this.#context.consensus.term && written.index > this.#context.applied().index)
      return true;
    return this.#newestCommonVersion() > this.#version.current;
  }

  /** Called at the end of each event loop turn. */
  poll(): void {
    const context = this.#context;
    const { consensus } = context;
    const { current, supported } = this.#version;
    if (!consensus.leads || current >= supported.newest) return;
    const { term } = consensus;
    const applied = context.applied();
    // Once this leader has applied an entry of its own term, it has applied everything that earlier leaders
    // wrote.
    if (applied.term !== term) return;
    const written = this.#pendingEntry;
    if (written !== null && written.term === term && written.index > applied.index) return;
    this.#pendingEntry = null;
    const version = this.#newestCommonVersion();
    if (version <= current) return;
    const draft = { kind: EntryKind.version, payload: encodeMachineVersion(version) };
    const entry = context.propose([draft])?.[0];
    if (entry === undefined) {
      this.#retry.schedule();
      return;
    }
    this.#pendingEntry = { index: entry.index, term: entry.term };
    context.note('info', `every member supports version ${version} of the state machine: activating it`);
  }

  /**
   * Leader only: returns the members that have not reported support for this node's newest version. Returns
   * none if that version is already active.
   */
  blockers(): MemberKey[] {
    const { consensus } = this.#context;
    const { current, supported } = this.#version;
    if (!consensus.leads || current >= supported.newest) return [];
    return membersOf(consensus.configuration)
      .map(keyOf)
      .filter((key) => this.#newestVersionOf(key) < supported.newest);
  }

  #newestCommonVersion(): number {
    const members = membersOf(this.#context.consensus.configuration);
    return Math.min(...members.map((member) => this.#newestVersionOf(keyOf(member))));
  }

  /** A report from an earlier connection does not count, because the member may run another program now. */
  #newestVersionOf(key: MemberKey): number {
    const { supported, base } = this.#version;
    return key === this.#context.self ? supported.newest : (this.#reports.getCurrent(key)?.machine ?? base);
  }
}
