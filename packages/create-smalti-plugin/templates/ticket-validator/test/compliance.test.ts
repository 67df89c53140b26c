import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { registerCases, ticketValidatorSuite } from '@smalti/compliance';
import type { TicketClaims } from '@smalti/core';
import { tokenValidator } from '../src/index.ts';

const cases = ticketValidatorSuite(async () => {
  const table = new Map<string, TicketClaims>();
  return {
    validator: tokenValidator(async (token) => table.get(token)),
    async issue(claims) {
      const token = randomUUID();
      table.set(token, claims);
      return token;
    },
    forge: async () => randomUUID(),
  };
});

registerCases({ describe, it }, 'the ticket validator', cases);
