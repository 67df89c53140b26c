import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { toNatural } from '../arguments/integers.ts';
import { parseMultiKeyPop } from '../arguments/multi-key-pop.ts';
import { parseRange, parseRangeOptions, type RangeCommand, type RangeKind } from '../arguments/ranges.ts';
import { parseScore } from '../arguments/scores.ts';
import { NOT_A_FLOAT, parseZadd } from '../arguments/zadd-options.ts';
import { type Call, type Render, type RespCommand, word, wrongArity } from '../context/command.ts';
import { ask, askBoth, askList } from '../execution/reads.ts';
import { shapeRenderer, submit } from '../execution/writes.ts';
import { array, bulk, double, failure, nullArray } from '../protocol/reply.ts';
import { ARRAY, arrayOf, FLAT_SCORES, PAIRED_SCORES, scoreOrNil } from '../protocol/shapes.ts';

const oneKeySpec = { keys: [1, 1, 1], group: 'sorted-set' } as const;
const SCORES_SHAPE = arrayOf(scoreOrNil);
const NO_CONDITIONS = { nx: false, xx: false, gt: false, lt: false };

/** Commands that read and change sorted sets. */
export const sortedSetCommands: readonly RespCommand[] = [
  {
    ...oneKeySpec,
    name: 'zadd',
    arity: -4,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Sets the scores of members, and returns how many were added.',
    run(call) {
      const command = parseZadd(call.words);
      return typeof command === 'string' ? command : submit(call, command);
    },
  },
  {
    ...oneKeySpec,
    name: 'zincrby',
    arity: 4,
    flags: ['write', 'denyoom', 'fast'],
    summary: 'Increments the score of a member.',
    run(call) {
      const delta = parseScore(word(call, 2));
      if (delta === null) return NOT_A_FLOAT;
      return submit(call, {
        op: 'zincrby',
        key: word(call, 1),
        when: NO_CONDITIONS,
        delta,
        member: word(call, 3),
      });
    },
  },
  {
    ...oneKeySpec,
    name: 'zrem',
    arity: -3,
    flags: ['write', 'fast'],
    summary: 'Removes members, and returns how many existed.',
    run: (call) => submit(call, { op: 'zrem', key: word(call, 1), members: call.words.slice(2) }),
  },
  {
    ...oneKeySpec,
    name: 'zcard',
    arity: 2,
    flags: ['readonly', 'fast'],
    summary: 'Counts the members.',
    run: (call) => ask(call, { op: 'size', key: word(call, 1), type: 'zset' }),
  },
  {
    ...oneKeySpec,
    name: 'zscore',
    arity: 3,
    flags: ['readonly', 'fast'],
    summary: 'Returns the score of a member.',
    run(call) {
      return ask(call, { op: 'zget', key: word(call, 1), members: [word(call, 2)] }, (result, plain) => {
        return result.kind === 'scored'
          ? scoreOrNil(result.members[0] ?? null, call.connection.protocol)
          : plain(result);
      });
    },
  },
  {
    ...oneKeySpec,
    name: 'zmscore',
    arity: -3,
    flags: ['readonly', 'fast'],
    summary: 'Returns the scores of members.',
    run: (call) =>
      askList(call, { op: 'zget', key: word(call, 1), members: call.words.slice(2) }, SCORES_SHAPE),
  },
  {
    ...oneKeySpec,
    name: 'zrank',
    arity: -3,
    flags: ['readonly', 'fast'],
    summary: 'Returns the rank of a member, by ascending score.',
    run: (call) => rank(call, 'up'),
  },
  {
    ...oneKeySpec,
    name: 'zrevrank',
    arity: -3,
    flags: ['readonly', 'fast'],
    summary: 'Returns the rank of a member, by descending score.',
    run: (call) => rank(call, 'down'),
  },
  rangeCommand('zrange', 'Returns a range of members, by rank, score or lexicographical order.', {
    by: null,
    direction: null,
  }),
  rangeCommand('zrevrange', 'Returns a range of members by rank, in descending order.', {
    by: 'rank',
    direction: 'down',
  }),
  rangeCommand('zrangebyscore', 'Returns the members in a score range.', { by: 'score', direction: 'up' }),
  rangeCommand('zrevrangebyscore', 'Returns the members in a score range, in descending order.', {
    by: 'score',
    direction: 'down',
  }),
  rangeCommand('zrangebylex', 'Returns the members in a lexicographical range.', {
    by: 'lex',
    direction: 'up',
  }),
  rangeCommand('zrevrangebylex', 'Returns the members in a lexicographical range, in descending order.', {
    by: 'lex',
    direction: 'down',
  }),
  countCommand('zcount', 'Counts the members in a score range.', 'score'),
  countCommand('zlexcount', 'Counts the members in a lexicographical range.', 'lex'),
  removeCommand('zremrangebyrank', 'Removes the members in a range of ranks.', 'rank'),
  removeCommand('zremrangebyscore', 'Removes the members in a score range.', 'score'),
  removeCommand('zremrangebylex', 'Removes the members in a lexicographical range.', 'lex'),
  {
    ...oneKeySpec,
    name: 'zpopmin',
    arity: -2,
    flags: ['write', 'fast'],
    summary: 'Pops the members with the lowest scores.',
    run: (call) => pop(call, 'min'),
  },
  {
    ...oneKeySpec,
    name: 'zpopmax',
    arity: -2,
    flags: ['write', 'fast'],
    summary: 'Pops the members with the highest scores.',
    run: (call) => pop(call, 'max'),
  },
  {
    name: 'zmpop',
    arity: -4,
    flags: ['write'],
    keys: [0, 0, 0],
    group: 'sorted-set',
    summary: 'Pops members from the first non-empty sorted set.',
    run(call) {
      const asked = parseMultiKeyPop(call.words, 1, ['min', 'max']);
      return typeof asked === 'string'
        ? asked
        : submit(call, { op: 'zpop', ...asked }, keyAndMembersRenderer(call));
    },
  },
];

