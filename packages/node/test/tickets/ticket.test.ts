import type { TicketClaims, TicketGrants, TicketValidator } from '@smalti/core';
import type { Right } from '@smalti/keyspace/internal';
import { expect, it } from 'vitest';
import { Ticket } from '../../src/tickets/ticket.ts';

const RIGHTS = ['read', 'write', 'lock', 'put', 'work', 'inspect', 'limit', 'join', 'unheard-of'];

function allows(grants: TicketGrants, right: string, name: string): boolean {
  const ticket = new Ticket({ subject: 'ada', expiresAt: 1, grants });
  try {
    ticket.require(right as Right, Buffer.from(name).toString('latin1'));
    return true;
  } catch (error) {
    expect(error).toMatchObject({ code: 'DENIED', message: expect.stringContaining(JSON.stringify(name)) });
    return false;
  }
}

it.each([
  ['read', ['read']],
  ['write', ['read', 'write']],
  ['lock', ['lock']],
  ['put', ['put', 'inspect']],
  ['work', ['work', 'inspect']],
  ['limit', ['limit']],
  ['join', ['join']],
  ['unheard-of', []],
])('the grant %s includes the rights %j', (grant, rights) => {
  expect(RIGHTS.filter((right) => allows({ [grant]: ['*'] }, right, 'a'))).toEqual(rights);
});

it('the grant all includes everything but join', () => {
  expect(RIGHTS.filter((right) => !allows({ all: true }, right, 'a'))).toEqual(['join']);
});

it.each([
  ['user:1', 'user:1', true],
  ['user:1', 'user:12', false],
  ['user:1:*', 'user:1:', true],
  ['user:1:*', 'user:1:cart', true],
  ['user:1:*', 'user:12:cart', false],
  ['user.?', 'user:1', false],
  ['grüße*', 'grüße:1', true],
])('the pattern %s matches %s: %s', (pattern, name, matches) => {
  expect(allows({ read: [pattern] }, 'read', name)).toBe(matches);
});

it.each<[TicketGrants, 'commands' | 'queries', string | null, boolean]>([
  [{ command: ['hold'] }, 'commands', 'hold', true],
  [{ command: ['hold'] }, 'commands', 'holdAll', false],
  [{ command: ['hold'] }, 'queries', 'hold', false],
  [{ query: ['grüße*'] }, 'queries', 'grüßeAlle', true],
  [{ query: ['*'], queries: true, write: ['*'] }, 'commands', 'hold', false],
  [{ command: ['*'] }, 'commands', null, false],
  [{ commands: true }, 'commands', null, true],
  [{ commands: true, command: ['hold'] }, 'commands', 'confirm', true],
  [{ all: true }, 'queries', 'seats', true],
])('the grants %j allow, among the %s, the name %j: %s', (grants, kind, name, isAllowed) => {
  const authorize = () => new Ticket({ subject: 'ada', expiresAt: 1, grants }).authorizeCustom(kind, name);
  if (isAllowed) expect(authorize).not.toThrow();
  else expect(authorize).toThrow('does not grant');
});

it('a ticket may write if it names a command, but not if it names only queries', () => {
  const mayWrite = (grants: TicketGrants) => new Ticket({ subject: 'ada', expiresAt: 1, grants }).mayWrite;
  expect([{ command: ['hold'] }, { command: [] }, { query: ['*'] }].map(mayWrite)).toEqual([
    true,
    false,
    false,
  ]);
});

it.each([
  [undefined, /no subject/],
  [true, /method validate returned/],
  [{ subject: 'ada', issuer: {}, expiresAt: 2, grants: {} }, /issuer .* not a string/],
  [{ subject: '', expiresAt: 2, grants: {} }, /no subject/],
  [{ subject: 'ada', expiresAt: Number.NaN, grants: {} }, /no expiry/],
  [{ subject: 'ada', expiresAt: 1, grants: {} }, /has expired/],
  [{ subject: 'ada', expiresAt: 2 }, /must be an object/],
  [{ subject: 'ada', expiresAt: 2, grants: { read: '*' } }, /list of names/],
  [{ subject: 'ada', expiresAt: 2, grants: { all: 'false' } }, /true or false/],
  [{ subject: 'ada', expiresAt: 2, grants: { commands: ['hold'] } }, /list names under command /],
])('a ticket is denied if its validator returns %j', async (claims, message) => {
  const validator = { validate: async () => claims as TicketClaims } as unknown as TicketValidator;
  const validated = Ticket.validate(validator, 'a ticket', 1);
  await expect(validated).rejects.toMatchObject({ code: 'DENIED', message: expect.stringMatching(message) });
});
