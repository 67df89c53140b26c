import { DecodeError, memberKey, type Preference, toIncarnation, toPeerId } from '@smalti/core';
import { isAddress } from '@smalti/core/internal';
import type * as wire from '@smalti/wire/internal';
import type { MemberChange } from '../engine/membership/membership.ts';

const CHANGE_KINDS = ['add', 'promote', 'demote', 'remove'] as const;
const PREFERENCES: readonly Preference[] = ['normal', 'reluctant', 'observer'];

/** Converts a change to its wire form. */
export function encodeChange(change: MemberChange): wire.MemberChange {
  const kind = CHANGE_KINDS.indexOf(change.type) + 1;
  if (change.type === 'add') {
    const { id, incarnation, address, preference } = change.member;
    return { kind, id, incarnation, address, preference: PREFERENCES.indexOf(preference) };
  }
  const [id = '', incarnation = ''] = change.node.split('@');
  return { kind, id, incarnation, address: '', preference: 0 };
}

/** @throws DecodeError if the change is invalid. */
export function decodeChange(body: wire.MemberChange): MemberChange {
  const type = CHANGE_KINDS[body.kind - 1];
  const preference = PREFERENCES[body.preference];
  if (type === undefined || preference === undefined || !isAddress(body.address)) {
    throw new DecodeError(`invalid membership change: kind ${body.kind}, preference ${body.preference}`, 0);
  }
  try {
    const id = toPeerId(body.id);
    if (type !== 'add' && body.incarnation === '') return { type, node: id };
    const incarnation = toIncarnation(body.incarnation);
    if (type === 'add') return { type, member: { id, incarnation, address: body.address, preference } };
    return { type, node: memberKey(id, incarnation) };
  } catch (error) {
    throw new DecodeError(`invalid member in a membership change: ${(error as Error).message}`, 0);
  }
}
