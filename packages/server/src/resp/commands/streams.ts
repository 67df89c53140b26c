import { MAX_TRIMMED_BY_ADD, type StreamTrim } from '@smalti/keyspace/internal';
import { type Arguments, clampCount, reject, withArgs } from '../arguments/arguments.ts';
import { toEnd, toId, toStart } from '../arguments/stream-ids.ts';
import { type Call, type RespCommand, word, wrongArity } from '../context/command.ts';
import { ask, askList } from '../execution/reads.ts';
import { submit } from '../execution/writes.ts';
import { NESTED } from '../protocol/shapes.ts';

/** Trimming with `~` removes a multiple of this many entries, as Redis does with its default node size. */
const TRIM_STEP_ENTRIES = 100;

export const streamSpec = { group: 'stream', keys: [1, 1, 1] } as const;

/** The commands that add, remove and return the entries of a stream. */
export const streamCommands: readonly RespCommand[] = [
  {
    ...streamSpec,
    name: 'xadd',
    arity: -5,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Appends an entry to a stream, and returns its ID.',
    differs: 'Generated IDs come from [calendar time](words.md#calendar-time).',
    run: withArgs(addEntry),
  },
  {
    ...streamSpec,
    name: 'xtrim',
    arity: -4,
    flags: ['write'],
    summary: 'Removes the oldest entries.',
    differs:
      'With `~`, the number of removed entries is a multiple of 100, unless the whole stream is emptied.',
    run: withArgs((call, args) => {
      const key = args.next();
      const { trim } = parseTrim(args, false);
      if (trim === null) reject('ERR syntax error, XTRIM must be called with a trimming strategy');
      return submit(call, { op: 'xtrim', key, trim });
    }),
  },
  {
    ...streamSpec,
    name: 'xdel',
    arity: -3,
    flags: ['write', 'fast'],
    summary: 'Deletes entries, and counts those that existed.',
    run: withArgs((call, args) =>
      submit(call, { op: 'xdel', key: args.next(), ids: args.rest().map((id) => toId(id)) }),
    ),
  },
  {
    ...streamSpec,
    name: 'xsetid',
    arity: -3,
    flags: ['write', 'fast'],
    summary: 'Sets the last ID of a stream.',
    run: withArgs(setId),
  },
  {
    ...streamSpec,
    name: 'xlen',
    arity: 2,
    flags: ['readonly', 'fast'],
    summary: 'Counts the entries.',
    run: (call) => ask(call, { op: 'xlen', key: word(call, 1) }),
  },
  {
    ...streamSpec,
    name: 'xrange',
    arity: -4,
    flags: ['readonly'],
    summary: 'Returns the entries in a range of IDs.',
    run: withArgs((call, args) => readRange(call, args, false)),
  },
  {
    ...streamSpec,
    name: 'xrevrange',
    arity: -4,
    flags: ['readonly'],
    summary: 'Returns the entries in a range of IDs, newest first.',
    run: withArgs((call, args) => readRange(call, args, true)),
  },
];

/** `XADD key [NOMKSTREAM] [MAXLEN | MINID [= | ~] threshold [LIMIT count]] id field value …` */
function addEntry(call: Call, args: Arguments): string | null {
  const key = args.next();
  const { trim, create } = parseTrim(args, true);
  const given = args.left > 0 ? args.next() : '*';
  const generate = given === '*' ? 'auto' : given.endsWith('-*') ? 'sequence' : 'no';
  const id = generate === 'auto' ? 0n : toId(generate === 'sequence' ? `${given.slice(0, -1)}0` : given);
  const fields = args.rest();
  if (fields.length === 0 || fields.length % 2 === 1) reject(wrongArity('xadd'));
  if (generate === 'no' && id === 0n) reject('ERR The ID specified in XADD must be greater than 0-0');
  const isBounded = trim === null || (trim[3] > 0 && trim[3] <= MAX_TRIMMED_BY_ADD);
  return submit(call, { op: isBounded ? 'xadd' : 'xaddtrim', key, generate, id, create, trim, fields });
}

/** Reads the options of `XTRIM`, or those of `XADD` up to the ID. */
function parseTrim(
  args: Arguments,
  isAdd: boolean,
): { readonly trim: StreamTrim | null; readonly create: boolean } {
  let by: StreamTrim[0] | null = null;
  let limit: number | null = null;
  let [threshold, isApproximate, create] = [0n, false, true];
  while (args.left > 0) {
    const strategy = args.option('maxlen', 1) ? 'maxlen' : args.option('minid', 1) ? 'minid' : null;
    if (strategy !== null) {
      if (by !== null)
        reject('ERR syntax error, MAXLEN and MINID options at the same time are not compatible');
      by = strategy;
      isApproximate = !args.option('=', 1) && args.option('~', 1);
      threshold = by === 'minid' ? toId(args.next()) : BigInt(parseNonNegative(args, 'MAXLEN'));
    } else if (args.option('limit', 1)) limit = clampCount(parseNonNegative(args, 'LIMIT'));
    else if (!isAdd) reject();
    else if (args.option('nomkstream')) create = false;
    else break;
  }
  if (limit && by === null)
    reject('ERR syntax error, LIMIT cannot be used without specifying a trimming strategy');
  if (limit !== null && !isApproximate && (isAdd || by !== null))
    reject('ERR syntax error, LIMIT cannot be used without the special ~ option');
  if (by === null) return { trim: null, create };
  return {
    trim: isApproximate
      ? [by, threshold, TRIM_STEP_ENTRIES, limit ?? MAX_TRIMMED_BY_ADD]
      : [by, threshold, 1, 0],
    create,
  };
}

function parseNonNegative(args: Arguments, option: string): number | bigint {
  const value = args.integer();
  return value < 0 ? reject(`ERR The ${option} argument must be >= 0.`) : value;
}

/** `XSETID key id [ENTRIESADDED count] [MAXDELETEDID id]` */
function setId(call: Call, args: Arguments): string | null {
  const [key, id] = [args.next(), toId(args.next())];
  let added: number | bigint | null = null;
  let maxDeletedId = 0n;
  while (args.left > 0) {
    if (args.option('entriesadded', 1)) added = args.integer();
    else if (args.option('maxdeletedid', 1)) maxDeletedId = toId(args.next());
    else reject();
    if (added !== null && added < 0) reject('ERR entries_added must be positive');
    if (id < maxDeletedId)
      reject('ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id');
  }
  return submit(call, { op: 'xsetid', key, id, added, maxDeletedId });
}

function readRange(call: Call, args: Arguments, backwards: boolean): string | null {
  const [key, first, second] = [args.next(), args.next(), args.next()];
  const [from, to] = [toStart(backwards ? second : first), toEnd(backwards ? first : second)];
  let count: number | null = null;
  while (args.left > 0) count = args.option('count', 1) ? clampCount(args.integer()) : reject();
  return askList(call, { op: 'xrange', key, from, to, backwards, count }, NESTED);
}
