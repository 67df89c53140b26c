import { type BitAction, type BitField, parseInteger } from '@smalti/keyspace/internal';
import { type Arguments, reject, withArgs } from '../arguments/arguments.ts';
import type { Call, RespCommand } from '../context/command.ts';
import { askList } from '../execution/reads.ts';
import { shapeRenderer, submit } from '../execution/writes.ts';
import { NESTED, ONLY_ELEMENT } from '../protocol/shapes.ts';

const bitmapSpec = { group: 'bitmap', keys: [1, 1, 1] } as const;
const WRITE_COPIES_NOTE = 'The value is limited to 64 MiB, and each write copies the whole value.';

/** The commands that treat a string as an array of bits. */
export const bitCommands: readonly RespCommand[] = [
  {
    ...bitmapSpec,
    name: 'setbit',
    arity: 4,
    flags: ['write', 'denyoom'],
    summary: 'Sets a bit, and returns its old value.',
    differs: WRITE_COPIES_NOTE,
    run: withArgs((call, args) => {
      const [key, offset, bit] = [args.next(), toOffset(args.next()), args.next()];
      if (bit !== '0' && bit !== '1') reject('ERR bit is not an integer or out of range');
      const actions: BitAction[] = [['set', [false, 1, offset], Number(bit), 'wrap']];
      return submit(call, { op: 'bitfield', key, actions }, shapeRenderer(call, ONLY_ELEMENT));
    }),
  },
  {
    ...bitmapSpec,
    name: 'getbit',
    arity: 3,
    flags: ['readonly', 'fast'],
    summary: 'Returns a bit.',
    run: withArgs((call, args) =>
      askList(
        call,
        { op: 'bitget', key: args.next(), bitFields: [[false, 1, toOffset(args.next())]] },
        ONLY_ELEMENT,
      ),
    ),
  },
  {
    ...bitmapSpec,
    name: 'bitcount',
    arity: -2,
    flags: ['readonly'],
    summary: 'Counts the bits that are set.',
    run: withArgs((call, args) => {
      const key = args.next();
      if (args.left === 1) reject();
      return askList(call, { op: 'bitcount', key, ...parseRange(args) }, NESTED);
    }),
  },
  {
    ...bitmapSpec,
    name: 'bitpos',
    arity: -3,
    flags: ['readonly'],
    summary: 'Finds the first bit that is set, or that is clear.',
    run: withArgs((call, args) => {
      const [key, bit] = [args.next(), args.integer()];
      if (bit !== 0 && bit !== 1) reject('ERR The bit argument must be 1 or 0.');
      return askList(call, { op: 'bitpos', key, bit: bit === 1, ...parseRange(args) }, NESTED);
    }),
  },
  {
    ...bitmapSpec,
    name: 'bitop',
    arity: -4,
    flags: ['write', 'denyoom'],
    keys: [2, -1, 1],
    summary: 'Combines strings bit by bit, and stores the result.',
    run: withArgs((call, args) => {
      const how = args.oneOf(['and', 'or', 'xor', 'not']) ?? reject();
      const [to, keys] = [args.next(), args.rest()];
      if (how === 'not' && keys.length > 1) reject('ERR BITOP NOT must be called with a single source key.');
      return submit(call, { op: 'bitop', how, to, keys });
    }),
  },
  {
    ...bitmapSpec,
    name: 'bitfield',
    arity: -2,
    flags: ['write', 'denyoom'],
    summary: 'Reads, sets and increments integers of any width within a string.',
    differs: WRITE_COPIES_NOTE,
    run: withArgs((call, args) => bitfield(call, args, true)),
  },
  {
    ...bitmapSpec,
    name: 'bitfield_ro',
    arity: -2,
    flags: ['readonly', 'fast'],
    summary: 'Reads integers of any width within a string.',
    run: withArgs((call, args) => bitfield(call, args, false)),
  },
];

/** @param width the width of a bit field. Pass it where `#n` may stand for the offset of the nth field. */
function toOffset(text: string, width = 0): number {
  const isIndex = width > 0 && text.startsWith('#');
  const offset = Number(parseInteger(isIndex ? text.slice(1) : text) ?? -1) * (isIndex ? width : 1);
  return offset >= 0 && offset < 2 ** 32
    ? offset
    : reject('ERR bit offset is not an integer or out of range');
}

/** `[start [end [BYTE | BIT]]]` */
function parseRange(args: Arguments) {
  if (args.left > 3) reject();
  const from = args.left > 0 ? args.integer() : 0;
  const to = args.left > 0 ? args.integer() : null;
  const unit = args.left > 0 ? (args.oneOf(['byte', 'bit']) ?? reject()) : 'byte';
  return { from, to, unit };
}

function parseField(args: Arguments): BitField {
  const [, sign, digits] = /^([iu])([1-9]\d?)$/.exec(args.next()) ?? [];
  const width = Number(digits);
  if (!(width <= (sign === 'i' ? 64 : 63)))
    reject(
      'ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.',
    );
  return [sign === 'i', width, toOffset(args.next(), width)];
}

function bitfield(call: Call, args: Arguments, mayWrite: boolean): string | null {
  const key = args.next();
  const actions: BitAction[] = [];
  let overflow: BitAction[3] = 'wrap';
  while (args.left > 0) {
    if (args.option('overflow', 1)) {
      overflow = args.oneOf(['wrap', 'sat', 'fail']) ?? reject('ERR Invalid OVERFLOW type specified');
    } else {
      const how = args.oneOf(['get'], 2) ?? args.oneOf(['set', 'incrby'], 3) ?? reject();
      actions.push([how, parseField(args), how === 'get' ? 0 : args.integer(), overflow]);
    }
  }
  const writes = actions.some(([how]) => how !== 'get');
  if (writes && !mayWrite) reject('ERR BITFIELD_RO only supports the GET subcommand');
  // A call with a sequence number goes through the log even if it only reads, because only a log entry uses
  // up a session's sequence number.
  if (writes || call.number !== undefined)
    return submit(call, { op: 'bitfield', key, actions }, shapeRenderer(call, NESTED));
  return askList(call, { op: 'bitget', key, bitFields: actions.map(([, field]) => field) }, NESTED);
}
