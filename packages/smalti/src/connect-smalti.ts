import type { connectSmalti as connect, connectService as connectToService } from '@smalti/client';

/**
 * Connects to a cluster as a client, which stores no data and is not a member. The client's code is loaded by
 * the first call.
 */
export const connectSmalti = (async (...given: Parameters<typeof connect>) =>
  (await import('@smalti/client')).connectSmalti(...given)) as typeof connect;

/**
 * Connects to a cluster that runs a service, of which the client needs only the type:
 * `connectService<typeof shop>(addresses)`.
 */
export const connectService = (async (...given: Parameters<typeof connectToService>) =>
  (await import('@smalti/client')).connectService(...given)) as typeof connectToService;
