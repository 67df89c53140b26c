import type { KvResult } from '@smalti/keyspace';
import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { parseMultiKeyPop } from '../arguments/multi-key-pop.ts';
import { parseScore } from '../arguments/scores.ts';
import { type Call, type Render, type RespCommand, word } from '../context/command.ts';
import { type BlockingPop, popOrBlock } from '../execution/blocking-pop.ts';
import type { Refill } from '../execution/undo-pop.ts';
import { array, bulk, double, failure, nil, nullArray } from '../protocol/reply.ts';
import { keyAndElementsRenderer, parseSide, type Side } from './lists.ts';
import { keyAndMembersRenderer } from './sorted-sets.ts';

const listSpec = { group: 'list' } as const;
const sortedSetSpec = { group: 'sorted-set' } as const;
const blockingFlags = ['write', 'blocking'];
/** Timeouts in milliseconds are signed 64-bit integers. */
const MAX_TIMEOUT_MS = 2 ** 63;

/** The blocking commands. */
export const blockingCommands: readonly RespCommand[] = [
  {
    ...listSpec,
    name: 'blpop',
    arity: -3,
    flags: blockingFlags,
    keys: [1, -2, 1],
    summary: 'Pops the first element of a list, blocking until there is one.',
    differs:
      'See [blocked clients](#blocked-clients). A client that has closed its sending side still gets an element that was already in the list, provided that the pop commits within a second after the node has read the request. The node then checks for 90 ms whether the client still reads, and puts the element back if the connection is reset. If the client has gone but its TCP reset arrives after those 90 ms, the element is lost.',
    run: (call) => popElement(call, 'left'),
  },
  {
    ...listSpec,
    name: 'brpop',
    arity: -3,
    flags: blockingFlags,
    keys: [1, -2, 1],
    summary: 'Pops the last element of a list, blocking until there is one.',
    run: (call) => popElement(call, 'right'),
  },
  {
    ...listSpec,
    name: 'blmpop',
    arity: -5,
    flags: blockingFlags,
    keys: [0, 0, 0],
    summary: 'Pops elements from the first non-empty list, blocking until there is one.',
    run(call) {
      const timeout = parseTimeout(word(call, 1));
      if (typeof timeout === 'string') return timeout;
      const asked = parseMultiKeyPop(call.words, 2, ['left', 'right']);
      if (typeof asked === 'string') return asked;
      const { keys, side, count } = asked;
      return popOrBlock(call, listPop(keys, side, count, keyAndElementsRenderer(call)), timeout);
    },
  },
  {
    ...listSpec,
    name: 'blmove',
    arity: 6,
    flags: [...blockingFlags, 'denyoom'],
    keys: [1, 2, 1],
    summary: 'Moves an element from one list to another, blocking until there is one.',
    run(call) {
      const [from, side] = [parseSide(word(call, 3)), parseSide(word(call, 4))];
      return from === null || side === null ? SYNTAX_ERROR : move(call, from, side, word(call, 5));
    },
  },
  {
    ...listSpec,
    name: 'brpoplpush',
    arity: 4,
    flags: [...blockingFlags, 'denyoom'],
    keys: [1, 2, 1],
    summary: 'Moves the last element of a list to the head of another, blocking until there is one.',
    run: (call) => move(call, 'right', 'left', word(call, 3)),
  },
  {
    ...sortedSetSpec,
    name: 'bzpopmin',
    arity: -3,
    flags: [...blockingFlags, 'fast'],
    keys: [1, -2, 1],
    summary: 'Pops the member with the lowest score, blocking until there is one.',
    run: (call) => popMember(call, 'min'),
  },
  {
    ...sortedSetSpec,
    name: 'bzpopmax',
    arity: -3,
    flags: [...blockingFlags, 'fast'],
    keys: [1, -2, 1],
    summary: 'Pops the member with the highest score, blocking until there is one.',
    run: (call) => popMember(call, 'max'),
  },
  {
    ...sortedSetSpec,
    name: 'bzmpop',
    arity: -5,
    flags: blockingFlags,
    keys: [0, 0, 0],
    summary: 'Pops members from the first non-empty sorted set, blocking until there is one.',
    run(call) {
      const timeout = parseTimeout(word(call, 1));
      if (typeof timeout === 'string') return timeout;
      const asked = parseMultiKeyPop(call.words, 2, ['min', 'max']);
      if (typeof asked === 'string') return asked;
      const { keys, side, count } = asked;
      return popOrBlock(call, sortedSetPop(keys, side, count, keyAndMembersRenderer(call)), timeout);
    },
  },
];

