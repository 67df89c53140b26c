import { type KvMachine, type KvQuery, type KvResult, type MemberScan, MemberScans } from '@smalti/keyspace';
import { array, bulk, double, failure } from '../reply.ts';
import { ask } from './calls.ts';
import type { Call, RespCommand } from './command.ts';
import { isEveryKey, matchesKey } from './glob.ts';
import { inSlices } from './in-slices.ts';
import { cursorOf, parseScanOptions, type ScanOptions } from './scan-options.ts';
import { SYNTAX } from './set-options.ts';

type Type = 'hash' | 'set' | 'zset';

/** A collection with so few members is given whole, as by Redis. */
const SMALL = 128;
/** What a page of members takes at most, about, and each of them as far as that is not known. */
const PAGE_BYTES = 1024 * 1024;
const MEMBER_BYTES = 1024;
/** Members between two looks at the clock. */
const MEMBERS_A_LOOK = 256;

const one = { arity: -3, flags: ['readonly'], keys: [1, 1, 1], since: 3, inTransaction: 'never' } as const;

/** Commands that give the members of a collection little by little. */
export const scanCommands: readonly RespCommand[] = [
  {
    ...one,
    name: 'hscan',
    group: 'hash',
    summary: 'Returns some fields with their values, and a cursor to go on with.',
    differs: 'A hash of 128 fields or fewer comes whole.',
    run: (call) => scan(call, 'hash'),
  },
  {
    ...one,
    name: 'sscan',
    group: 'set',
    summary: 'Returns some members, and a cursor to go on with.',
    differs: 'A set of 128 members or fewer comes whole.',
    run: (call) => scan(call, 'set'),
  },
  {
    ...one,
    name: 'zscan',
    group: 'sorted-set',
    summary: 'Returns some members with their scores, and a cursor to go on with.',
    differs: 'A sorted set of 128 members or fewer comes whole.',
    run: (call) => scan(call, 'zset'),
  },
];

/** Scans that are under way, of each machine. */
const scansOf = new WeakMap<KvMachine, MemberScans>();

function scan(call: Call, type: Type): string | null {
  const [, key = '', cursor = ''] = call.words;
  const options = parseScanOptions(call.words.slice(1));
  if (typeof options === 'string') return options;
  if (options.type !== null) return SYNTAX;
  call.weigh(Math.min(options.count * MEMBER_BYTES, PAGE_BYTES));
  return ask(call, { op: 'size', key, type }, (result, plain) => {
    if (result.kind !== 'integer') return plain(result);
    const { machine } = call.connection.service;
    if (result.value <= SMALL) {
      const members = machine.query({ op: 'members', key, type, after: null, count: SMALL });
      const found = members.kind === 'values' ? members.values.filter((each) => each !== null) : [];
      const whole = itemsOf(machine, key, type, found, options);
      if (typeof whole !== 'string') return page(null, whole);
    }
    const scans = scansOf.get(machine) ?? new MemberScans(machine);
    scansOf.set(machine, scans);
    const order = scans.open(key, type, cursor === '0');
    const answer = (): string => {
      const { reply, over } = nextPage(machine, key, type, order, options);
      if (over) scans.close(key);
      return reply;
    };
    if (order.grow(MEMBERS_A_LOOK)) return answer();
    void inSlices(() => order.grow(MEMBERS_A_LOOK)).then(() => call.reply(answer()));
    return null;
  });
}

/** A page that is too long is tried again with fewer members. */
function nextPage(
  machine: KvMachine,
  key: string,
  type: Type,
  order: MemberScan,
  options: ScanOptions,
): { readonly reply: string; readonly over: boolean } {
  for (let { count } = options; ; count = Math.ceil(count / 2)) {
    const { keys, next } = order.page(options.from, count, PAGE_BYTES);
    const items = itemsOf(machine, key, type, keys, options);
    if (typeof items !== 'string') return { reply: page(next, items), over: next === null };
    if (count === 1) return { reply: items, over: false };
  }
}

function page(next: number | null, items: readonly string[]): string {
  return array([bulk(cursorOf(next)), array(items)]);
}

/** Those of the members that are there and match, with what belongs to them; or the reply that says why not. */
function itemsOf(
  machine: KvMachine,
  key: string,
  type: Type,
  members: readonly string[],
  { pattern }: ScanOptions,
): readonly string[] | string {
  const every = isEveryKey(pattern);
  const asked = every ? members : members.filter((member) => matchesKey(pattern, member));
  const found = machine.query(lookAt(key, type, asked));
  return found.kind === 'error' ? failure(found.message) : itemsIn(found, type, asked);
}

function lookAt(key: string, type: Type, members: readonly string[]): KvQuery {
  if (type === 'hash') return { op: 'hget', key, fields: members };
  return { op: type === 'set' ? 'shas' : 'zget', key, members };
}

function itemsIn(found: KvResult, type: Type, members: readonly string[]): readonly string[] {
  if (found.kind === 'scored') {
    return found.members.flatMap((each) => (each === null ? [] : [bulk(each.member), double(each.score, 2)]));
  }
  if (found.kind !== 'values') return [];
  return found.values.flatMap((value, at) => {
    if (value === null) return [];
    return type === 'set' ? [bulk(value)] : [bulk(members[at] ?? ''), bulk(value)];
  });
}
