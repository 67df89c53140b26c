import type { GroupStatus } from '@smalti/raft';
import type { KvGroup } from './kv-service.ts';

type Member = GroupStatus['members'][number];
/** What the leader alone knows of a member. */
type Followed = Pick<Member, 'id' | 'incarnation' | 'heard' | 'heardMs' | 'match' | 'lag'>;

/** What a node asks its leader for. */
export const FOLLOWED = 'smalti followed members 1';
const QUESTION = Buffer.from(FOLLOWED);
/** How long the leader may take to answer, in milliseconds. */
const TIMEOUT_MS = 300;

/** The answer of a leader; null if this node does not lead. */
export function followedMembers({ role, members }: GroupStatus): Uint8Array | null {
  if (role !== 'leader') return null;
  const followed = members.map(
    ({ id, incarnation, heard, heardMs, match, lag }): Followed => ({
      id,
      incarnation,
      heard,
      heardMs,
      match,
      lag,
    }),
  );
  return Buffer.from(JSON.stringify(followed));
}

/** The members, with what the leader knows of them, whichever node is asked; what this one knows itself if nobody answers. */
export async function membersAsLed(group: Pick<KvGroup, 'status' | 'questions'>): Promise<readonly Member[]> {
  const { role, leader, members } = group.status();
  if (role === 'leader' || leader === null) return members;
  const answer = await group.questions.ask(leader, QUESTION, TIMEOUT_MS);
  const followed = answer === null ? [] : read(answer);
  return members.map((member) => {
    const known = followed.find(
      ({ id, incarnation }) => id === member.id && incarnation === member.incarnation,
    );
    if (known === undefined) return member;
    const { heard, match, lag } = known;
    // Of itself the leader says nothing there.
    return { ...member, heard, heardMs: known.heardMs ?? member.heardMs, match, lag };
  });
}

/** Nothing for what this program does not understand: the leader is of another release, or has a bug. */
function read(answer: Uint8Array): readonly Followed[] {
  try {
    const followed = JSON.parse(Buffer.from(answer).toString()) as readonly Followed[];
    return Array.isArray(followed) && followed.every((each) => typeof each?.heard === 'boolean')
      ? followed
      : [];
  } catch {
    return [];
  }
}
