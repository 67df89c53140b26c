import { tokenText } from '../system/token.ts';
import { expiryOf, textOf } from './item.ts';
import type { KvState } from './state.ts';
import type { KvCondition } from './types.ts';

/** What a sorted set keeps of a member before its value: the score, and a byte that says that there is a value. */
const SCORED_BYTES = 9;

/** That the key goes on holding what it holds now; or, of a member of a collection, that this does. */
export function conditionOn(key: string, state: KvState, member?: string): KvCondition {
  if (member !== undefined) return { key, member, held: textAt(key, member, state) };
  const found = state.collection(key);
  if (found === undefined) return { key, held: state.get(key) ?? null };
  return { key, revision: found.revision, size: state.open(found.type, found).size };
}

/** @param system is where leases and jobs are. */
export function holds(condition: KvCondition, state: KvState, system: KvState): boolean {
  const { key } = condition;
  if ('token' in condition) {
    // That of work which nobody has taken.
    if (condition.token === 0) return false;
    const text = textAt(key, condition.member, system) ?? '';
    const isJob = system.collection(key)?.type === 'zset';
    return text.startsWith(tokenText(condition.token), isJob ? SCORED_BYTES : 0);
  }
  if ('member' in condition) return textAt(key, condition.member, state) === condition.held;
  if ('revision' in condition) {
    const found = state.collection(key);
    if (found?.revision !== condition.revision) return false;
    return state.open(found.type, found).size === condition.size;
  }
  const { held } = condition;
  if (held === null) return !state.has(key);
  const item = state.get(key);
  return item !== undefined && expiryOf(item) === expiryOf(held) && textOf(item) === textOf(held);
}

/** What a collection keeps of a member; null if it is not there. */
function textAt(key: string, member: string, state: KvState): string | null {
  const found = state.collection(key);
  const item = found === undefined ? undefined : state.open(found.type, found).get(member);
  return item === undefined ? null : textOf(item);
}
