import { membersOf } from '@smalti/core/internal';
import type { Successor } from '@smalti/node/internal';
import type { SurvivingReplica } from '@smalti/raft';

/**
 * A machine-readable account of the cluster data that a node's directory holds, and of what may be missing.
 */
export interface Findings {
  readonly directory: string;
  readonly id: string;
  readonly cluster: string;
  readonly group: string;
  readonly members: readonly string[];
  /** The members of the old cluster that still respond. While there are any, no new cluster is created. */
  readonly running: readonly string[];
  /** The last log entry. `time` is group time, in milliseconds. */
  readonly last: { readonly index: number; readonly term: number; readonly time: number };
  /** A lower bound on the commit index. */
  readonly committed: number;
  /** The number of entries at the end of the log that may or may not have been committed. */
  readonly uncertain: number;
  /**
   * The number of entries that are known to have been committed, but lie beyond the last entry of this log.
   */
  readonly lost: number;
  /** The highest term that the node has seen. */
  readonly term: number;
  /** True if the end of this log may be missing. */
  readonly doubt: boolean;
  /** The cluster that was already recovered from this directory; null if there is none. */
  readonly successor: Successor | null;
  /** The confirmation phrase that the user must enter. */
  readonly words: string;
}

export function buildFindings(
  directory: string,
  id: string,
  { cluster, group, configuration, last, time, committed, term, doubt }: SurvivingReplica,
  running: readonly string[],
  successor: Successor | null,
): Findings {
  return {
    directory,
    id,
    cluster,
    group,
    members: membersOf(configuration).map((member) => member.id),
    running,
    last: { index: last.index, term: last.term, time },
    committed,
    uncertain: Math.max(0, last.index - committed),
    lost: Math.max(0, committed - last.index),
    term,
    doubt,
    successor,
    words: `lose all after entry ${last.index}`,
  };
}

/** Formats the findings for display. */
export function showFindings(findings: Findings): string {
  const { directory, id, cluster, members, running, last, committed, uncertain, successor } = findings;
  const { index, term } = last;
  const written = new Date(last.time).toISOString();
  const facts = [
    ['last entry', `${index}, term ${term}, written ${written}`],
    ['committed', `at least up to entry ${Math.min(index, committed)}`],
    [
      'uncertain',
      uncertain === 0 ? 'nothing' : `${describeEntries(uncertain, index)}: ${UNCERTAIN_COMMIT_TEXT}`,
    ],
    ['members', members.join(', ')],
    ['running', running.length === 0 ? NONE_RUNNING_TEXT : running.join(', ')],
  ];
  const lines = facts.map(([name = '', text = '']) => `  ${name.padEnd(12)}${text}\n`).join('');
  const before =
    successor === null
      ? ''
      : `  Already recovered: cluster ${successor.cluster} was created from it, in ${successor.data}\n`;
  const losses = describeLosses(findings).map((loss) => `  - ${loss}\n`);
  return `${directory}: data of ${id} in cluster ${cluster}\n${lines}${before}What may be lost:\n${losses.join('')}${SURVIVOR_CHOICE_ADVICE}`;
}

const NONE_RUNNING_TEXT =
  'no member responds at its last known address (a member with a transport plugin cannot be detected)';
const UNCERTAIN_COMMIT_TEXT =
  'may or may not have been committed. The new cluster applies them, even if a client received an error';
const SURVIVOR_CHOICE_ADVICE =
  "If another node's directory survives, inspect it too with --dry-run. Recover the one whose last entry " +
  'has the highest term, and among equal terms the highest index.\n';

function describeLosses({ id, members, last, lost, term, doubt }: Findings): string[] {
  const { index } = last;
  const losses = [
    `everything that the group committed after entry ${index}. This directory cannot show how much that is, because it has no later entry`,
  ];
  if (lost > 0) {
    losses.push(
      `${describeEntries(lost, index + lost)}, which were committed: the checkpoint that held them is corrupt`,
    );
  }
  if (term > last.term) {
    losses.push(
      `entries committed by a later leader: ${id} saw elections up to term ${term}, but has no entry from them`,
    );
  }
  if (!members.includes(id)) {
    losses.push(`everything since ${id} was removed from the group, which continued without it`);
  }
  if (doubt) {
    losses.push(
      `entries that ${id} itself acknowledged: the end of its log was corrupt, or its directory was rolled back`,
    );
  }
  return losses;
}

/** Describes the `count` entries that end at index `through`. */
function describeEntries(count: number, through: number): string {
  return count === 1 ? `entry ${through}` : `${count} entries, ${through - count + 1} to ${through}`;
}
