import { SmaltiError, type TicketClaims, type TicketValidator } from '@smalti/core';
import { checkDescriptor } from '@smalti/core-internal';
import { bindCase } from '../suite/bind-case.ts';
import { blame, check, same } from '../suite/expect.ts';
import type { SuiteCase } from '../suite/suite-case.ts';

/** A ticket validator, and the issuer of its tickets. */
export interface TicketValidatorHarness {
  /** The validator under test. */
  readonly validator: TicketValidator;
  /**
   * Returns a ticket with these claims, which the validator trusts. The `expiresAt` that the suite passes is
   * always a multiple of 1,000 ms.
   */
  issue(claims: TicketClaims): Promise<string>;
  /** Returns a well-formed ticket with these claims, from an issuer that the validator does not trust. */
  forge(claims: TicketClaims): Promise<string>;
  /** Frees the resources of the harness when its case has ended. */
  dispose?(): Promise<void>;
}

const HOUR_MS = 3_600_000;
const MALFORMED = [
  '',
  ' ',
  '.',
  '..',
  'a.b.c',
  '{}',
  'null',
  '__proto__',
  '\0',
  'ü\ud800',
  'A'.repeat(8_192),
];

function sampleClaims(subject: string, now: number): TicketClaims {
  const grants = { read: ['prices', `${subject}:*`], write: ['grüße'], queries: true };
  return { subject, expiresAt: Math.floor(now / 1_000) * 1_000 + HOUR_MS, grants };
}

async function accepts(validator: TicketValidator, ticket: string, now: number, wanted: TicketClaims) {
  const { subject, expiresAt, grants } = await validator.validate(ticket, now);
  same([subject, expiresAt], [wanted.subject, wanted.expiresAt], 'the subject and the expiry');
  same(Object.entries(grants).sort(), Object.entries(wanted.grants).sort(), 'the grants');
}

async function denies(validator: TicketValidator, ticket: string, now: number, what: string): Promise<void> {
  const [result] = await Promise.allSettled([validator.validate(ticket, now)]);
  const error: unknown = result.status === 'rejected' ? result.reason : 'claims';
  const isDenied = error instanceof SmaltiError && error.code === 'DENIED';
  check(isDenied, `${what} should reject with DENIED, but the outcome was ${String(error)}`);
  check(ticket.length < 16 || !String(error).includes(ticket), `the error for ${what} contains the ticket`);
}

type CaseBody = (harness: TicketValidatorHarness, now: number) => Promise<void>;

const CASES: readonly (readonly [id: string, title: string, run: CaseBody])[] = [
  [
    'descriptor',
    'declares the ticket-validator contract',
    async ({ validator }) => checkDescriptor(validator.descriptor, 'ticket-validator'),
  ],
  [
    'returns-claims',
    'returns the claims of each ticket, also to repeated and overlapping calls',
    async (harness, now) => {
      const validations = ['ada', 'bob'].map(async (subject) => {
        const claims = sampleClaims(subject, now);
        const ticket = await harness.issue(claims);
        await Promise.all([1, 2].map(() => accepts(harness.validator, ticket, now, claims)));
      });
      await Promise.all(validations);
    },
  ],
  [
    'many-tickets',
    'keeps the tickets of 1,100 holders apart',
    async (harness, now) => {
      const holders = Array.from({ length: 1_100 }, (_, i) => sampleClaims(`holder-${i}`, now));
      const tickets: string[] = [];
      for (const claims of holders) tickets.push(await harness.issue(claims));
      await blame(
        'the validator confuses or forgets tickets once there are many: key a cache by the whole ticket, and verify a ticket that it lacks',
        async () => {
          for (const [i, claims] of [...holders.entries(), ...holders.slice(0, 10).entries()])
            await accepts(harness.validator, tickets[i] as string, now, claims);
        },
      );
    },
  ],
  [
    'many-grants',
    'returns all of 120 granted names',
    async (harness, now) => {
      const read = Array.from({ length: 120 }, (_, i) => `room:${i}:*`);
      const claims = { ...sampleClaims('ada', now), grants: { read } };
      const ticket = await harness.issue(claims);
      await blame('the validator limits a ticket or its grants: accept tickets of 8,192 characters', () =>
        accepts(harness.validator, ticket, now, claims),
      );
    },
  ],
  [
    'expires',
    'denies a ticket from its expiry on, by the time that it is given',
    async (harness, now) => {
      const claims = sampleClaims('ada', now);
      const ticket = await harness.issue(claims);
      await accepts(harness.validator, ticket, claims.expiresAt - 1, claims);
      await denies(harness.validator, ticket, claims.expiresAt, 'an expired ticket');
    },
  ],
  [
    'denies-forgery',
    'denies a ticket from another issuer',
    async (harness, now) =>
      denies(harness.validator, await harness.forge(sampleClaims('ada', now)), now, 'a forged ticket'),
  ],
  [
    'denies-changes',
    'denies a ticket that was changed or truncated',
    async (harness, now) => {
      const ticket = await harness.issue(sampleClaims('ada', now));
      // Leave the end of the ticket alone. The last characters of base64 can hold padding, which decoders
      // ignore.
      for (let at = 0; at < ticket.length - 3; at += Math.ceil(ticket.length / 64)) {
        const changed = ticket.slice(0, at) + (ticket[at] === '0' ? '1' : '0') + ticket.slice(at + 1);
        await denies(harness.validator, changed, now, `a ticket with another character at ${at}`);
        await denies(harness.validator, ticket.slice(0, at), now, `a ticket truncated to ${at} characters`);
      }
    },
  ],
  [
    'denies-malformed',
    'denies a string that is not a ticket',
    async ({ validator }, now) => {
      for (const text of MALFORMED) await denies(validator, text, now, JSON.stringify(text.slice(0, 20)));
    },
  ],
];

/** Returns the ticket validator suite. Each case creates its own harness. */
export function ticketValidatorSuite(create: () => Promise<TicketValidatorHarness>): readonly SuiteCase[] {
  return CASES.map(([id, title, run]) =>
    bindCase({ name: 'ticket-validator' }, { id, title }, async () => {
      const harness = await create();
      await run(harness, Date.now()).finally(() => harness.dispose?.());
    }),
  );
}
