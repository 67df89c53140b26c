import { SmaltiError, type TicketClaims, type TicketValidator } from '@smalti/core';

/**
 * Creates a validator for opaque tokens. `find` returns the claims of a token, or undefined if the token is
 * unknown.
 */
export function tokenValidator(find: (token: string) => Promise<TicketClaims | undefined>): TicketValidator {
  return {
    descriptor: { name: 'token-table', version: '0.1.0', contract: 'ticket-validator', contractVersion: 1 },
    async validate(ticket, now) {
      // If the lookup fails, let its error propagate instead of reporting DENIED. The client retries after
      // other errors, but gives up after DENIED.
      const claims = await find(ticket);
      if (claims === undefined) throw new SmaltiError('DENIED', 'the ticket is unknown');
      if (claims.expiresAt <= now) throw new SmaltiError('DENIED', 'the ticket has expired');
      return claims;
    },
  };
}
