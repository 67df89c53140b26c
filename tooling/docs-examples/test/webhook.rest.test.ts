import { freePort } from '@smalti/config/free-port';
import { silentLogger as logger } from '@smalti/core';
import { issueTicket, openSmalti } from 'smalti';
import { expect, it, onTestFinished, vi } from 'vitest';
import { onPayment, shop } from '../src/service/webhook.ts';

it('only the webhook marks an order as paid, and it may deliver twice', async () => {
  const [ticketKey, password] = ['t'.repeat(64), 'p'.repeat(32)];
  vi.stubEnv('SMALTI_TICKET_KEY', ticketKey);
  onTestFinished(() => void vi.unstubAllEnvs());
  const http = `127.0.0.1:${await freePort()}`;
  await using member = await openSmalti({ machine: shop, inMemory: true, http, password, ticketKey, logger });
  const order = await member.commands.buy();

  const user = await issueTicket({ key: ticketKey, subject: 'ada', grants: { command: ['markPaid'] } });
  for (const authorization of [`Bearer ${user}`, `Basic ${btoa(`default:${password}`)}`]) {
    const request = { method: 'POST', headers: { authorization }, body: JSON.stringify(order) };
    const response = await fetch(`http://${http}/commands/markPaid`, request);
    expect(await response.text()).toContain('NOT_THE_WEBHOOK');
  }
  expect(await member.queries.status(order)).toBe('open');

  const deliver = async (id: string) => (await onPayment(`http://${http}`, id)).status;
  expect([await deliver(order), await deliver(order), await deliver('lost')]).toEqual([204, 204, 500]);
  expect(await member.queries.status(order)).toBe('paid');
});
