import type { MemberKey } from '@smalti/core';
import type { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { MemberReports } from '../members/member-reports.ts';
import type { Presences } from '../members/presences.ts';
import type { Bonds } from '../peers/bonds.ts';
import type { ActiveVersion } from './active-version.ts';
import type { VersionRaiser } from './version-raiser.ts';

/** A leader announces its settled version from this peer protocol on. */
const ANNOUNCING_PROTOCOL = 7;

export interface VersionSwitchDeps {
  readonly context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'applied'>;
  readonly version: Pick<ActiveVersion, 'current' | 'supported'>;
  readonly raiser: Pick<VersionRaiser, 'isRaising' | 'blockers'>;
  readonly reports: Pick<MemberReports, 'getCurrent' | 'highestMachineVersion'>;
  readonly presences: Pick<Presences, 'own' | 'announce' | 'stateOf' | 'isAbsenceAnnounced'>;
  readonly bonds: Pick<Bonds, 'get'>;
  readonly retry: Pick<Retry, 'schedule'>;
  /** Returns true while this node has a leader, and has caught up with it. */
  readonly isOnline: () => boolean;
  /** A new leader waits this long for members of which it knows nothing, in milliseconds. */
  readonly reportWaitMs: number;
}

/**
 * Decides whether this node may choose the form of a call by its applied machine version. A node that has
 * just joined sees a version that the group has left long ago, and a group that has just started may be about
 * to raise it. Only the leader knows which members delay that, so it announces the version at which the group
 * stays for now.
 */
export class VersionSwitch {
  readonly #deps: VersionSwitchDeps;
  /** Leader only: the term, and the time from which a version that is not proposed counts as blocked. */
  #wait = { term: 0, endsAt: 0 };

  constructor(deps: VersionSwitchDeps) {
    this.#deps = deps;
  }

  /** False while the group's version is unknown to this node, or is about to rise. */
  get isSettled(): boolean {
    const { context, version, presences, bonds, isOnline } = this.#deps;
    if (version.current >= version.supported.newest) return true;
    const leader = context.consensus.leads ? context.self : context.consensus.leader;
    if (leader === null || !isOnline()) return false;
    if ((bonds.get(leader)?.protocol ?? ANNOUNCING_PROTOCOL) < ANNOUNCING_PROTOCOL) return true;
    const { settledVersion = 0 } = presences.stateOf(leader);
    return settledVersion > 0 && version.current >= settledVersion;
  }

  /** Called at the end of each event loop turn, after a due version has been proposed. */
  poll(): void {
    const { context, version, presences, reports } = this.#deps;
    const isNeeded =
      context.consensus.leads &&
      Math.max(version.supported.newest, reports.highestMachineVersion) > version.current;
    const settledVersion = isNeeded && !this.#isDue() ? version.current : 0;
    if ((presences.own.settledVersion ?? 0) !== settledVersion) presences.announce({ settledVersion });
  }

  #isDue(): boolean {
    const { context, raiser, retry, reportWaitMs } = this.#deps;
    if (raiser.isRaising) return true;
    const [{ term }, now] = [context.consensus, context.platform.clock.now()];
    if (this.#wait.term !== term) this.#wait = { term, endsAt: now + reportWaitMs };
    // A rolling upgrade restarts the blockers one by one, so one that was known counts for the whole term.
    if (context.applied().term === term && this.#hasKnownBlocker()) this.#wait.endsAt = now;
    if (now >= this.#wait.endsAt) return false;
    retry.schedule();
    return /* mark: switch-awaits-reports */ true;
  }

  /** Returns true if this node or a member has no newer version, or if a member has announced its absence. */
  #hasKnownBlocker(): boolean {
    const { version, raiser, reports, presences } = this.#deps;
    const { current, supported } = version;
    const isKnown = (key: MemberKey): boolean =>
      (reports.getCurrent(key)?.machine ?? supported.newest) <= current ||
      presences.isAbsenceAnnounced(key) ||
      presences.stateOf(key).loading === true;
    return current >= supported.newest || raiser.blockers().some(isKnown);
  }
}
