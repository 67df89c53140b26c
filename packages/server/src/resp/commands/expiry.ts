import type { KvInteger, KvPlainCommand } from '@smalti/keyspace';
import { type KvExpireIf, parseInteger } from '@smalti/keyspace/internal';
import { timeOf } from '@smalti/node/internal';
import {
  expiryRenderer,
  invalidExpiry,
  NOT_AN_INTEGER,
  toMilliseconds,
  type Unit,
} from '../arguments/integers.ts';
import { type Call, type RespCommand, word } from '../context/command.ts';
import { ask } from '../execution/reads.ts';
import { submit } from '../execution/writes.ts';
import { failure, integer } from '../protocol/reply.ts';

const oneKeySpec = { keys: [1, 1, 1], group: 'generic' } as const;
const writeFlags = ['write', 'fast'];
const readFlags = ['readonly', 'fast'];

const NO_KEY_REPLY = integer(-2);
const NO_EXPIRY_REPLY = integer(-1);
const NX_CONFLICT = failure('ERR NX and XX, GT or LT options at the same time are not compatible');
const GT_AND_LT_ERROR = failure('ERR GT and LT options at the same time are not compatible');

/** Commands for key expiry. */
export const expiryCommands: readonly RespCommand[] = [
  {
    ...oneKeySpec,
    name: 'expire',
    arity: -3,
    flags: writeFlags,
    summary: "Sets a key's time to live in seconds.",
    run: (call) => expire(call, 'seconds'),
  },
  {
    ...oneKeySpec,
    name: 'pexpire',
    arity: -3,
    flags: writeFlags,
    summary: "Sets a key's time to live in milliseconds.",
    run: (call) => expire(call, 'milliseconds'),
  },
  {
    ...oneKeySpec,
    name: 'expireat',
    arity: -3,
    flags: writeFlags,
    summary: "Sets a key's expiry as a Unix time in seconds.",
    run: (call) => expire(call, 'seconds', 'at'),
  },
  {
    ...oneKeySpec,
    name: 'pexpireat',
    arity: -3,
    flags: writeFlags,
    summary: "Sets a key's expiry as a Unix time in milliseconds.",
    run: (call) => expire(call, 'milliseconds', 'at'),
  },
  {
    ...oneKeySpec,
    name: 'persist',
    arity: 2,
    flags: writeFlags,
    summary: "Removes a key's expiry.",
    run: (call) => submit(call, { op: 'persist', key: word(call, 1) }),
  },
  {
    ...oneKeySpec,
    name: 'ttl',
    arity: 2,
    flags: readFlags,
    summary: "Returns a key's time to live in seconds.",
    differs:
      'Counts down by [group time](words.md#group-time), as the node that serves the command estimates it.',
    run: (call) => timeToLive(call, 'seconds'),
  },
  {
    ...oneKeySpec,
    name: 'pttl',
    arity: 2,
    flags: readFlags,
    summary: "Returns a key's time to live in milliseconds.",
    differs: 'As with `TTL`.',
    run: (call) => timeToLive(call, 'milliseconds'),
  },
  {
    ...oneKeySpec,
    name: 'expiretime',
    arity: 2,
    flags: readFlags,
    summary: "Returns a key's expiry as a Unix time in seconds.",
    run: (call) => expireTime(call, 'seconds'),
  },
  {
    ...oneKeySpec,
    name: 'pexpiretime',
    arity: 2,
    flags: readFlags,
    summary: "Returns a key's expiry as a Unix time in milliseconds.",
    run: (call) => expireTime(call, 'milliseconds'),
  },
];

function expire(call: Call, unit: Unit, from: 'in' | 'at' = 'in'): string | null {
  const name = word(call, 0).toLowerCase();
  const conditions = parseConditions(call.words.slice(3));
  if ('problem' in conditions) return conditions.problem;
  const amount = parseInteger(word(call, 2));
  if (amount === null) return NOT_AN_INTEGER;
  const time = toMilliseconds(amount, unit);
  if (time === null) return invalidExpiry(name);
  const [key, { when }] = [word(call, 1), conditions];
  const command: KvPlainCommand =
    from === 'in' ? { op: 'expire', key, in: time, when } : { op: 'expireat', key, at: time, when };
  return submit(call, command, expiryRenderer(name));
}

/** Combines the options into one condition, or returns an error reply. */
function parseConditions(
  words: readonly string[],
): { readonly when: KvExpireIf } | { readonly problem: string } {
  const given = new Set<string>();
  for (const each of words) {
    const option = each.toLowerCase();
    if (!['nx', 'xx', 'gt', 'lt'].includes(option)) {
      return { problem: failure(`ERR Unsupported option ${each.slice(0, 128)}`) };
    }
    given.add(option);
  }
  if (given.has('nx') && given.size > 1) return { problem: NX_CONFLICT };
  if (given.has('gt') && given.has('lt')) return { problem: GT_AND_LT_ERROR };
  if (given.has('nx')) return { when: 'nx' };
  if (given.has('gt')) return { when: given.has('xx') ? 'xx-gt' : 'gt' };
  if (given.has('lt')) return { when: given.has('xx') ? 'xx-lt' : 'lt' };
  return { when: given.has('xx') ? 'xx' : 'always' };
}

/**
 * The result carries the group time of the newest log entry, which may be old. So the time elapsed since that
 * entry is also subtracted from the TTL.
 */
function timeToLive(call: Call, unit: Unit): string | null {
  return queryExpiry(call, (at, time) => {
    const now = Math.max(time, timeOf(call.connection.service));
    const rest = typeof at === 'number' ? Math.max(0, at - now) : at - BigInt(Math.floor(now));
    return inUnits(rest, unit);
  });
}

function expireTime(call: Call, unit: Unit): string | null {
  return queryExpiry(call, (at) => {
    const { leadMs } = call.connection.service.machine;
    return inUnits(typeof at === 'number' ? at - leadMs : at - BigInt(leadMs), unit);
  });
}

/** @param count computes the reply from the key's expiry time and the group time of the result. */
function queryExpiry(call: Call, count: (at: KvInteger, time: number) => KvInteger): string | null {
  return ask(call, { op: 'expiry', key: word(call, 1) }, (result, plain) => {
    if (result.kind === 'value') return NO_KEY_REPLY;
    if (result.kind !== 'expiry') return plain(result);
    return result.at === null ? NO_EXPIRY_REPLY : integer(count(result.at, result.time));
  });
}

function inUnits(milliseconds: KvInteger, unit: Unit): KvInteger {
  if (unit === 'milliseconds') return milliseconds;
  // Round to the nearest second, as Redis does.
  return typeof milliseconds === 'number'
    ? Math.floor((milliseconds + 500) / 1_000)
    : (milliseconds + 500n) / 1_000n;
}
