/** Issues tickets as JSON Web Tokens. `jose` is loaded lazily, when the first ticket is handled. */

import type { TicketClaims } from '@smalti/core';
import { isBytes } from '@smalti/core/internal';
import type { OptionNames } from '@smalti/core-internal';
import * as checks from '../settings/checks.ts';
import { checked } from '../settings/flag-values.ts';
import { decodeText } from '../settings/text-encoding.ts';
import { UsageError } from '../settings/usage-error.ts';
import { encodeGrants, type IssuedGrants } from './grants.ts';
import { GRANTS_CLAIM } from './jwt-validator.ts';
import { MAX_TICKET_LENGTH } from './ticket.ts';
import { forJose, signingKeyIn, type TicketKey } from './ticket-keys.ts';

export const DEFAULT_TICKET_TTL_MS = 15 * 60_000;

/** Validates the lifetime of a ticket, which is at most ten years. */
export const ticketTtl = checks.duration(1_000, 3_650 * 86_400_000);

/** The options of `issueTicket`. */
export interface IssueTicketOptions {
  /**
   * A secret that the nodes have as their ticket key, or a private key in PEM or JWK format. If it holds
   * several keys, the first one signs.
   */
  readonly key: string | Uint8Array | undefined;
  /** Identifies the holder, such as a user id. */
  readonly subject: string;
  /**
   * The rights of the holder, as in `{ read: ['prices'], write: [{ prefix: 'cart:ada:' }] }`. Everything that
   * is not granted is denied. A name or prefix with `*` is refused, and the empty prefix matches every name.
   */
  readonly grants: IssuedGrants;
  /**
   * The lifetime in milliseconds, or a string such as `1h`, from one second to ten years. The expiry is
   * rounded up to a whole second. Default: 15 minutes.
   */
  readonly ttlMs?: number | string | undefined;
  /** Must equal the `ticketAudience` of the nodes. Default: none. */
  readonly audience?: string | undefined;
  /** Must equal the `ticketIssuer` of the nodes, if they have one. Default: none. */
  readonly issuer?: string | undefined;
}

const ISSUE_OPTIONS: OptionNames<IssueTicketOptions> = {
  key: true,
  subject: true,
  grants: true,
  ttlMs: true,
  audience: true,
  issuer: true,
};

/**
 * Returns a ticket for `connectSmalti`. The function signs the ticket locally, and needs no connection to the
 * cluster.
 *
 * @throws SmaltiError `BAD_OPTION` if an option is missing, unknown or invalid.
 *
 * @example
 * ```ts
 * import { issueTicket } from 'smalti';
 *
 * export const ticket = await issueTicket({ key: process.env.SMALTI_TICKET_KEY, subject: 'ada', grants: { read: ['prices'] } });
 * ```
 */
export async function issueTicket(options: IssueTicketOptions): Promise<string> {
  const where = (option: string): string => `issueTicket: ${option}`;
  checked(where('options'), options, checks.object, true);
  const unknown = Object.keys(options).find((name) => !Object.hasOwn(ISSUE_OPTIONS, name));
  if (unknown !== undefined)
    throw new UsageError(
      where(unknown),
      undefined,
      `is unknown: use ${Object.keys(ISSUE_OPTIONS).join(', ')}`,
    );
  const { key, subject, grants, ttlMs = DEFAULT_TICKET_TTL_MS, audience, issuer } = options;
  const claims = {
    subject: checked(where('subject'), subject, checks.text),
    grants: checked(where('grants'), grants, encodeGrants),
    expiresAt: Date.now() + checked(where('ttlMs'), ttlMs, ticketTtl),
    ...(issuer === undefined ? {} : { issuer: checked(where('issuer'), issuer, checks.text) }),
  };
  if (audience !== undefined) checked(where('audience'), audience, checks.text);
  return signTicket(
    checked(
      where('key'),
      key,
      (value) => signingKeyIn(isBytes(value) ? decodeText(value) : checks.text(value)),
      true,
    ),
    claims,
    audience,
  );
}

/** @throws SmaltiError `BAD_OPTION` if the ticket would be too long. */
export async function signTicket(
  { key, algorithms: [alg], id }: TicketKey,
  { subject, issuer, expiresAt, grants }: TicketClaims,
  audience?: string,
): Promise<string> {
  const { SignJWT } = await import('jose/jwt/sign');
  const claims = { sub: subject, exp: Math.ceil(expiresAt / 1_000), [GRANTS_CLAIM]: grants };
  const token = new SignJWT(claims).setProtectedHeader({
    alg,
    typ: 'JWT',
    ...(id === undefined ? {} : { kid: id }),
  });
  if (audience !== undefined) token.setAudience(audience);
  if (issuer !== undefined) token.setIssuer(issuer);
  const ticket = await token.sign(forJose(key));
  if (ticket.length <= MAX_TICKET_LENGTH) return ticket;
  const rule = `would have ${ticket.length} characters, but the limit is ${MAX_TICKET_LENGTH}: grant a prefix instead of many names`;
  throw new UsageError('the ticket', undefined, rule);
}
