import { SmaltiError } from '@smalti/core';
import { MAX_MEMBERS } from '@smalti/core/internal';

/** @throws SmaltiError `BAD_OPTION` if `count` is not a valid target number of voters. */
export function checkVoterCount(count: number): void {
  if (isVoterCount(count)) return;
  const text = `voters is ${count}, but must be an odd number from 1 to ${MAX_MEMBERS - 1}: an even number tolerates no more failures`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: 'voters' } });
}

export function isVoterCount(count: number): boolean {
  return Number.isInteger(count) && count % 2 === 1 && count < MAX_MEMBERS;
}
