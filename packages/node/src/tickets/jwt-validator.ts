/**
 * Validates tickets that are JSON Web Tokens, following RFC 8725. `jose` is loaded lazily, when the first
 * ticket is handled.
 */
import type { TicketClaims, TicketGrants, TicketValidator } from '@smalti/core';
import { VERSION } from '../service/version.ts';
import type { RemoteKeySet } from './remote-key-set.ts';
import { denied, ticketExpired } from './ticket.ts';
import {
  forJose,
  isPublicKeyAlgorithm,
  type TicketKey,
  verificationKeysIn,
  type Warn,
} from './ticket-keys.ts';

/** The claim that holds the grants. A token that was signed for another purpose lacks it, and is denied. */
export const GRANTS_CLAIM = 'smalti';
/**
 * The issuer's clock may be this far ahead when `nbf` is checked. The expiry has no tolerance, because a
 * client renews its ticket long before.
 */
const CLOCK_TOLERANCE_SECONDS = 30;
/**
 * In milliseconds, every date since 2001 reaches this number. In seconds, no date before the year 33658 does.
 */
const MIN_DATE_IN_MS = 1e12;
/**
 * The values of the header `typ` for a plain JWT and for an access token (RFC 9068). Other types, such as
 * logout tokens, are no tickets.
 */
const TICKET_TYPE_PATTERN = /^(?:application\/)?(?:at\+)?jwt$/i;

type JsonObject = Readonly<Record<string, unknown>>;

export interface JwtValidatorOptions {
  /** Without it, a ticket must have no audience. */
  readonly audience?: string | undefined;
  /**
   * Admits the access tokens of `issuer` that name this `client_id` and have no audience, as those of Amazon
   * Cognito do.
   */
  readonly clientId?: string | undefined;
  /** Without it, a ticket may have any issuer and any type. */
  readonly issuer?: string | undefined;
  /**
   * The keys of an identity provider. They verify the tickets of `issuer`, and the keys passed to `accept`
   * verify all others.
   */
  readonly keySet?: RemoteKeySet | undefined;
}

/** The built-in ticket validator. */
export class JwtValidator implements TicketValidator {
  readonly descriptor = {
    name: '@smalti/node',
    version: VERSION,
    contract: 'ticket-validator',
    contractVersion: 1,
  } as const;
  readonly #options: JwtValidatorOptions;
  #keys: readonly TicketKey[] = [];

  constructor(options: JwtValidatorOptions = {}) {
    this.#options = options;
  }

  /**
   * Replaces the verification keys.
   * @throws RangeError that states the violated rule.
   */
  accept(texts: string | readonly string[], warn?: Warn): this {
    this.#keys = verificationKeysIn(texts, warn);
    return this;
  }

  async validate(ticket: string, now: number): Promise<TicketClaims> {
    const { header, payload } = await decodeUnverified(ticket);
    // The claims are checked first, so that a ticket which no key could make valid causes no request, and is
    // denied during an outage too.
    const claims = this.#parseClaims(header, payload, now);
    const verify = (keys: readonly TicketKey[]): Promise<boolean> => isSignedBy(keys, ticket, now);
    const { keySet, issuer } = this.#options;
    const isSigned =
      keySet !== undefined && payload.iss === issuer
        ? isPublicKeyAlgorithm(String(header.alg)) && (await keySet.verifies(header.kid, verify))
        : await verify(this.#keys);
    if (isSigned) return claims;
    throw this.#denialError("the ticket's signature matches none of the node's ticket keys", payload);
  }

  /**
   * Beside a JWKS URL, a provider's token with a wrong issuer is checked as a ticket of the key file. The
   * error must then name the issuer.
   */
  #denialError(reason: string, { iss }: JsonObject): Error {
    const { issuer } = this.#options;
    return denied(
      issuer === undefined || iss == null || iss === issuer
        ? reason
        : `${reason}, and ${wrongIssuerText(iss)}`,
    );
  }