function rangeCommand(name: string, summary: string, command: RangeCommand): RespCommand {
  return {
    ...oneKeySpec,
    name,
    arity: -4,
    flags: ['readonly'],
    summary,
    run(call) {
      const options = parseRangeOptions(call.words, command);
      if (typeof options === 'string') return options;
      const { range, direction, offset, count, scores } = options;
      const query = { op: 'zrange', key: word(call, 1), range, direction, offset, count } as const;
      return askList(call, query, scores ? PAIRED_SCORES : ARRAY);
    },
  };
}

function countCommand(name: string, summary: string, by: RangeKind): RespCommand {
  return {
    ...oneKeySpec,
    name,
    arity: 4,
    flags: ['readonly', 'fast'],
    summary,
    run(call) {
      const range = parseRange(by, word(call, 2), word(call, 3));
      return typeof range === 'string' ? range : ask(call, { op: 'zcount', key: word(call, 1), range });
    },
  };
}

function removeCommand(name: string, summary: string, by: RangeKind): RespCommand {
  return {
    ...oneKeySpec,
    name,
    arity: 4,
    flags: ['write'],
    summary,
    run(call) {
      const range = parseRange(by, word(call, 2), word(call, 3));
      return typeof range === 'string' ? range : submit(call, { op: 'zremrange', key: word(call, 1), range });
    },
  };
}

function rank(call: Call, direction: 'up' | 'down'): string | null {
  const [name = '', key = '', member = '', option, ...more] = call.words;
  const query = { op: 'zrank', key, member, direction } as const;
  if (option === undefined) return ask(call, query);
  if (more.length > 0) return failure(wrongArity(name.toLowerCase()));
  if (option.toLowerCase() !== 'withscore') return SYNTAX_ERROR;
  return askBoth(call, query, { op: 'zget', key, members: [member] }, (ranked, scored, plain) => {
    if (scored.kind !== 'scored') return plain(scored);
    const [found] = scored.members;
    const { protocol } = call.connection;
    return found ? array([plain(ranked), double(found.score, protocol)]) : nullArray(protocol);
  });
}

function pop(call: Call, side: 'min' | 'max'): string | null {
  const [, key = '', number, ...more] = call.words;
  if (more.length > 0) return SYNTAX_ERROR;
  const count = number === undefined ? 1 : toNatural(number);
  if (typeof count === 'string') return count;
  const shape = number === undefined ? FLAT_SCORES : PAIRED_SCORES;
  return submit(call, { op: 'zpop', keys: [key], side, count }, shapeRenderer(call, shape));
}

/** Renders the key and an array of the popped members with their scores. */
export function keyAndMembersRenderer({ connection }: Call): Render {
  return (result, plain) => {
    if (result.kind !== 'scored') return plain(result);
    if (result.key === null) return nullArray(connection.protocol);
    const pairs = result.members.flatMap((each) => {
      return each === null ? [] : [array([bulk(each.member), double(each.score, connection.protocol)])];
    });
    return array([bulk(result.key), array(pairs)]);
  };
}
