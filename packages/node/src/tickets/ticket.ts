import { SmaltiError, type TicketClaims, type TicketValidator } from '@smalti/core';
import type { KvCommand, KvQuery } from '@smalti/keyspace';
import { type Right, TRANSACTION_LOCK_PREFIX, touchesOf } from '@smalti/keyspace/internal';
import { checkGrants, NAMED_GRANTS, NameMatcher, type PatternGrant } from './grants.ts';

/**
 * The maximum length of a ticket. It must fit in a client's hello message, and in the headers of an HTTP
 * request.
 */
export const MAX_TICKET_LENGTH = 8_192;

type TicketRight = Right | 'join' | 'command' | 'query';

/** Maps each right to the grants that include it. A right without a row is denied. */
const GRANTS_BY_RIGHT: { readonly [Needed in TicketRight]?: readonly PatternGrant[] } = {
  read: ['read', 'write'],
  write: ['write'],
  lock: ['lock'],
  put: ['put'],
  work: ['work'],
  inspect: ['put', 'work'],
  batch: ['batch'],
  limit: ['limit'],
  join: ['join'],
  command: ['command'],
  query: ['query'],
};
/** The grants that allow their holder to send commands. */
const WRITE_GRANTS: readonly PatternGrant[] = ['write', 'lock', 'put', 'work', 'batch', 'limit', 'command'];

/** A validated ticket. Every entry point that accepts tickets authorizes its calls here. */
export class Ticket {
  /** Identifies the holder by issuer and subject. */
  readonly principal: string;
  /** The wall-clock time from which the ticket is invalid. */
  readonly expiresAt: number;
  /**
   * False if the ticket allows no command. Its holder then gets no client session, and adds nothing to the
   * log.
   */
  readonly mayWrite: boolean;
  /** True unless the ticket grants `all`. Its holder then gets only a share of a node's resources. */
  readonly isLimited: boolean;
  readonly #grants: TicketClaims['grants'];
  readonly #matchers = new Map<string, NameMatcher>();

  /** @throws RangeError if the grants are invalid. */
  constructor({ issuer = '', subject, expiresAt, grants }: TicketClaims) {
    this.principal = JSON.stringify([issuer, subject]);
    this.expiresAt = expiresAt;
    this.#grants = checkGrants(grants, 'ignore');
    this.isLimited = grants.all !== true;
    this.mayWrite =
      grants.all === true || grants.commands === true || WRITE_GRANTS.some((name) => grants[name]?.length);
  }

  /**
   * Validates the text of a ticket, and checks the validator's result.
   *
   * @param validator is null on a node that accepts no tickets.
   * @throws SmaltiError `DENIED`, or `OFFLINE` if the validator has failed or lacks its keys.
   */
  static async validate(validator: TicketValidator | null, text: string, now: number): Promise<Ticket> {
    if (validator === null) throw denied('this node accepts no tickets: start it with --ticket-key-file');
    if (text.length > MAX_TICKET_LENGTH)
      throw denied(`the ticket has ${text.length} characters, but the limit is ${MAX_TICKET_LENGTH}`);
    let claims: TicketClaims;
    try {
      claims = await validator.validate(text, now);
    } catch (cause) {
      if (cause instanceof SmaltiError && cause.code === 'DENIED') throw cause;
      if (cause instanceof KeysUnavailable) throw cause;
      // The validator's error may name internal hosts, so its message is not sent to the ticket holder.
      throw new SmaltiError('OFFLINE', 'the ticket validator failed: see the log of the node', { cause });
    }
    checkClaims(claims);
    if (claims.expiresAt <= now) throw ticketExpired();
    return new Ticket(claims);
  }

  /**
   * Checks every name that a command or query of the keyspace uses.
   * @throws SmaltiError `DENIED`
   */
  authorize(operation: KvCommand | KvQuery): void {
    if (this.#grants.all === true) return;
    const touches = touchesOf(operation);
    if (touches === 'all')
      throw denied(`the ticket does not allow this ${operation.op}, which is not limited to named keys`);
    for (const [right, name] of touches) this.require(right, name);
  }

  /**
   * Checks `read` to subscribe to a topic, or `write` to publish.
   * @throws SmaltiError `DENIED`
   */
  authorizeTopic(right: 'read' | 'write', name: string): void {
    if (this.#grants.all !== true && /^__key(?:space|event)@/.test(name))
      throw denied('the ticket does not allow the topics of keyspace notifications, which can name any key');
    this.require(right, name);
  }

  /**
   * Checks a call to a custom machine.
   *
   * @param name is null for a hand-written machine, whose calls can only be granted all together.
   * @throws SmaltiError `DENIED`
   */
  authorizeCustom(kind: 'commands' | 'queries', name: string | null): void {
    if (this.#grants.all === true || this.#grants[kind] === true) return;
    if (name === null) throw denied(`the ticket does not grant ${kind}`);
    /* mark: grant-by-name */ this.require(NAMED_GRANTS[kind], Buffer.from(name).toString('latin1'));
  }

  /** Returns true if the ticket grants one right on a name in its stored form. */
  has(right: TicketRight, name: string): boolean {
    if (this.#grants.all === true && right !== 'join') return true;
    // The locks of transactions belong to their keys, so not even the pattern `*` matches them.
    const isInternal = right === 'lock' && name.startsWith(TRANSACTION_LOCK_PREFIX);
    return !isInternal && this.#matcherFor(right).match(name);
  }

  /**
   * Checks one right on a name in its stored form.
   * @throws SmaltiError `DENIED`
   */
  require(right: TicketRight, name: string): void {
    if (this.has(right, name)) return;
    const shown = JSON.stringify(Buffer.from(name.slice(0, 200), 'latin1').toString());
    throw denied(`the ticket does not grant ${GRANTS_BY_RIGHT[right]?.join(' or ') ?? right} on ${shown}`);
  }

  #matcherFor(right: TicketRight): NameMatcher {
    const patterns =
      this.#matchers.get(right) ??
      new NameMatcher((GRANTS_BY_RIGHT[right] ?? []).flatMap((grant) => this.#grants[grant] ?? []));
    this.#matchers.set(right, patterns);
    return patterns;
  }
}

/**
 * Checks the result of a validator.
 * @throws SmaltiError `DENIED`, so that a mistake in the validator grants nothing.
 */
function checkClaims(claims: TicketClaims): void {
  const invalid = (problem: string): SmaltiError =>
    denied(`${problem} (in the claims that the validator's method validate returned)`);
  if (typeof claims?.subject !== 'string' || claims.subject === '')
    throw invalid('the ticket has no subject');
  if (typeof (claims.issuer ?? '') !== 'string') throw invalid('the issuer of the ticket is not a string');
  if (!Number.isFinite(claims.expiresAt)) throw invalid('the ticket has no expiry');
  try {
    checkGrants(claims.grants, 'ignore');
  } catch (error) {
    throw invalid(`the grants of the ticket ${(error as Error).message}`);
  }
}

/**
 * The ticket may be valid, but the node cannot check it yet. Unlike `DENIED`, this error makes a client try
 * again with the same ticket.
 */
export class KeysUnavailable extends SmaltiError {
  constructor() {
    const text = "the node has not fetched the ticket's key from the identity provider yet: try again";
    super('OFFLINE', text, { outcome: 'not-applied', retryable: true });
  }
}

export function denied(message: string): SmaltiError {
  return new SmaltiError('DENIED', message, { outcome: 'not-applied' });
}

export function ticketExpired(): SmaltiError {
  return denied('the ticket has expired: get a new one');
}
