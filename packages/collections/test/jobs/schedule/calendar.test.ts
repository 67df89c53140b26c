import { Cron } from 'croner';
import { describe, expect, it } from 'vitest';
import { Calendar } from '../../../src/jobs/schedule/calendar.ts';

/** Returns the next occurrences as UTC times without the year. */
function occurrences(expression: string, timeZone: string, after: string, count: number): string[] {
  const calendar = new Calendar(expression, timeZone);
  const found: string[] = [];
  for (
    let next = calendar.next(Date.parse(after));
    next !== null && found.length < count;
    next = calendar.next(...next)
  )
    found.push(new Date(next[0]).toISOString().slice(5, 16));
  return found;
}

describe('a calendar', () => {
  it.each([
    [
      'runs a skipped time at the change',
      '30 2 * * *',
      'Europe/Berlin',
      '2027-03-27T00:00Z',
      ['03-27T01:30', '03-28T01:00', '03-29T00:30'],
    ],
    [
      'runs two skipped times once',
      '0,30 2,3 * * *',
      'Europe/Berlin',
      '2027-03-28T00:00Z',
      ['03-28T01:00', '03-28T01:30', '03-29T00:00'],
    ],
    [
      'runs a repeated time once',
      '30 2 * * *',
      'Europe/Berlin',
      '2027-10-30T12:00Z',
      ['10-31T00:30', '11-01T01:30'],
    ],
    [
      'does not run a repeated time again if it starts in the second pass',
      '30 2 * * *',
      'Europe/Berlin',
      '2027-10-31T01:10Z',
      ['11-01T01:30'],
    ],
    [
      'runs a wildcard through both passes',
      '*/30 * * * *',
      'America/New_York',
      '2027-11-07T05:10Z',
      ['11-07T05:30', '11-07T06:00', '11-07T06:30', '11-07T07:00'],
    ],
    [
      'runs a wildcard through the gap',
      '@hourly',
      'America/New_York',
      '2027-03-14T05:10Z',
      ['03-14T06:00', '03-14T07:00', '03-14T08:00'],
    ],
    [
      'knows a change of half an hour',
      '45 1 * * *',
      'Australia/Lord_Howe',
      '2027-04-03T00:00Z',
      ['04-03T14:45', '04-04T15:15'],
    ],
    [
      'knows a skipped midnight',
      '@daily',
      'America/Havana',
      '2027-03-13T12:00Z',
      ['03-14T05:00', '03-15T04:00'],
    ],
    [
      'looks past several changes',
      '0 0 12 1 7 *',
      'Europe/Berlin',
      '2027-01-01T00:00Z',
      ['07-01T10:00', '07-01T10:00'],
    ],
    [
      'finds the first pass from months before',
      '30 2 31 10 *',
      'Europe/Berlin',
      '2027-01-01T00:00Z',
      ['10-31T00:30'],
    ],
  ])('%s', (_, expression, timeZone, after, expected) => {
    expect(occurrences(expression, timeZone, after, expected.length)).toEqual(expected);
  });

  it('does not repeat a local time that other zone rules have placed an hour earlier', () => {
    const previous = new Calendar('0 3 * * *', 'Europe/Helsinki').next(Date.parse('2027-01-10T00:00Z')) ?? [
      0, 0,
    ];
    expect(new Calendar('0 3 * * *', 'Europe/Berlin').next(...previous)?.[0]).toBe(
      Date.parse('2027-01-11T02:00Z'),
    );
  });
});

it.each([
  '0 0 * * *',
  '59 59 23 * * *',
  '7 05 3 * * 1-5',
  '30 2 L * *',
  '0 12 29 2 *',
  '15 9 13 * FRI',
  '0 8 * * MON#2',
])('the shared pattern for %s has the matches of the whole expression', (expression) => {
  const [calendar, whole] = [new Calendar(expression, 'UTC'), new Cron(expression, { utcOffset: 0 })];
  for (let [after, step] = [0, 0]; step < 20; step++) {
    const expected = Number(whole.nextRun(new Date(after)));
    expect([calendar.next(after)?.[0], calendar.next(expected - 1)?.[0]]).toEqual([expected, expected]);
    after = expected + (step % 3) * 40_000_500;
  }
});
