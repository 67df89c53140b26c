import { SmaltiError } from '@smalti/core';
import type { KvStep } from '@smalti/keyspace/internal/wire';
import type { Condition } from '../calls/results.ts';

/** A call that writes, and its steps. */
interface Write {
  /** Names the call in messages: `set of map users`. */
  readonly what: string;
  readonly method: PropertyKey;
  readonly steps: readonly KvStep[];
}

/** A step of `once.set`, or of a map's write with the option `if`. */
type ConditionalStep = Extract<KvStep, { readonly op: 'hset' | 'set' }>;

/**
 * Refuses a conditional write that the group could skip while it applies the other writes. Such a write is
 * safe only if the transaction has read that its condition holds, because that read is checked at the commit.
 *
 * @param read the conditions of the transaction's reads.
 * @throws SmaltiError `BAD_OPTION`
 */
export function checkConditionalWrites(writes: readonly Write[], read: readonly Condition[]): void {
  if (!writes.some(isConditional)) return;
  const presence = presenceOf(read);
  for (const write of writes) {
    for (const step of write.steps) {
      const places = placesOf(step);
      if (isConditional(write)) {
        const { key, when } = step as ConditionalStep;
        const isProved = (member: string | null): boolean =>
          presence.get(key)?.get(member) === (when === 'xx');
        if (!places?.every(isProved)) throw skippableError(write.what, step.op);
      }
      // An earlier write outdates a read.
      for (const key of 'keys' in step ? step.keys : 'key' in step ? [step.key] : []) {
        if (places === null) presence.delete(key);
        else for (const member of places) presence.get(key)?.delete(member);
      }
    }
  }
}

/** The condition with which `increment` creates a counter is no condition of the call. */
function isConditional({ method, steps }: Write): boolean {
  return (
    method !== 'increment' &&
    steps.some((step) => (step.op === 'hset' || step.op === 'set') && step.when !== 'always')
  );
}

/** Returns whether each value that was read exists, by key and member. A cell's value has the member null. */
function presenceOf(read: readonly Condition[]): Map<string, Map<string | null, boolean>> {
  const presence = new Map<string, Map<string | null, boolean>>();
  for (const condition of read) {
    if (!('held' in condition)) continue;
    const members = presence.get(condition.key) ?? new Map<string | null, boolean>();
    members.set('member' in condition ? condition.member : null, condition.held !== null);
    presence.set(condition.key, members);
  }
  return presence;
}

/** Returns the members that a step writes, or null if it may write any. */
function placesOf(step: KvStep): readonly (string | null)[] | null {
  if (step.op === 'set') return [null];
  if (step.op === 'hset') return step.items.map(([field]) => field);
  if (step.op === 'hdel') return step.fields;
  return 'field' in step ? [step.field] : null;
}

function skippableError(what: string, op: string): SmaltiError {
  const [cause, remedy] =
    op === 'hset'
      ? [
          'its option "if"',
          'read the entry first with tx.on(map).get(key), and write only if the result allows it',
        ]
      : [
          'an earlier value',
          'read it first with tx.on(once).get(), and set it only if the result is undefined',
        ];
  const text = `${what} could be skipped because of ${cause}, while the other writes of the transaction are applied: ${remedy}`;
  return new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}
