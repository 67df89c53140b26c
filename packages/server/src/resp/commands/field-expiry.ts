import { timeOf } from '@smalti/node/internal';
import { type Arguments, reject, withArgs } from '../arguments/arguments.ts';
import { expiryRenderer, type Unit } from '../arguments/integers.ts';
import { type Call, type Render, type RespCommand, word } from '../context/command.ts';
import { ask } from '../execution/reads.ts';
import { submit } from '../execution/writes.ts';
import { array, integer } from '../protocol/reply.ts';

const oneKeySpec = { keys: [1, 1, 1], group: 'hash' } as const;
const UNITS = [
  { unit: 'seconds', prefix: 'h' },
  { unit: 'milliseconds', prefix: 'hp' },
] as const;
const MS_PER_UNIT: Readonly<Record<Unit, number>> = { seconds: 1_000, milliseconds: 1 };

/** Commands for the expiry of hash fields, as in Redis 7.4. */
export const fieldExpiryCommands: readonly RespCommand[] = [
  ...UNITS.flatMap(({ unit, prefix }): RespCommand[] => [
    {
      ...oneKeySpec,
      name: `${prefix}expire`,
      arity: -6,
      flags: ['write', 'fast'],
      summary: `Sets the time to live of fields in ${unit}.`,
      differs:
        'As in Redis 7.4, except that invalid arguments are reported before a wrong type, and that no `hexpired` event is published when a field expires.',
      run: withArgs((call, args) => expire(call, args, unit, 'in')),
    },
    {
      ...oneKeySpec,
      name: `${prefix}expireat`,
      arity: -6,
      flags: ['write', 'fast'],
      summary: `Sets the expiry of fields as a Unix time in ${unit}.`,
      run: withArgs((call, args) => expire(call, args, unit, 'at')),
    },
    {
      ...oneKeySpec,
      name: `${prefix}ttl`,
      arity: -5,
      flags: ['readonly', 'fast'],
      summary: `Returns the time to live of fields in ${unit}.`,
      run: withArgs((call, args) => queryExpiries(call, args, unit, 'in')),
    },
    {
      ...oneKeySpec,
      name: `${prefix}expiretime`,
      arity: -5,
      flags: ['readonly', 'fast'],
      summary: `Returns the expiry of fields as a Unix time in ${unit}.`,
      run: withArgs((call, args) => queryExpiries(call, args, unit, 'at')),
    },
  ]),
  {
    ...oneKeySpec,
    name: 'hpersist',
    arity: -5,
    flags: ['write', 'fast'],
    summary: 'Removes the expiry of fields.',
    run: withArgs((call, args) => {
      const [key, fields] = [args.next(), parseFields(args)];
      return submit(
        call,
        { op: 'hexpirefields', key, when: 'always', from: 'in', time: null, fields },
        codesRenderer(call),
      );
    }),
  },
];

function expire(call: Call, args: Arguments, unit: Unit, from: 'in' | 'at'): string | null {
  const [key, amount] = [args.next(), args.integer()];
  if (amount < 0) reject('ERR invalid expire time, must be >= 0');
  // The state machine refuses a time that is too late.
  const time = Math.min(Number(amount) * MS_PER_UNIT[unit], Number.MAX_SAFE_INTEGER);
  const when = args.oneOf(['nx', 'xx', 'gt', 'lt']) ?? 'always';
  const fields = parseFields(args, 'ERR Parameter `numFields` should be greater than 0');
  return submit(call, { op: 'hexpirefields', key, when, from, time, fields }, codesRenderer(call));
}

/** Reads `FIELDS`, a count, and that many fields. */
function parseFields(args: Arguments, invalid = 'ERR Number of fields must be a positive integer'): string[] {
  if (!args.option('fields')) reject('ERR Mandatory argument FIELDS is missing or not at the right position');
  const count = args.integer(invalid);
  if (count < 1) reject(invalid);
  if (count !== args.left) reject('ERR The `numfields` parameter must match the number of arguments');
  return args.rest();
}

function codesRenderer(call: Call): Render {
  const otherwise = expiryRenderer(word(call, 0).toLowerCase());
  return (result, plain) =>
    result.kind === 'values'
      ? array(result.values.map((code) => integer(Number(code))))
      : otherwise(result, plain);
}

/**
 * Counts from the same times as `TTL` and `EXPIRETIME`. Unlike those, Redis rounds the seconds of fields up.
 */
function queryExpiries(call: Call, args: Arguments, unit: Unit, from: 'in' | 'at'): string | null {
  const { service } = call.connection;
  return ask(call, { op: 'hexpiry', key: args.next(), fields: parseFields(args) }, (result, plain) => {
    if (result.kind !== 'values') return plain(result);
    const [time, ...expiries] = result.values;
    const start = from === 'in' ? Math.max(Number(time), timeOf(service)) : service.machine.leadMs;
    const count = (at: string): number => Math.ceil(Math.max(0, Number(at) - start) / MS_PER_UNIT[unit]);
    return array(expiries.map((at) => integer(at === null ? -2 : at === '' ? -1 : count(at))));
  });
}
