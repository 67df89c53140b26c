import type { KvCommand, KvInteger, KvResult } from '../../src/index.ts';
import type {
  KvPlainCommand,
  KvQuery,
  KvStep,
  KvTransaction,
  StringCondition,
} from '../../src/machine/types.ts';

type CommandName =
  'set' | 'mset' | 'del' | 'incrby' | 'append' | 'expire' | 'persist' | 'flushall' | 'getdel' | 'expireat';
type QueryName = 'get' | 'mget' | 'strlen' | 'exists' | 'dbsize' | 'expiry' | 'scan';
/** The model covers the operations of machine versions 1 and 2. */
type StringCommand = Extract<KvPlainCommand, { op: CommandName }>;
export type StringQuery = Extract<KvQuery, { op: QueryName }>;

interface StoredString {
  readonly value: string;
  readonly at: bigint | null;
}

/**
 * A minimal reference model of the string operations. Every number is a bigint, and every lookup scans all
 * keys.
 */
export class KvModel {
  readonly items = new Map<string, StoredString>();
  time = 0;

  apply(command: KvCommand): KvResult {
    this.#removeExpired();
    switch (command.op) {
      case 'set':
        return this.#set(command);
      case 'mset':
        for (const [key, value] of command.items) this.items.set(key, { value, at: null });
        return { kind: 'ok' };
      case 'del':
        return { kind: 'integer', value: command.keys.filter((key) => this.items.delete(key)).length };
      case 'incrby':
        return this.#increment(command.key, BigInt(command.delta));
      case 'append': {
        const before = this.items.get(command.key);
        const value = (before?.value ?? '') + command.value;
        this.items.set(command.key, { value, at: before?.at ?? null });
        return { kind: 'integer', value: value.length };
      }
      case 'expire':
        return this.#expireAt(command.key, BigInt(this.time) + BigInt(command.in), command.when);
      case 'persist': {
        const before = this.items.get(command.key);
        if (before === undefined || before.at === null) return { kind: 'integer', value: 0 };
        this.items.set(command.key, { ...before, at: null });
        return { kind: 'integer', value: 1 };
      }
      case 'flushall':
        this.items.clear();
        return { kind: 'ok' };
      case 'getdel': {
        const before = this.items.get(command.key)?.value ?? null;
        this.items.delete(command.key);
        return { kind: 'value', value: before };
      }
      case 'expireat':
        return this.#expireAt(command.key, BigInt(command.at), command.when);
      case 'transaction':
        return this.#runTransaction(command);
      default:
        throw new Error(`the model has no ${command.op}`);
    }
  }

  query(query: Exclude<StringQuery, { op: 'scan' }>): KvResult {
    if (query.op === 'dbsize') return { kind: 'integer', value: this.items.size };
    if (query.op === 'exists') {
      return { kind: 'integer', value: query.keys.filter((key) => this.items.has(key)).length };
    }
    if (query.op === 'mget') {
      return { kind: 'values', values: query.keys.map((key) => this.items.get(key)?.value ?? null) };
    }
    const found = this.items.get(query.key);
    if (query.op === 'strlen') return { kind: 'integer', value: found?.value.length ?? 0 };
    if (found === undefined) return { kind: 'value', value: null };
    if (query.op === 'get') return { kind: 'value', value: found.value };
    return { kind: 'expiry', at: found.at === null ? null : narrowInteger(found.at), time: this.time };
  }

  sorted(): [string, string][] {
    const all = [...this.items].map(([key, { value }]): [string, string] => [key, value]);
    return all.sort(([a], [b]) => Buffer.compare(Buffer.from(a, 'latin1'), Buffer.from(b, 'latin1')));
  }

  #runTransaction({ conditions, steps }: KvTransaction): KvResult {
    for (const { key, held } of conditions as readonly StringCondition[]) {
      const { value = null, at = null } = this.items.get(key) ?? {};
      const wanted = typeof held === 'string' ? { value: held, at: null } : held;
      const same = wanted === null ? null : wanted.at === null ? null : BigInt(wanted.at);
      if (value !== (wanted?.value ?? null) || at !== same) return { kind: 'value', value: null };
    }
    return { kind: 'results', results: steps.map((step) => this.#runStep(step)) };
  }

  #runStep(step: KvStep): KvResult {
    switch (step.op) {
      case 'get':
      case 'mget':
      case 'strlen':
      case 'exists':
      case 'dbsize':
      case 'expiry':
        return this.query(step);
      default:
        return this.apply(step as StringCommand);
    }
  }

  #removeExpired(): void {
    for (const [key, { at }] of this.items) if (at !== null && at <= this.time) this.items.delete(key);
  }

  #set({ key, value, when, expiry, get }: Extract<KvCommand, { op: 'set' }>): KvResult {
    const before = this.items.get(key);
    let at: bigint | null = null;
    if (expiry === 'keep') at = before?.at ?? null;
    else if (expiry !== 'never') at = BigInt(this.time) + BigInt(expiry);
    if (at !== null && !fitsInt64(at)) return { kind: 'error', message: 'ERR invalid expire time' };
    const done = when === 'always' || (when === 'nx' ? before === undefined : before !== undefined);
    if (done) this.items.set(key, { value, at });
    if (get) return { kind: 'value', value: before?.value ?? null };
    return done ? { kind: 'ok' } : { kind: 'value', value: null };
  }

  #increment(key: string, delta: bigint): KvResult {
    const before = this.items.get(key) ?? { value: '0', at: null };
    const canonical = /^-?\d+$/.test(before.value) && String(BigInt(before.value)) === before.value;
    if (!canonical || !fitsInt64(BigInt(before.value))) {
      return { kind: 'error', message: 'ERR value is not an integer or out of range' };
    }
    const after = BigInt(before.value) + delta;
    if (!fitsInt64(after)) return { kind: 'error', message: 'ERR increment or decrement would overflow' };
    this.items.set(key, { ...before, value: String(after) });
    return { kind: 'integer', value: narrowInteger(after) };
  }

  #expireAt(key: string, at: bigint, when: string): KvResult {
    if (!fitsInt64(at)) return { kind: 'error', message: 'ERR invalid expire time' };
    const before = this.items.get(key);
    const had = before?.at ?? null;
    const wrong =
      before === undefined ||
      (when === 'nx' && had !== null) ||
      (when.includes('xx') && had === null) ||
      (when.includes('gt') && (had === null || at <= had)) ||
      (when.includes('lt') && had !== null && at >= had);
    if (wrong) return { kind: 'integer', value: 0 };
    this.items.set(key, { ...before, at });
    this.#removeExpired();
    return { kind: 'integer', value: 1 };
  }
}

function fitsInt64(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

function narrowInteger(value: bigint): KvInteger {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}