/**
 * Parses a timeout in seconds to milliseconds, where 0 means none. Returns an error reply if it is invalid.
 */
function parseTimeout(text: string): number | string {
  const seconds = parseScore(text);
  if (seconds === null) return failure('ERR timeout is not a float or out of range');
  if (seconds * 1_000 >= MAX_TIMEOUT_MS) return failure('ERR timeout is out of range');
  return seconds < 0 ? failure('ERR timeout is negative') : Math.ceil(seconds * 1_000);
}

function popElement(call: Call, side: Side): string | null {
  const timeout = parseTimeout(call.words.at(-1) ?? '');
  if (typeof timeout === 'string') return timeout;
  return popOrBlock(
    call,
    listPop(call.words.slice(1, -1), side, 1, (result, plain) => plain(result)),
    timeout,
  );
}

function listPop(keys: readonly string[], side: Side, count: number, render: Render): BlockingPop {
  return {
    command: { op: 'pop', keys, side, count },
    render,
    nothing: nullArray,
    putBack(taken): Refill | null {
      if (taken.kind !== 'values') return null;
      const [key, ...values] = taken.values.map((value) => value ?? '');
      return { op: 'push', key: key ?? '', side, when: 'always', values: values.reverse() };
    },
  };
}

function move(call: Call, from: Side, side: Side, end: string): string | null {
  const timeout = parseTimeout(end);
  if (typeof timeout === 'string') return timeout;
  const [, key = '', to = ''] = call.words;
  const taking: BlockingPop = {
    command: { op: 'lmove', key, to, from, side },
    render: (result, plain) => plain(result),
    nothing: nil,
    // The element is already in the destination list, so nothing is lost.
    putBack: () => null,
  };
  return popOrBlock(call, taking, timeout);
}

function popMember(call: Call, side: 'min' | 'max'): string | null {
  const timeout = parseTimeout(call.words.at(-1) ?? '');
  if (typeof timeout === 'string') return timeout;
  return popOrBlock(call, sortedSetPop(call.words.slice(1, -1), side, 1, keyAndMember(call)), timeout);
}

/** Renders the key, the member and its score. */
function keyAndMember({ connection }: Call): Render {
  return (result, plain) => {
    const [first] = result.kind === 'scored' ? result.members : [];
    if (result.kind !== 'scored' || first == null) return plain(result);
    return array([bulk(result.key ?? ''), bulk(first.member), double(first.score, connection.protocol)]);
  };
}

function sortedSetPop(
  keys: readonly string[],
  side: 'min' | 'max',
  count: number,
  render: Render,
): BlockingPop {
  return {
    command: { op: 'zpop', keys, side, count },
    render,
    nothing: nullArray,
    putBack: putMembersBack,
  };
}

/** Restores popped members, except those that were added again in the meantime. */
function putMembersBack(taken: KvResult): Refill | null {
  if (taken.kind !== 'scored') return null;
  const found = taken.members.filter((each) => each !== null);
  return {
    op: 'zadd',
    key: taken.key ?? '',
    when: { nx: true, xx: false, gt: false, lt: false },
    options: { changed: false, keep: false },
    items: found.map(({ member, score, value }) => [score, member, value] as const),
  };
}
