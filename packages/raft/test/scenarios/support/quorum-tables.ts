import type { Configuration, Member, MemberKey } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { hasQuorum, quorumIsLost, quorumValue } from '../../../src/engine/state/quorum.ts';
import { configuration, key, nameOf } from '../../engine/support/members.ts';
import {
  bruteForceCommitIndex,
  bruteForceVoteOutcome,
  type VoteOutcome,
} from '../../engine/support/quorum-oracle.ts';
import type { Command } from './script.ts';

/* Draws quorum tables. Each shows the result of the real implementation, which must match the oracle's. */

function parseNames(list: string | undefined): string[] {
  return list === undefined || list === '' ? [] : list.split(',');
}

function parseConfiguration({ options }: Command): Configuration {
  return configuration(parseNames(options.get('voters')), [], parseNames(options.get('outgoing')));
}

/** Parses each member's `name:value` argument. */
function parseValues({ args, options }: Command): Map<MemberKey, string> {
  for (const option of options.keys()) {
    if (option !== 'voters' && option !== 'outgoing') throw new Error(`nothing is known of ${option}`);
  }
  return new Map(
    args.map((word) => {
      const [name = '', value] = word.split(':');
      if (value === undefined) throw new Error(`${word} is not of the form name:value`);
      return [key(name), value];
    }),
  );
}

function formatMemberRows(
  title: string,
  members: readonly Member[],
  of: (key: MemberKey) => string,
): string[] {
  return members.length === 0
    ? []
    : [title, ...members.map((member) => `  ${nameOf(keyOf(member))} ${of(keyOf(member))}`.trimEnd())];
}

function checkAgainstOracle<T>(output: T, right: T): T {
  if (output !== right) throw new Error(`quorum.ts says ${output}; by the definition it is ${right}`);
  return output;
}

/** `committed voters=a,b,c a:5 b:3` shows the highest index that a majority has. */
export function showCommitIndex(command: Command): string[] {
  const of = parseConfiguration(command);
  const values = parseValues(command);
  const match = (member: MemberKey): number => Number(values.get(member) ?? 0);
  const max = Math.max(0, ...[...values.values()].map(Number));
  const reached = checkAgainstOracle(quorumValue(of, match), bruteForceCommitIndex(of, match, max));
  const bar = (member: MemberKey): string => {
    const length = match(member);
    const bar = `${'#'.repeat(Math.min(length, reached))}${'-'.repeat(Math.max(0, length - reached))}`;
    return `|${bar.padEnd(max)}| ${length}`;
  };
  return [
    ...formatMemberRows('voters', of.voters, bar),
    ...formatMemberRows('outgoing', of.outgoing, bar),
    `committed: ${reached === 0 ? 'nothing' : `up to ${reached}`}`,
  ];
}

/** `vote voters=a,b,c a:yes b:no` shows the outcome of an election so far. */
export function showVoteOutcome(command: Command): string[] {
  const of = parseConfiguration(command);
  const votes = new Map<MemberKey, boolean>();
  for (const [member, word] of parseValues(command)) {
    if (word !== 'yes' && word !== 'no') throw new Error(`a vote is yes or no, not ${word}`);
    votes.set(member, word === 'yes');
  }
  const won = hasQuorum(of, (member) => votes.get(member) === true);
  const lost = quorumIsLost(of, (member) => votes.get(member) === false);
  if (won && lost) throw new Error('quorum.ts says that it is both won and lost');
  const output: VoteOutcome = won ? 'won' : lost ? 'lost' : 'pending';
  const formatVote = (member: MemberKey): string => {
    const granted = votes.get(member);
    return granted === undefined ? '?' : granted ? 'yes' : 'no';
  };
  return [
    ...formatMemberRows('voters', of.voters, formatVote),
    ...formatMemberRows('outgoing', of.outgoing, formatVote),
    checkAgainstOracle(output, bruteForceVoteOutcome(of, votes)),
  ];
}
