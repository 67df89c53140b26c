import type { GroupStatus, MemberStatus } from '@smalti/raft';
import type { AnyGroup } from '../machine/node-machine.ts';
import { ANSWER_TIMEOUT_MS, parseAnswer } from './answers.ts';

/** The fields of a member's status that only the leader knows. */
const LEADER_FIELDS = ['id', 'incarnation', 'heard', 'heardMs', 'match', 'lag'] as const;
type MemberProgress = Pick<MemberStatus, (typeof LEADER_FIELDS)[number]>;

/** The request with which a node asks its leader for the fields in `MemberProgress`. */
export const MEMBER_PROGRESS = 'smalti followed members 1';
const REQUEST_BODY = Buffer.from(MEMBER_PROGRESS);

/** Encodes the leader's answer; null if this node is not the leader. */
export function encodeMemberProgress({ role, members }: GroupStatus): Uint8Array | null {
  if (role !== 'leader') return null;
  return Buffer.from(JSON.stringify(members, [...LEADER_FIELDS]));
}

/**
 * Returns the members, including the status fields that only the leader knows. It works on any node. If the
 * leader does not answer, it returns this node's own data.
 */
export async function membersWithProgress(
  group: Pick<AnyGroup, 'status' | 'questions'>,
): Promise<readonly MemberStatus[]> {
  const { role, leader, members } = group.status();
  if (role === 'leader' || leader === null) return members;
  const answer = await group.questions.ask(leader, REQUEST_BODY, ANSWER_TIMEOUT_MS);
  const isValid = (list: readonly MemberProgress[]) => list.every((each) => typeof each?.heard === 'boolean');
  const followed = parseAnswer(answer, isValid) ?? [];
  return members.map((member) => {
    const known = followed.find(
      ({ id, incarnation }) => id === member.id && incarnation === member.incarnation,
    );
    if (known === undefined) return member;
    const { heard, match, lag } = known;
    // The leader has no `heardMs` for itself.
    return { ...member, heard, heardMs: known.heardMs ?? member.heardMs, match, lag };
  });
}
