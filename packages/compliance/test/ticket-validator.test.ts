import { SmaltiError, type TicketClaims } from '@smalti/core';
import { expect, it } from 'vitest';
import { ticketValidatorSuite } from '../src/index.ts';

type Validate = (table: Map<string, TicketClaims>, ticket: string, now: number) => TicketClaims;

const correct: Validate = (table, ticket, now) => {
  const claims = table.get(ticket);
  if (claims === undefined || claims.expiresAt <= now) throw new SmaltiError('DENIED', 'invalid ticket');
  return claims;
};

function failingWith(create: (ticket: string) => Error): Validate {
  return (table, ticket, now) => {
    if (!table.has(ticket)) throw create(ticket);
    return correct(table, ticket, now);
  };
}

it.each<[string, Validate, string[]]>([
  ['is correct', correct, []],
  ['ignores the time', (table, ticket) => correct(table, ticket, 0), ['expires']],
  [
    'adds a grant',
    (...given) => ({ ...correct(...given), grants: { all: true } }),
    ['returns-claims', 'many-tickets', 'many-grants', 'expires'],
  ],
  [
    'compares only a prefix',
    (table, ticket, now) =>
      correct(table, [...table.keys()].find((each) => ticket.startsWith(each.slice(0, 8))) ?? '', now),
    ['many-tickets', 'denies-changes'],
  ],
  [
    'knows only its newest 1,000 tickets',
    (table, ticket, now) =>
      correct(table.size > 1000 ? new Map([...table].slice(-1000)) : table, ticket, now),
    ['many-tickets'],
  ],
  [
    'keeps only 100 granted names',
    (...given) => {
      const { grants, ...rest } = correct(...given);
      return { ...rest, grants: { ...grants, read: (grants.read as string[]).slice(0, 100) } };
    },
    ['many-grants'],
  ],
  [
    'throws another error',
    failingWith(() => new Error('no')),
    ['denies-forgery', 'denies-changes', 'denies-malformed'],
  ],
  [
    'quotes the ticket',
    failingWith((ticket) => new SmaltiError('DENIED', ticket)),
    ['denies-forgery', 'denies-changes', 'denies-malformed'],
  ],
])('the suite judges a validator that %s', async (_, validate, failing) => {
  const cases = ticketValidatorSuite(async () => {
    const table = new Map<string, TicketClaims>();
    return {
      validator: {
        descriptor: { name: 'table', version: '1.0.0', contract: 'ticket-validator', contractVersion: 1 },
        validate: async (ticket, now) => validate(table, ticket, now),
      },
      async issue(claims) {
        const ticket = `${claims.subject}-a-ticket-${table.size}-of-the-table`;
        table.set(ticket, claims);
        return ticket;
      },
      forge: async () => 'a ticket from another issuer',
    };
  });
  const results = await Promise.allSettled(cases.map((each) => each.run()));
  const failed = cases.filter((_, at) => results[at]?.status === 'rejected');
  expect(failed.map(({ id }) => id.replace('ticket-validator/', ''))).toEqual(failing);
});
