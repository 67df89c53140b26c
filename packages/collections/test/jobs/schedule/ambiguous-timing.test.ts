import { expect, it } from 'vitest';
import { parseTiming, resolveTiming } from '../../../src/cron.ts';

const JANUARY_5 = Date.UTC(2027, 0, 5);

it.each([
  ['0 9 * * *', 'BST', 'would be read as Asia/Dhaka', '2027-01-05T03:00'],
  ['0 9 * * *', 'est', 'is ambiguous', '2027-01-05T14:00'],
  ['0 0 12 ? * 6#3', 'UTC', 'Sunday in Quartz', '2027-01-16T12:00'],
  ['0 0 12 ? * MON,4', 'UTC', 'Sunday in Quartz', '2027-01-07T12:00'],
  ['0 12 * * ? *', 'UTC', 'as in AWS', '2027-01-05T00:12'],
  ['0 0 */2 * MON', 'UTC', 'both the day of the month and the weekday', '2027-01-07T00:00'],
])('%s in %s is refused, and keeps its meaning once stored', (expression, timeZone, message, next) => {
  const { calendar } = parseTiming(
    's',
    JSON.stringify({ expression, timeZone, missed: 'once', graceMs: 60_000 }),
  );
  expect(new Date(calendar.next(JANUARY_5)?.[0] ?? 0).toJSON()).toContain(next);
  expect(() => resolveTiming('s', expression, { timeZone })).toThrow(message);
});

it.each([
  ['0 0 12 ? * FRI#3', 'CET'],
  ['0 0 12 ? * 0-4', 'UTC'],
  ['0 0 12 15 * ?', 'PRC'],
  ['0 0 1-31/2 * MON', 'GMT'],
  ['0 0 */2 * +MON', 'Europe/London'],
  ['0 0 */2 * *', 'UTC'],
  ['0 0 1 * 1', 'UTC'],
  ['@daily', 'UTC'],
  ['0 0 9 ? * 1-7', 'JST'],
  ['0 9 * * *', 'HST'],
])('%s in %s is accepted', (expression, timeZone) => {
  expect(resolveTiming('s', expression, { timeZone }).spec).toMatchObject({ expression, timeZone });
});

it('a stored graceMs that looks like a timestamp is still read', () => {
  expect(parseTiming('s', JSON.stringify({ expression: '@daily', graceMs: 1.8e12 })).spec.graceMs).toBe(
    1.8e12,
  );
});
