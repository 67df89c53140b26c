import type { TicketValidator } from '@smalti/core';

/** The password of Redis clients and of the backend. It never changes. */
export const SERVICE_PASSWORD = 'service';

/** Accepts tickets of the form `SUBJECT@EXPIRY`. Verifying a signature would wait for real I/O. */
export const ticketValidator: TicketValidator = {
  descriptor: { name: 'simulated', version: '0', contract: 'ticket-validator', contractVersion: 1 },
  async validate(ticket) {
    const [[subject = '', expiry], all] = [ticket.split('@'), ['*']];
    const grants = { write: all, lock: all, put: all, work: all, limit: all, batch: all };
    const ofService = {
      command: ['change', 'sweep', 'probe', 'inflate', 'work', 'ping', 'expire', 'notify', 'editCards'],
      query: ['select', 'probes', 'endless', 'work', 'ping', 'readCards', 'followCards', 'listCards'],
    };
    return { subject, expiresAt: Number(expiry), grants: { ...grants, ...ofService } };
  },
};

/** The state of a cluster's ticket issuer and of its clients' password. */
export class Credentials {
  issuer: 'healthy' | 'down' | 'slow' | 'late' | 'stale' | 'an error page' = 'healthy';
  /** The password with which clients start. Each change adds 1. */
  password = 1;
  /** The nodes that still have the previous password. */
  readonly outdatedNodes = new Set<string>();
  readonly passwordsOf = (id: string) => [
    SERVICE_PASSWORD,
    `${this.password - Number(this.outdatedNodes.has(id))}`,
  ];
}
