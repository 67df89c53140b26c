import type { Operation, SequentialModel } from '@smalti/simulator';
import { type KvCommand, type KvResult, valueAfter } from '../world/kv-machine.ts';

/** A client's request: a write or a read. */
export type KvRequest =
  Pick<KvCommand, 'op' | 'key' | 'value' | 'expected'> | { readonly op: 'get'; readonly key: string };

/** The value of one key. */
interface Register {
  readonly value: string | null;
}

/**
 * The sequential model of the key-value store. Every write returns the previous value, so a history leaves
 * little ambiguity about the order of writes.
 */
export const kvHistoryModel: SequentialModel<Register, KvRequest, KvResult> = {
  initial: { value: null },
  step: ({ value }, asked, result) => {
    if (result !== undefined && result.before !== value) return null;
    const after = asked.op === 'get' ? value : valueAfter(value, asked);
    return result !== undefined && result.value !== after ? null : { value: after };
  },
  stateKey: ({ value }) => (value === null ? '' : `=${value}`),
  keysOf: ({ key }) => [key],
  readOnly: ({ op }) => op === 'get',
  inputKey: (asked) => JSON.stringify(asked),
  describe: (asked, result) => {
    const { key: _key, ...what } = asked;
    return `${JSON.stringify(what)} -> ${result === undefined ? 'nobody knows' : JSON.stringify(result)}`;
  },
};

/**
 * Removes each write from a history if its outcome is unknown and no client saw its effect. Every written
 * value is unique and stays visible until the next write, which returns that value. So any order that
 * explains the other operations also explains them without these writes. Deletions write no unique value, so
 * they are always kept.
 */
export function dropUnseenWrites(
  history: readonly Operation<KvRequest, KvResult>[],
): readonly Operation<KvRequest, KvResult>[] {
  const seen = new Set<string>();
  for (const { input, output } of history) {
    for (const text of [output?.before, output?.value]) {
      for (const part of text?.split('.') ?? []) seen.add(`${input.key} ${part}.`);
    }
  }
  return history.filter(({ input, output }) => {
    // Keyspace commands are checked when they are applied.
    if (input.op === 'keyspace') return false;
    if (output !== undefined || input.op === 'get' || input.op === 'delete') return true;
    return seen.has(`${input.key} ${input.value}`);
  });
}
