import { encodeToken } from '../operation/system/token.ts';
import type { Collection } from '../storage/entries/collection.ts';
import type { KvState } from '../storage/state.ts';
import { expiryOf, textOf } from '../storage/values/item.ts';
import type { Databases } from './databases.ts';
import type { KvCondition } from './types.ts';

/** The bytes that a sorted set stores before a member's value: the score and a marker byte. */
const SCORE_PREFIX_BYTES = 9;

/** Returns a condition that the key, or the given member of its collection, still holds its current value. */
export function conditionOn(key: string, databases: Databases, member?: string, db = 0): KvCondition {
  const state = databases.at(db);
  const place = db === 0 ? { key } : { key, db };
  if (member !== undefined) return { ...place, member, held: textAt(key, member, state) };
  const found = state.collection(key);
  if (found === undefined) return { ...place, held: state.get(key) ?? null };
  return { ...place, revision: revisionOf(found, databases, db), size: state.open(found.type, found).size };
}

/**
 * Returns the collection's revision, counting a swap of its database as a write. Otherwise a swap could go
 * unnoticed: one log entry can write the same key in two databases, which gives both collections the same
 * revision.
 */
function revisionOf({ revision }: Collection, databases: Databases, db = 0): number {
  return Math.max(revision, databases.swappedAt(db));
}

export function conditionHolds(condition: KvCondition, databases: Databases): boolean {
  const { key, db } = condition;
  const [state, system] = [databases.at(db), databases.system];
  if ('token' in condition) {
    // 0 is the token of a job that no worker has taken.
    if (condition.token === 0) return false;
    const text = textAt(key, condition.member, system) ?? '';
    const isJob = system.collection(key)?.type === 'zset';
    return text.startsWith(encodeToken(condition.token), isJob ? SCORE_PREFIX_BYTES : 0);
  }
  if ('member' in condition) return textAt(key, condition.member, state) === condition.held;
  if ('revision' in condition) {
    const found = state.collection(key);
    if (found === undefined || revisionOf(found, databases, db) !== condition.revision) return false;
    return state.open(found.type, found).size === condition.size;
  }
  const { held } = condition;
  if (held === null) return !state.has(key);
  const item = state.get(key);
  return item !== undefined && expiryOf(item) === expiryOf(held) && textOf(item) === textOf(held);
}

/** Returns the stored text of a collection's member; null if the member is absent. */
function textAt(key: string, member: string, state: KvState): string | null {
  const found = state.collection(key);
  const item = found === undefined ? undefined : state.open(found.type, found).get(member);
  return item === undefined ? null : textOf(item);
}
