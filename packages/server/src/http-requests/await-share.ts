import type { Timer } from '@smalti/core';
import type { Context } from 'hono';
import type { Resource, Shares } from '../shares/shares.ts';
import type { Tenant } from '../shares/tenant.ts';
import { clientAborted, HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';

/** A request that has waited this long for its subject's share is refused. */
const MAX_WAIT_MS = 10_000;

/**
 * Waits until `isFree` returns true. Then it calls `take`, before any other request can use the tenant's
 * share.
 * @throws HttpError `OVERLOADED`.
 */
export async function awaitShare(
  context: Context<HttpEnv>,
  shares: Shares,
  tenant: Tenant,
  isFree: () => boolean,
  take: () => void,
): Promise<void> {
  const waitEnd = shares.clock.now() + MAX_WAIT_MS;
  while (!isFree()) {
    if (shares.clock.now() >= waitEnd)
      throw overloadedError(context, 'sends too many requests: try again later');
    const timers: Timer[] = [];
    await new Promise<void>((resolve) => {
      timers.push(tenant.whenReady(resolve), shares.clock.setTimer(waitEnd - shares.clock.now(), resolve));
    });
    for (const timer of timers) timer.cancel();
    if (context.env.incoming.socket.destroyed) throw clientAborted();
  }
  take();
}

/**
 * Waits for the subject's share of the resources, and holds the amounts until `work` has settled, even if the
 * client has left by then. With `isCharged`, the request has paid for its time already, and does not wait for
 * the debt that this has caused.
 * @throws HttpError `OVERLOADED`.
 */
export async function withShare<Result>(
  context: Context<HttpEnv>,
  shares: Shares,
  { isCharged = false, ...amounts }: Partial<Record<Resource, number>> & { readonly isCharged?: boolean },
  work: () => Promise<Result>,
): Promise<Result> {
  const tenant = context.get('tenant');
  if (tenant === undefined) return await work();
  const resources = Object.keys(amounts) as Resource[];
  const add = (sign: 1 | -1): void => {
    for (const each of resources) tenant.add(each, sign * (amounts[each] ?? 0));
  };
  const isFree = () => (isCharged || tenant.hasTime) && resources.every((each) => tenant.hasCapacity(each));
  await awaitShare(context, shares, tenant, isFree, () => add(1));
  try {
    return await work();
  } finally {
    add(-1);
  }
}

/**
 * Returns the error for a request beyond the share of its subject, and closes the connection after the
 * response.
 */
export function overloadedError(context: Context<HttpEnv>, text: string): HttpError {
  context.header('connection', 'close');
  return new HttpError(503, 'OVERLOADED', `the ticket's subject ${text}`, 'not-applied');
}
