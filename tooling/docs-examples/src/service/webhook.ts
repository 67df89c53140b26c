import { defineService, issueTicket, mapOf } from 'smalti';
import { z } from 'zod';

/** No user may ever get a ticket with this subject. */
const subject = 'system:payments';

export const shop = defineService({
  name: 'example.com/shop',
  state: { orders: mapOf<'open' | 'paid'>() },
  commands: {
    buy({ orders }, _, { id }) {
      const order = id();
      orders.set(order, 'open');
      return order;
    },
    markPaid: {
      schema: z.string(),
      run({ orders }, order, { caller, reject }) {
        if (caller !== JSON.stringify(['', subject])) reject('NOT_THE_WEBHOOK');
        if (!orders.has(order)) reject('UNKNOWN_ORDER');
        orders.set(order, 'paid'); // a repeated delivery changes nothing
      },
    },
  },
  queries: { status: ({ orders }, order: string) => orders.get(order) },
});

/** Call this once the provider's library has verified the request's signature. */
export async function onPayment(nodeUrl: string, order: string): Promise<Response> {
  const key = process.env.SMALTI_TICKET_KEY;
  const ticket = await issueTicket({ key, subject, ttlMs: '1m', grants: { command: ['markPaid'] } });
  const { ok } = await fetch(`${nodeUrl}/commands/markPaid`, {
    method: 'POST',
    headers: { authorization: `Bearer ${ticket}` },
    body: JSON.stringify(order),
  });
  return new Response(null, { status: ok ? 204 : 500 }); // after a failure, the provider delivers again
}
