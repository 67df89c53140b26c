import { SmaltiError, toIncarnation, toPeerId } from '@smalti/core';
import type { MemberChange } from '@smalti/raft';
import type { Clients } from './clients.ts';
import type { Workload } from './workload.ts';

/** This timeout is short enough that the members named in a request are still current. */
const TIMEOUT_MS = 50;
/** More nodes than a group may have. */
const TOO_MANY_NODES = 257;

/** Invalid membership changes, and the expected reason for their refusal. */
interface InvalidChange {
  readonly reason: string;
  readonly changes: (clients: Clients, members: readonly string[]) => readonly MemberChange[];
}

/** Adds a node that does not exist. */
function addUnknownNode(i: number): MemberChange {
  const incarnation = toIncarnation(i.toString(16).padStart(32, '0'));
  return {
    type: 'add',
    member: { id: toPeerId(`nobody-${i}`), incarnation, address: `nobody-${i}`, preference: 'normal' },
  };
}

const INVALID_CHANGES: readonly InvalidChange[] = [
  {
    reason: 'no-voters',
    changes: (_, members) => members.map((node) => ({ type: 'demote', node })),
  },
  {
    reason: 'observer',
    changes: ({ world }) => {
      const observers = world.learners.filter((id) => world.member(id).observer);
      return observers.slice(0, 1).map((node) => ({ type: 'promote', node }));
    },
  },
  { reason: 'not-a-member', changes: () => [addUnknownNode(1), { type: 'promote', node: 'nobody-1' }] },
  {
    reason: 'too-many',
    changes: () => Array.from({ length: TOO_MANY_NODES }, (_, i) => addUnknownNode(1 + i)),
  },
];

/** Operators request invalid membership changes. The leader must refuse each with the right reason. */
export const invalidMemberChanges: Workload = {
  name: 'impossible members',
  share: 1 / 3,
  everyMs: [500, 4_000],
  act: (clients) => {
    const { world, random } = clients;
    const group = world.leader?.live;
    if (!group) return;
    const { reason, changes } = random.pick(INVALID_CHANGES);
    const names = new Set(group.members.list().map(({ id }) => id));
    const wanted = changes(clients, [...names]);
    if (wanted.length === 0) return;
    const wrong = (what: string): void =>
      world.oracle.violate('invalid members are refused', `${reason}: ${what}`);
    group.members.change(wanted, { timeoutMs: TIMEOUT_MS }).then(
      () => wrong('it was done'),
      (error: unknown) => {
        const isRefusal = error instanceof SmaltiError && error.code === 'MEMBERSHIP_REFUSED';
        // A member named in the request may have just been removed.
        const fits = isRefusal && [reason, 'not-a-member'].includes(String(error.details.reason));
        if (isRefusal && !fits) wrong(`refused as ${error.details.reason}`);
      },
    );
  },
};
