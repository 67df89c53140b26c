import type { KvCommand, KvResult } from '@smalti/collections';
import type { KvStep } from '@smalti/keyspace/internal';
import { StreamsModel } from './streams-model.ts';

/** A member's value or score, and its expiry time. */
interface Entry {
  readonly kept: string | number;
  readonly until: number;
}

/** The contents of a key: elements for a list, and members for all other types. */
interface Contents {
  until: number;
  readonly members: Map<string, Entry>;
  readonly elements: string[];
}

const NEVER = Number.POSITIVE_INFINITY;

/** A plain JavaScript model of the collections, to which the clients' commands are applied in log order. */
export class CollectionsModel {
  readonly #contentsByKey = new Map<string, Contents>();
  readonly #streams = new StreamsModel();
  readonly #strings = new Map<string, string>();

  /**
   * Applies a command and compares the resulting contents.
   * @returns a description of the mismatch, or null.
   */
  applyAndCheck(command: KvCommand, result: KvResult, time: number): string | null {
    if (command.op !== 'transaction' || result.kind !== 'results') return `${command.op} gave ${result.kind}`;
    const [change, look] = command.steps;
    const [changed, seen] = result.results;
    if (change === undefined || look === undefined || !('key' in look || 'keys' in look)) return 'no change';
    if (look.op === 'mget') return this.#checkStrings(change, look.keys, seen);
    if (look.op === 'xinfo') return this.#streams.applyAndCheck(look.key, change, changed, seen, time);
    const key = 'key' in look ? look.key : (look.keys[0] ?? '');
    this.#expire(key, time);
    const held = this.#contentsByKey.get(key) ?? { until: NEVER, members: new Map(), elements: [] };
    this.#contentsByKey.set(key, held);
    applyChange(held, change as KvCommand, changed, time);
    this.#expire(key, time);
    const [expected, found] = [
      formatModel(this.#contentsByKey.get(key)),
      seen === undefined ? '' : formatResult(seen),
    ];
    return found === expected ? null : `${change.op} left ${found} at ${key}, not ${expected}`;
  }

  #checkStrings(change: KvStep, keys: readonly string[], seen: KvResult | undefined): string | null {
    if (change.op === 'mset') for (const [key, text] of change.items) this.#strings.set(key, text);
    if (change.op === 'del') for (const key of change.keys) this.#strings.delete(key);
    const [expected, found] = [keys.map((key) => this.#strings.get(key)).join(), seen && formatResult(seen)];
    return found === expected ? null : `${change.op} left ${found} from ${keys[0]} on, not ${expected}`;
  }

  /** Removes expired members, and the collection itself if it is then empty. */
  #expire(key: string, time: number): void {
    const held = this.#contentsByKey.get(key);
    if (held === undefined) return;
    for (const [member, { until }] of held.members) if (until <= time) held.members.delete(member);
    if (held.until <= time || held.members.size + held.elements.length === 0) this.#contentsByKey.delete(key);
  }
}

function applyChange(held: Contents, change: KvCommand, result: KvResult | undefined, time: number): void {
  const { members, elements } = held;
  switch (change.op) {
    case 'hset': {
      const until = typeof change.expiry === 'string' ? NEVER : time + Number(change.expiry);
      for (const [field, kept] of change.items) members.set(field, { kept, until });
      return;
    }
    case 'sadd':
      for (const member of change.members) members.set(member, { kept: '', until: NEVER });
      return;
    case 'zadd':
      for (const [kept, member] of change.items) members.set(member, { kept, until: NEVER });
      return;
    case 'hdel':
      for (const field of change.fields) members.delete(field);
      return;
    case 'srem':
    case 'zrem':
      for (const member of change.members) members.delete(member);
      return;
    case 'spop':
      // The state machine chooses the random members, so take them from its result.
      for (const member of result?.kind === 'values' ? result.values : []) members.delete(member ?? '');
      return;
    case 'zpop': {
      const all = sortByScore(members);
      const taken = change.side === 'min' ? all.slice(0, change.count) : all.slice(-change.count);
      for (const [member] of taken) members.delete(member);
      return;
    }
    case 'push':
      if (change.side === 'right') elements.push(...change.values);
      else elements.unshift(...change.values.toReversed());
      return;
    case 'pop': {
      const count = Math.min(change.count ?? 1, elements.length);
      elements.splice(change.side === 'left' ? 0 : elements.length - count, count);
      return;
    }
    case 'linsert': {
      const at = elements.indexOf(change.pivot);
      if (at >= 0) elements.splice(change.where === 'before' ? at : at + 1, 0, change.value);
      return;
    }
    case 'del':
      members.clear();
      elements.length = 0;
      return;
    case 'expire':
      held.until = time + Number(change.in);
      return;
    default:
      throw new Error(`the model does not support ${change.op}`);
  }
}

function sortByScore(members: Contents['members']): readonly (readonly [string, Entry])[] {
  return [...members].sort(([a, { kept: first }], [b, { kept: second }]) => {
    if (typeof first === 'number' && typeof second === 'number' && first !== second)
      return first < second ? -1 : 1;
    return a < b ? -1 : 1;
  });
}

/** Formats the model's contents in the same way as {@link formatResult}. */
function formatModel(held: Contents | undefined): string {
  if (held === undefined) return '';
  const members = sortByScore(held.members).map(([member, { kept }]) =>
    kept === '' ? member : `${member},${kept}`,
  );
  return [...members, ...held.elements].join();
}

/** Formats a collection's whole contents. Equal scores give equal strings. */
function formatResult(result: KvResult): string {
  if (result.kind === 'values') return result.values.join();
  if (result.kind !== 'scored') return result.kind;
  return result.members.map((each) => `${each?.member},${each?.score}`).join();
}
