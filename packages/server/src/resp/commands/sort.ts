import { type Arguments, clampCount, reject, withArgs } from '../arguments/arguments.ts';
import type { Call, RespCommand } from '../context/command.ts';
import { askList } from '../execution/reads.ts';
import { submit } from '../execution/writes.ts';
import { NESTED } from '../protocol/shapes.ts';

const sortSpec = { group: 'generic', arity: -2, keys: [1, 1, 1] } as const;

export const sortCommands: readonly RespCommand[] = [
  {
    ...sortSpec,
    name: 'sort',
    flags: ['write', 'denyoom', 'movablekeys'],
    summary: 'Sorts the elements of a list, a set or a sorted set, and returns or stores them.',
    differs: '`ALPHA` compares bytes, whatever the locale.',
    run: withArgs((call, args) => sort(call, args, true)),
  },
  {
    ...sortSpec,
    name: 'sort_ro',
    flags: ['readonly', 'movablekeys'],
    summary: 'Sorts as SORT does, without STORE.',
    run: withArgs((call, args) => sort(call, args, false)),
  },
];

/** `SORT key [BY pattern] [LIMIT offset count] [GET pattern …] [ASC | DESC] [ALPHA] [STORE destination]` */
function sort(call: Call, args: Arguments, mayStore: boolean): string | null {
  const key = args.next();
  const get: string[] = [];
  let by: string | null = null;
  let to: string | null = null;
  let [offset, limit, descending, alpha] = [0, -1, false, false];
  while (args.left > 0) {
    if (args.option('asc')) descending = false;
    else if (args.option('desc')) descending = true;
    else if (args.option('alpha')) alpha = true;
    else if (args.option('limit', 2)) [offset, limit] = [clampCount(args.integer()), Number(args.integer())];
    else if (mayStore && args.option('store', 1)) to = args.next();
    else if (args.option('by', 1)) by = args.next();
    else if (args.option('get', 1)) get.push(args.next());
    else reject();
  }
  const options = { key, by, get, offset, count: limit < 0 ? null : clampCount(limit), descending, alpha };
  if (to !== null) return submit(call, { op: 'sortstore', ...options, to });
  if (call.number !== undefined) reject('ERR SORT without STORE does not write, so it cannot have a number');
  return askList(call, { op: 'sort', ...options }, NESTED);
}
