/** Issues and validates tickets as JSON Web Tokens. `jose` is loaded lazily, when the first ticket is handled. */
import type { OptionNames, TicketClaims, TicketGrants, TicketValidator } from '@smalti/core';
import { decodeText } from '../service/text-encoding.ts';
import * as checks from '../settings/checks.ts';
import { checked } from '../settings/take.ts';
import { UsageError } from '../settings/usage-error.ts';
import { VERSION } from '../version.ts';
import { checkGrants } from './grants.ts';
import { denied, MAX_TICKET_LENGTH, ticketExpired } from './ticket.ts';
import { signingKeyIn, type TicketKey, verificationKeysIn } from './ticket-keys.ts';

/** The claim that holds the grants. A token that was signed for another purpose lacks it, and is denied. */
const GRANTS_CLAIM = 'smalti';
export const DEFAULT_TICKET_TTL_MS = 15 * 60_000;

/** Validates the lifetime of a ticket, which is at most ten years. */
export const ticketTtl = checks.duration(1_000, 3_650 * 86_400_000);

/** The options of `issueTicket`. */
export interface IssueTicketOptions {
  /** A secret that the nodes have as their ticket key, or a private key in PEM or JWK format. Of several keys, the first one signs. */
  readonly key: string | Uint8Array | undefined;
  /** Identifies the holder, such as a user id. */
  readonly subject: string;
  readonly grants: TicketGrants;
  /** The lifetime in milliseconds, or a string such as `1h`. The expiry is rounded up to a whole second. Default: 15 minutes. */
  readonly ttlMs?: number | string | undefined;
  /** Must equal the `ticketAudience` of the nodes. Default: none. */
  readonly audience?: string | undefined;
}

const ISSUE_OPTIONS: OptionNames<IssueTicketOptions> = {
  key: true,
  subject: true,
  grants: true,
  ttlMs: true,
  audience: true,
};

/**
 * Returns a ticket for `connectSmalti`. It needs no connection to the cluster.
 *
 * @throws SmaltiError `BAD_OPTION`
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
  const { key, subject, grants, ttlMs = DEFAULT_TICKET_TTL_MS, audience } = options;
  const claims = {
    subject: checked(where('subject'), subject, checks.text),
    grants: checked(where('grants'), grants, (value) => checkGrants(value, 'refuse')),
    expiresAt: Date.now() + checked(where('ttlMs'), ttlMs, ticketTtl),
  };
  if (audience !== undefined) checked(where('audience'), audience, checks.text);
  return signTicket(
    checked(
      where('key'),
      key,
      (value) => signingKeyIn(value instanceof Uint8Array ? decodeText(value) : checks.text(value)),
      true,
    ),
    claims,
    audience,
  );
}

/** @throws SmaltiError `BAD_OPTION` if the ticket would be too long. */
export async function signTicket(
  { key, algorithms: [alg] }: TicketKey,
  { subject, expiresAt, grants }: Omit<TicketClaims, 'issuer'>,
  audience?: string,
): Promise<string> {
  const { SignJWT } = await import('jose/jwt/sign');
  const claims = { sub: subject, exp: Math.ceil(expiresAt / 1_000), [GRANTS_CLAIM]: grants };
  const ticket = await new SignJWT(audience === undefined ? claims : { ...claims, aud: audience })
    .setProtectedHeader({ alg, typ: 'JWT' })
    .sign(key);
  if (ticket.length <= MAX_TICKET_LENGTH) return ticket;
  const rule = `would have ${ticket.length} characters, but the limit is ${MAX_TICKET_LENGTH}: grant a prefix, such as orders:*, instead of many names`;
  throw new UsageError('the ticket', undefined, rule);
}

/** The built-in ticket validator. */
export class JwtValidator implements TicketValidator {
  readonly descriptor = {
    name: '@smalti/node',
    version: VERSION,
    contract: 'ticket-validator',
    contractVersion: 1,
  } as const;
  readonly #audience: string | undefined;
  #keys: readonly TicketKey[] = [];

  constructor(audience?: string) {
    this.#audience = audience;
  }

  /** Replaces the verification keys. @throws RangeError that states the violated rule. */
  accept(texts: string | readonly string[]): this {
    this.#keys = verificationKeysIn(texts);
    return this;
  }

  async validate(ticket: string, now: number): Promise<TicketClaims> {
    const { jwtVerify } = await import('jose/jwt/verify');
    for (const { key, algorithms } of this.#keys) {
      const verified = await jwtVerify(ticket, key, {
        algorithms: [...algorithms],
        currentDate: new Date(now),
        requiredClaims: ['sub', 'exp', GRANTS_CLAIM],
      }).catch(refuseUnlessOtherKey);
      if (verified === null) continue;
      const { sub = '', iss, exp = 0, aud, [GRANTS_CLAIM]: grants } = verified.payload;
      if (![aud].flat().includes(this.#audience))
        throw denied("the ticket's audience differs from the ticket audience of the node");
      const issuer = iss === undefined ? {} : { issuer: iss };
      return { subject: sub, ...issuer, expiresAt: exp * 1_000, grants: grants as TicketGrants };
    }
    throw denied("the ticket's signature matches none of the node's ticket keys");
  }
}

/** Handles a failed verification. Returns null if another key might still verify the ticket. @throws SmaltiError `DENIED` otherwise. */
function refuseUnlessOtherKey({ code, message }: Error & { readonly code?: string }): null {
  if (code === 'ERR_JWS_SIGNATURE_VERIFICATION_FAILED' || code === 'ERR_JOSE_ALG_NOT_ALLOWED') return null;
  throw code === 'ERR_JWT_EXPIRED'
    ? ticketExpired()
    : denied(`the ticket is invalid: ${message.slice(0, 200)}`);
}
