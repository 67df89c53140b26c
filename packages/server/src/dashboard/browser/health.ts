import type { BackupReport, ClusterView, DemoNode, MemberView } from '@smalti/node/internal/view';
import { count, duration, list } from './format.ts';

/** The state of one node, as the dashboard labels it. */
export type NodeCondition =
  | 'leader'
  | 'follower'
  | 'catching up'
  | 'stalled'
  | 'offline'
  | 'unreachable'
  | 'away'
  | 'killed'
  | 'paused'
  | 'cut off'
  | 'blank';

/** The headline that summarizes the cluster's health. */
export interface Summary {
  readonly isWell: boolean;
  readonly title: string;
  readonly more: string;
}

const FAULT_CONDITIONS: Readonly<Record<DemoNode['state'], NodeCondition | null>> = {
  runs: null,
  ended: 'killed',
  paused: 'paused',
  'cut-off': 'cut off',
};

export function conditionOf(view: ClusterView, { id, role, preference, report }: MemberView): NodeCondition {
  const struck = view.rehearsal?.nodes.find((node) => node.id === id);
  const why = struck === undefined ? null : FAULT_CONDITIONS[struck.state];
  if (why !== null) return why;
  // Observers come and go, and the group never waits for one.
  if (report === null) return role === 'learner' && preference === 'observer' ? 'away' : 'unreachable';
  if (role === 'blank') return 'blank';
  if (report.stall !== null) return 'stalled';
  if (report.catchUp !== null && report.catchUp.outcome === null) return 'catching up';
  // After its sync session, a node is offline until it has applied the entries.
  if (!report.online)
    return report.catchUp?.outcome === 'done' && report.leader !== null && report.trouble === null
      ? 'catching up'
      : 'offline';
  return report.role === 'leader' ? 'leader' : 'follower';
}

/**
 * Returns the end of a node's log, or null if it is unknown. For a node that does not respond, it is the
 * leader's match index, which is 0 until the node has answered that leader.
 */
export function logEndOf({ members }: ClusterView, { id, incarnation, report }: MemberView): number | null {
  if (report !== null) return Math.max(report.log.last, report.applied);
  const known = members.flatMap(({ report }) => report?.followers ?? []);
  return known.find((each) => each.id === id && each.incarnation === incarnation)?.match || null;
}

export function summarizeHealth(view: ClusterView): Summary {
  const conditions = view.members.map((member) => [member, conditionOf(view, member)] as const);
  const are = (...wanted: readonly NodeCondition[]): string[] =>
    conditions.filter(([, condition]) => wanted.includes(condition)).map(([{ id }]) => id);
  const [own] = conditions.filter(([{ id }]) => id === view.by);
  if (own?.[1] === 'blank') return uninitializedSummary(view);
  if (own?.[1] === 'cut off') {
    const more =
      "This node serves the dashboard but cannot reach its peers. Open another node's dashboard to see them.";
    return { isWell: false, title: `${view.by} is cut off from the others`, more };
  }
  const [leader] = conditions.filter(([, condition]) => condition === 'leader');
  // Without a leader, all nodes are offline, and those that respond are ready to vote.
  const absent = ['unreachable', 'killed', 'paused', 'cut off'] as const;
  const missing = leader === undefined ? are(...absent) : are('offline', ...absent);
  const stalled = are('stalled');
  if (stalled.length > 0) return stallSummary(view, stalled, missing);
  if (leader === undefined) return leaderlessSummary(view, missing);
  const [{ id, report }] = leader;
  const since = report?.ledMs == null ? '' : ` for ${duration(report.ledMs)}`;
  const away = are('away');
  const observers = away.length === 0 ? '' : ` Observers that are not connected: ${list(away)}.`;
  const more = `${id} has been the leader${since}, in term ${count(report?.term ?? view.term)}.${observers}`;
  const learning = are('catching up');
  const { backups } = view;
  if (missing.length > 0) {
    const rest = backups?.state === 'failing' ? ', and backups fail' : '; the cluster is still available';
    return {
      isWell: false,
      title: `${list(missing)} ${missing.length === 1 ? 'is' : 'are'} down${rest}`,
      more,
    };
  }
  const diverged = view.members
    .filter((each) => each.report?.checkpoints?.hasDiverged)
    .map((each) => each.id);
  if (diverged.length > 0)
    return { isWell: false, title: `The state of ${list(diverged)} diverged from other replicas`, more };
  // A leader whose backups fail reports that as its trouble, but another node's trouble may be more urgent.
  const degraded = view.members
    .filter(({ report }) => report?.trouble != null && !report.trouble.startsWith('backups fail:'))
    .map((each) => each.id);
  if (degraded.length > 0) {
    const rest = backups?.state === 'failing' ? ', and backups fail' : '';
    return {
      isWell: false,
      title: `${list(degraded)} ${degraded.length === 1 ? 'is' : 'are'} degraded${rest}`,
      more,
    };
  }
  const backupTitle = backups === null ? null : findBackupProblem(backups);
  if (backupTitle !== null) return { isWell: false, title: backupTitle, more };
  if (learning.length > 0) {
    return {
      isWell: true,
      title: `${list(learning)} ${learning.length === 1 ? 'is' : 'are'} catching up`,
      more,
    };
  }
  const present = conditions.length - away.length;
  const all = present === 1 ? 'The only node is healthy' : `All ${present} nodes are healthy`;
  return { isWell: true, title: all, more };
}

function findBackupProblem({ state, warnings }: BackupReport): string | null {
  if (state === 'failing') return 'Backups fail';
  if (warnings.length > 0) return 'Backups need attention';
  if (state === 'pending') return 'No backup is known yet';
  return state === 'unknown' ? 'The state of the backups is unknown' : null;
}

function stallSummary(
  { members }: ClusterView,
  stalled: readonly string[],
  missing: readonly string[],
): Summary {
  const are = (ids: readonly string[]): string => `${list(ids)} ${ids.length === 1 ? 'is' : 'are'}`;
  const rest = missing.length === 0 ? '' : `, and ${are(missing)} down`;
  const causes = members.flatMap(({ id, report }) =>
    report?.stall == null ? [] : [`${id} waits for ${report.stall.waitsFor}.`],
  );
  return { isWell: false, title: `${are(stalled)} stalled${rest}`, more: causes.join(' ') };
}

function leaderlessSummary({ members }: ClusterView, missing: readonly string[]): Summary {
  const voters = members.filter(({ role }) => role === 'voter');
  const there = voters.filter(({ id }) => !missing.includes(id)).length;
  const needed = Math.floor(voters.length / 2) + 1;
  const more =
    there < needed
      ? `Only ${there} of ${voters.length} voters can be reached, and a quorum needs ${needed}. Writes fail until more voters return.`
      : 'The voters are electing a leader, which takes a second or two.';
  return { isWell: false, title: 'No leader', more };
}

function uninitializedSummary({ by }: ClusterView): Summary {
  const more = 'It is waiting for its peers to bootstrap a cluster, or for a member to add it.';
  return { isWell: false, title: `${by} does not belong to a cluster yet`, more };
}
