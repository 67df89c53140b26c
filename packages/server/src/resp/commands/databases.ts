import { isDatabase, parseInteger } from '@smalti/keyspace/internal';
import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { NOT_AN_INTEGER } from '../arguments/integers.ts';
import { type Call, type RespCommand, word } from '../context/command.ts';
import { submit } from '../execution/writes.ts';
import { failure, OK } from '../protocol/reply.ts';

export const SAME_KEY_ERROR = failure('ERR source and destination objects are the same');
const NO_SUCH_DATABASE = failure('ERR DB index is out of range');
const NOT_AN_INT32 = failure('ERR value is out of range, value must between -2147483648 and 2147483647');

const flushSpec = { arity: -1, flags: ['write'], keys: [0, 0, 0], group: 'server' } as const;

/** The commands that select, empty and exchange databases. */
export const databaseCommands: readonly RespCommand[] = [
  {
    name: 'select',
    arity: 2,
    flags: ['loading', 'stale', 'fast'],
    keys: [0, 0, 0],
    group: 'connection',
    summary: 'Selects a database, from 0 to 15.',
    differs:
      'If `SELECT` is refused, the connection is closed, so that later commands do not reach the wrong database.',
    inTransaction: 'twice',
    run: select,
  },
  {
    name: 'move',
    arity: 3,
    flags: ['write', 'fast'],
    keys: [1, 1, 1],
    group: 'generic',
    summary: 'Moves a key to another database.',
    run(call) {
      const target = parseDatabase(word(call, 2));
      if (typeof target === 'string') return target;
      return target === call.connection.db
        ? SAME_KEY_ERROR
        : submit(call, { op: 'move', key: word(call, 1), target });
    },
  },
  {
    name: 'swapdb',
    arity: 3,
    flags: ['write', 'fast'],
    keys: [0, 0, 0],
    group: 'server',
    summary: 'Exchanges the keys of two databases.',
    run(call) {
      const [first, second] = [parseDatabase(word(call, 1)), parseDatabase(word(call, 2))];
      if (typeof first === 'string' && first !== NO_SUCH_DATABASE)
        return failure('ERR invalid first DB index');
      if (typeof second === 'string' && second !== NO_SUCH_DATABASE)
        return failure('ERR invalid second DB index');
      if (typeof first === 'string' || typeof second === 'string') return NO_SUCH_DATABASE;
      return submit(call, { op: 'swapdb', first, second });
    },
  },
  {
    ...flushSpec,
    name: 'flushall',
    summary: 'Deletes all keys of all databases.',
    run: (call) => (hasValidFlushMode(call) ? submit(call, { op: 'flushdbs' }) : SYNTAX_ERROR),
  },
  {
    ...flushSpec,
    name: 'flushdb',
    summary: 'Deletes all keys of the selected database.',
    run: (call) => (hasValidFlushMode(call) ? submit(call, { op: 'flushall' }) : SYNTAX_ERROR),
  },
];

/** Parses the number of a database, or returns an error reply. */
export function parseDatabase(text: string): number | string {
  const number = parseInteger(text);
  if (number === null) return NOT_AN_INTEGER;
  if (number < -(2 ** 31) || number >= 2 ** 31) return NOT_AN_INT32;
  return isDatabase(Number(number)) ? Number(number) : NO_SUCH_DATABASE;
}

function select(call: Call): string | null {
  const { connection } = call;
  const db = parseDatabase(word(call, 1));
  if (typeof db === 'string') return db;
  // Between MULTI and EXEC, the command is only checked.
  if (!connection.transaction.open) connection.db = db;
  return OK;
}

function hasValidFlushMode({ words: [, mode = 'sync', ...more] }: Call): boolean {
  return more.length === 0 && /^a?sync$/i.test(mode);
}
