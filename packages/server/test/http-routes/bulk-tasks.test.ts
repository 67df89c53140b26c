import { SmaltiError } from '@smalti/core';
import { SERVICE, type SelectedTasks } from '@smalti/core-internal';
import { expect, it, vi } from 'vitest';
import { toHttpError } from '../../src/http-requests/http-error.ts';
import { adminRoutes } from '../../src/http-routes/admin/route-table.ts';

const TOKEN = 't'.repeat(32);
const FULL_BATCH = { changed: 250, next: 'mail/250' };

/** Cancels the tasks of a service whose batches end as `change` decides. */
async function cancelAll(change: SelectedTasks['change'], query = '') {
  const recordOrder = vi.fn();
  const machine = {
    descriptor: { name: 'example.com/mailer' },
    [SERVICE]: { selectTasks: () => ({ change }) },
  };
  const app = adminRoutes({ machine, recordOrder } as never, TOKEN, {} as never);
  app.onError((error, context) => {
    const { code, message, outcome } = toHttpError(error);
    return context.json({ code, message, outcome });
  });
  const url = `/admin/tasks/cancel-all?name=mail${query}`;
  const request = { method: 'POST', headers: { authorization: `Bearer ${TOKEN}` } };
  const response = await app.request(url, request, { incoming: { url, headers: {}, socket: {} } });
  return { body: await response.json(), audited: recordOrder.mock.calls.map(([entry]) => entry) };
}

it('a bulk change starts no batch after its timeout', async () => {
  expect(await cancelAll(async () => FULL_BATCH, '&timeout=0')).toMatchObject({
    body: { changed: 250, done: false },
    audited: [
      { detail: 'cancel 250 tasks (name mail)', outcome: expect.stringMatching(/^TIMEOUT .* all tasks$/) },
    ],
  });
});

it('a bulk change whose later batch fails reports the tasks that it has changed', async () => {
  const refusal = new SmaltiError('VERSION_MISMATCH', 'the leader is older', { outcome: 'not-applied' });
  const change = vi
    .fn<SelectedTasks['change']>()
    .mockResolvedValueOnce(FULL_BATCH)
    .mockRejectedValue(refusal);
  expect(await cancelAll(change)).toMatchObject({
    body: { code: 'VERSION_MISMATCH', message: expect.stringContaining('250 tasks'), outcome: 'unknown' },
    audited: [{ detail: 'cancel 250 tasks (name mail)' }],
  });
  expect(change).toHaveBeenLastCalledWith('cancel', FULL_BATCH.next);
});