  /** @throws SmaltiError `DENIED` */
  #checkAudience(payload: JsonObject): void {
    const { audience, clientId, issuer } = this.#options;
    const { iss, aud, client_id: client, token_use: use } = payload;
    if (clientId !== undefined && iss === issuer && aud === undefined) {
      if (use !== 'access') throw invalid(`its claim token_use must be "access", but is ${formatValue(use)}`);
      if (client !== clientId)
        throw denied(
          `the ticket's client_id differs from the ticket client id of the node: it is ${formatValue(client)}`,
        );
    } else if (![aud].flat().includes(audience)) {
      const advice =
        clientId !== undefined && use === 'id' ? '; send the access token, not the ID token' : '';
      const reason = `the ticket's audience differs from the ticket audience of the node: it is ${formatValue(aud)}${advice}`;
      throw this.#denialError(reason, payload);
    }
  }

  /** @throws SmaltiError `DENIED` */
  #parseClaims({ typ = 'JWT' }: JsonObject, payload: JsonObject, now: number): TicketClaims {
    const { issuer, keySet } = this.#options;
    const { sub, iss, exp, [GRANTS_CLAIM]: grants } = payload;
    if (typeof sub !== 'string') throw invalid('its claim sub must be a string');
    if (typeof exp !== 'number') throw invalid('its claim exp must be a number');
    if (exp >= MIN_DATE_IN_MS) throw invalid('its claim exp must be in seconds, but is in milliseconds');
    if (exp * 1_000 <= now) throw ticketExpired();
    if (iss != null && typeof iss !== 'string') throw invalid('its claim iss must be a string');
    const hasOtherIssuers = issuer === undefined || (keySet !== undefined && this.#keys.length > 0);
    if (iss !== issuer && !hasOtherIssuers) throw denied(wrongIssuerText(iss));
    this.#checkAudience(payload);
    if (issuer !== undefined && iss === issuer && !(typeof typ === 'string' && TICKET_TYPE_PATTERN.test(typ)))
      throw invalid(`its type must be JWT or at+jwt, but is ${formatValue(typ)}`);
    if (grants === undefined) throw invalid(`it lacks the claim ${GRANTS_CLAIM}, which holds the grants`);
    const named = typeof iss === 'string' ? { issuer: iss } : {};
    return { subject: sub, ...named, expiresAt: exp * 1_000, grants: parseGrants(grants) };
  }
}

/**
 * Some providers, such as Microsoft Entra, cannot put an object into a claim. `Ticket` validates the result.
 * @throws SmaltiError `DENIED`
 */
function parseGrants(claim: unknown): TicketGrants {
  try {
    return (typeof claim === 'string' ? JSON.parse(claim) : claim) as TicketGrants;
  } catch {
    throw invalid(`its claim ${GRANTS_CLAIM} must be an object, or a string with an object in JSON`);
  }
}

function wrongIssuerText(iss: unknown): string {
  return `the ticket's issuer differs from the ticket issuer of the node: it is ${formatValue(iss)}`;
}

/**
 * Returns the parts of a ticket without verifying them.
 * @throws SmaltiError `DENIED`
 */
async function decodeUnverified(ticket: string): Promise<{ header: JsonObject; payload: JsonObject }> {
  const { decodeJwt } = await import('jose/jwt/decode');
  const { decodeProtectedHeader } = await import('jose/decode/protected_header');
  let parts: { header: JsonObject; payload: JsonObject };
  try {
    parts = { payload: decodeJwt(ticket), header: decodeProtectedHeader(ticket) };
  } catch {
    throw invalid('it is not a signed JSON Web Token');
  }
  if (parts.header.crit !== undefined) throw invalid('its header crit demands an unsupported extension');
  if (typeof parts.header.alg !== 'string') throw invalid('its header alg must be a string');
  return parts;
}

/**
 * Only the given keys count: the headers `jwk`, `jku`, `x5u` and `x5c` are ignored.
 * @throws SmaltiError `DENIED`
 */
async function isSignedBy(keys: readonly TicketKey[], ticket: string, now: number): Promise<boolean> {
  const { jwtVerify } = await import('jose/jwt/verify');
  for (const { key, algorithms } of keys) {
    const verified = await jwtVerify(ticket, forJose(key), {
      algorithms: [...algorithms],
      currentDate: new Date(now),
      clockTolerance: CLOCK_TOLERANCE_SECONDS,
    }).catch(refuseUnlessOtherKey);
    if (verified !== null) return true;
  }
  return false;
}

/**
 * Handles a failed verification. Returns null if another key might still verify the ticket.
 * @throws SmaltiError `DENIED` otherwise.
 */
function refuseUnlessOtherKey({ code, claim, reason, message }: Error & JsonObject): null {
  if (code === 'ERR_JWS_SIGNATURE_VERIFICATION_FAILED' || code === 'ERR_JOSE_ALG_NOT_ALLOWED') return null;
  if (claim !== 'nbf' || reason !== 'check_failed') throw invalid(message.slice(0, 200));
  throw denied(
    `the ticket is not valid yet: its claim nbf is more than ${CLOCK_TOLERANCE_SECONDS} s ahead; check its unit, and the clocks of the issuer and the node`,
  );
}

function invalid(reason: string): Error {
  return denied(`the ticket is invalid: ${reason}`);
}

function formatValue(value: unknown): string {
  return JSON.stringify(value)?.slice(0, 200) ?? 'missing';
}
