import type { MemberKey } from '@smalti/core';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { GROUP_PROTOCOL } from '@smalti/wire/internal';
import type { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { MemberReports } from '../members/member-reports.ts';
import type { Presences } from '../members/presences.ts';
import type { Bonds } from '../peers/bonds.ts';
import type { Activator } from './activator.ts';
import type { Applier } from './applier.ts';
import type { VersionRaiser } from './version-raiser.ts';

export interface SwitchesDeps {
  readonly context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'applied'>;
  readonly applier: Pick<Applier, 'activation' | 'version'>;
  readonly activator: Pick<Activator, 'stored' | 'unreadyMembers' | 'hasInvitees'>;
  readonly versionRaiser: Pick<VersionRaiser, 'isRaising' | 'blockers'>;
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
 * Decides whether this node may choose the form of a call by its applied activation and machine version. A
 * node that has just joined sees values that the group has left long ago, and a group that has just started
 * may be about to raise them. Only the leader knows which members delay a switch, so it announces the values
 * at which the group stays for now.
 */
export class Switches {
  readonly #deps: SwitchesDeps;
  /** Leader only: the term, and the time from which every switch that is not logged counts as blocked. */
  #wait = { term: 0, endsAt: 0 };

  constructor(deps: SwitchesDeps) {
    this.#deps = deps;
  }

  /** False while a switch is unknown to this node, or is due. */
  get areSettled(): boolean {
    if (this.#areNewest) return true;
    const { context, applier, presences, bonds, isOnline } = this.#deps;
    const leader = context.consensus.leads ? context.self : context.consensus.leader;
    if (leader === null) return false;
    // An older leader blocks the activation itself, and announces nothing.
    if ((bonds.get(leader)?.protocol ?? GROUP_PROTOCOL) < GROUP_PROTOCOL) return isOnline();
    const { settledActivation, settledVersion } = presences.stateOf(leader);
    if (!settledActivation || !settledVersion) return false;
    return (
      /* mark: switch-is-known */ applier.activation >= settledActivation &&
      applier.version.current >= settledVersion
    );
  }

  /** Called at the end of each event loop turn, after a due switch has been proposed. */
  poll(): void {
    const { context, applier, presences, reports } = this.#deps;
    const { activation, version } = applier;
    const isNeeded =
      context.consensus.leads && (!this.#areNewest || reports.highestMachineVersion > version.current);
    const [settledActivation, settledVersion] =
      isNeeded && !this.#isSwitchDue() ? [activation, version.current] : [0, 0];
    const { own } = presences;
    if ((own.settledActivation ?? 0) !== settledActivation || (own.settledVersion ?? 0) !== settledVersion)
      presences.announce({ settledActivation, settledVersion });
  }

  get #areNewest(): boolean {
    const { activation, version } = this.#deps.applier;
    return activation >= NEWEST_ACTIVATION && version.current >= version.supported.newest;
  }

  #isSwitchDue(): boolean {
    const { context, applier, activator, versionRaiser, retry, reportWaitMs } = this.#deps;
    const { term } = context.consensus;
    if (context.applied().term !== term) return true;
    if (/* mark: switch-is-logged */ activator.stored > applier.activation || versionRaiser.isRaising)
      return true;
    const now = context.platform.clock.now();
    if (this.#wait.term !== term) this.#wait = { term, endsAt: now + reportWaitMs };
    if (now >= this.#wait.endsAt) return false;
    if (this.#isActivationBlocked() && this.#isVersionBlocked()) {
      // A rolling upgrade restarts the blockers one by one, which must delay no call.
      this.#wait.endsAt = now;
      return false;
    }
    retry.schedule();
    return /* mark: switch-awaits-reports */ true;
  }

  /** Returns true if the activation is in force, or if a member is known to delay it. */
  #isActivationBlocked(): boolean {
    const { applier, activator, bonds } = this.#deps;
    if (applier.activation >= NEWEST_ACTIVATION || activator.hasInvitees) return true;
    const isOlder = (key: MemberKey) => (bonds.get(key)?.protocol ?? NEWEST_ACTIVATION) < NEWEST_ACTIVATION;
    return activator.unreadyMembers().some((key) => isOlder(key) || this.#isAway(key));
  }

  /** Returns true if the newest version is in force, or if a member is known to delay the next one. */
  #isVersionBlocked(): boolean {
    const { applier, versionRaiser, reports } = this.#deps;
    const { current, supported } = applier.version;
    if (current >= supported.newest) return true;
    const isOlder = (key: MemberKey) => (reports.getCurrent(key)?.machine ?? supported.newest) <= current;
    return versionRaiser.blockers().some((key) => isOlder(key) || this.#isAway(key));
  }

  #isAway(key: MemberKey): boolean {
    const { presences } = this.#deps;
    return presences.isAbsenceAnnounced(key) || presences.stateOf(key).loading === true;
  }
}
