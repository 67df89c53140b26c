import type { Entry, Index, MemberKey } from '@smalti/core';
import type { TestNode } from './test-node.ts';
import { must } from './violation.ts';

/** Checks that the log prefix which a node considers verified does match its leader's log. */
export function checkVerified(
  node: TestNode,
  leaderOf: (key: MemberKey) => TestNode | undefined,
  committed: readonly Entry[],
): void {
  const { view } = node.engine;
  if (view.role !== 'follower' || view.leader === null) return;
  const leader = leaderOf(view.leader);
  if (leader?.alive !== true || leader.engine.role !== 'leader' || leader.engine.view.term !== view.term)
    return;
  const { verified } = view;
  const pruned = verified < leader.engine.base.index;
  const theirs = pruned ? committed[verified - 1]?.term : leader.engine.termAt(verified);
  const same = theirs === node.engine.termAt(verified);
  must(same, `${node.name} takes ${view.verified} for verified: its leader holds another entry there`);
}

/**
 * Checks an open sync session's view: the committed entries up to the session's upper bound (`ceiling`), and
 * how many of them are in the log.
 */
export function checkSession(node: TestNode, committed: readonly Entry[]): void {
  const { session, view } = node.engine;
  if (session === null) return;
  const { end, ceiling, position } = session;
  const output = `the session of ${node.name}`;
  must(view.role !== 'leader', `${output} is open, and it leads`);
  must(position.index <= ceiling, `${output} has to reach ${position.index}, above its ceiling ${ceiling}`);
  must(ceiling <= committed.length, `${output} may go to ${ceiling}, committed are ${committed.length}`);
  must(end.index <= ceiling, `${output} takes ${end.index} for committed, above its ceiling ${ceiling}`);
  const term = committed[end.index - 1]?.term ?? 0;
  must(term === end.term, `${output} takes ${end.index}.${end.term} for committed, it is of term ${term}`);
  must(node.engine.termAt(end.index) === end.term, `${output} ends at ${end.index}, which is not in its log`);
  const { anchor } = session;
  if (anchor !== null) {
    const { index } = anchor.at;
    must(index <= ceiling, `${output} may install ${index}, above its ceiling ${ceiling}`);
    must(committed[index - 1]?.term === anchor.at.term, `${output} may install ${index}, which is none`);
  }
  // Beyond the end of the leader's log there is no evidence of which local entries are committed.
  if (session.mustInstall || !session.lacksEntries) return;
  for (let i = end.index + 1; i <= ceiling; i++) {
    const right = committed[i - 1]?.term;
    const reported = session.termAt(i as Index);
    must(
      reported === right,
      `the table of ${node.name} says term ${reported} for ${i}, committed of ${right}`,
    );
  }
  if (view.last.index === end.index) return;
  // Otherwise the sync session could never finish, because nothing would remove the later entries.
  must(end.index < ceiling, `${output} cannot be done: the log ends at ${view.last.index}, all is fetched`);
  const next = (end.index + 1) as Index;
  must(
    node.engine.termAt(next) !== committed[end.index]?.term,
    `${output} takes only ${end.index} for committed`,
  );
}
