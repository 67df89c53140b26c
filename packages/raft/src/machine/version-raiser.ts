import {
  EntryKind,
  encodeMachineVersion,
  type Index,
  keyOf,
  type MemberKey,
  membersOf,
  type Term,
} from '@smalti/core';
import type { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { Reports } from '../members/member-reports.ts';
import type { VersionInForce } from './active-version.ts';

/** The services that {@link VersionRaiser} needs from its group. */
type RaiserContext = Pick<GroupContext, 'self' | 'consensus' | 'applied' | 'propose' | 'note'>;

/** Raises the active state machine version once every member has reported to this leader that it supports the newer version. */
export class VersionRaiser {
  readonly #context: RaiserContext;
  readonly #version: Pick<VersionInForce, 'now' | 'known'>;
  readonly #reports: Pick<Reports, 'present'>;
  readonly #again: Pick<Retry, 'later'>;
  /** The version-raising entry that this leader has proposed and not yet applied. */
  #written: { readonly index: Index; readonly term: Term } | null = null;

  /** @param again wakes the group after a delay. */
  constructor(
    context: RaiserContext,
    version: Pick<VersionInForce, 'now' | 'known'>,
    reports: Pick<Reports, 'present'>,
    again: Pick<Retry, 'later'>,
  ) {
    this.#context = context;
    this.#version = version;
    this.#reports = reports;
    this.#again = again;
  }

  /** Called at the end of each event loop turn. */
  poll(): void {
    const context = this.#context;
    const { consensus } = context;
    const { now, known } = this.#version;
    if (!consensus.leads || now >= known.newest) return;
    const { term } = consensus;
    const applied = context.applied();
    // Once this leader has applied an entry of its own term, it has applied everything that earlier leaders wrote.
    if (applied.term !== term) return;
    const written = this.#written;
    if (written !== null && written.term === term && written.index > applied.index) return;
    this.#written = null;
    const version = this.#known();
    if (version <= now) return;
    const draft = { kind: EntryKind.version, payload: encodeMachineVersion(version) };
    const entry = context.propose([draft])?.[0];
    if (entry === undefined) {
      this.#again.later();
      return;
    }
    this.#written = { index: entry.index, term: entry.term };
    context.note('info', `every member supports version ${version} of the state machine: activating it`);
  }

  /**
   * Leader only: returns the members that have not reported support for this node's newest version. Returns none if that version is
   * already active.
   */
  blockers(): MemberKey[] {
    const { self, consensus } = this.#context;
    const { now, known } = this.#version;
    if (!consensus.leads || now >= known.newest) return [];
    return membersOf(consensus.configuration)
      .map(keyOf)
      .filter((key) => key !== self && (this.#reports.present(key)?.machine ?? 0) < known.newest);
  }

  /** Returns the newest version that all members support, or 0 if a member has not reported. */
  #known(): number {
    const { self, consensus } = this.#context;
    const versions = membersOf(consensus.configuration).map((member) => {
      const key = keyOf(member);
      return key === self ? this.#version.known.newest : (this.#reports.present(key)?.machine ?? 0);
    });
    return Math.min(...versions);
  }
}
