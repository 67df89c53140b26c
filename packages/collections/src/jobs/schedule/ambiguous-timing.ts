import { SmaltiError } from '@smalti/core';
import type { Spec } from './schedule-types.ts';

/** Matches the zones of three letters, except those that have only one meaning. */
const AMBIGUOUS_ZONE = /^(?!UTC|UCT|GMT|[CEMW]ET|[HJ]ST|PRC|RO[CK])[a-z]{3}$/i;
/** Matches a weekday that is given as a number, but not the number of a step or of the week in a month. */
const WEEKDAY_NUMBER = /(?:^|[,+-])[1-7]/;
/** This range has every day, wherever the count begins. */
const ALL_WEEKDAYS = '1-7';
/** Quartz has no weekday 0, so an expression with it counts from 0. */
const WEEKDAY_ZERO = /(?:^|[,+])0(?!\d)/;

/**
 * Refuses a valid cron expression or time zone that other schedulers read differently.
 * @throws SmaltiError `BAD_OPTION`
 */
export function refuseAmbiguousTiming(where: string, { expression, timeZone }: Spec): void {
  const refusal = (option: string, text: string): SmaltiError =>
    new SmaltiError('BAD_OPTION', `${where}: ${text}`, { outcome: 'not-applied', details: { option } });
  if (AMBIGUOUS_ZONE.test(timeZone)) {
    const { timeZone: resolved } = new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions();
    const text = `the time zone "${timeZone}" is ambiguous, and would be read as ${resolved}; use an IANA name such as Europe/London`;
    throw refusal('timeZone', text);
  }
  const ambiguity = describeAmbiguity(expression.trim().split(/\s+/));
  if (ambiguity !== null)
    throw refusal('expression', `the expression "${expression}" is ambiguous: ${ambiguity}`);
}

function describeAmbiguity(fields: readonly string[]): string | null {
  if (fields.length < 5) return null;
  const [day = '', month = '', weekday = ''] = fields.slice(-3);
  if ([...fields.slice(0, -3), month].some((field) => field.includes('?')))
    return 'a ? stands only for the day of the month or the weekday. Six fields begin with the seconds, and do not end with the year as in AWS; remove the year, or write * for the ?';
  if (day === '?' && weekday !== ALL_WEEKDAYS && WEEKDAY_NUMBER.test(weekday) && !WEEKDAY_ZERO.test(weekday))
    return 'weekday 1 is Monday in Unix cron, but Sunday in Quartz; use names such as MON';
  const isRestricted = (field: string): boolean => field !== '*' && field !== '?';
  const hasStep = day.startsWith('*') || weekday.startsWith('*');
  if (isRestricted(day) && isRestricted(weekday) && hasStep && !weekday.startsWith('+'))
    return 'with a step such as */2, Unix cron needs both the day of the month and the weekday to match, and other schedulers either; write the step as a range such as 1-31/2 for either, or put + before the weekday for both';
  return null;
}
