import type { connectSmalti as connect } from '@smalti/client';

/** Connects to a cluster as a client, which stores no data and is not a member. The client's code is loaded by the first call. */
export const connectSmalti = (async (...given: Parameters<typeof connect>) =>
  (await import('@smalti/client')).connectSmalti(...given)) as typeof connect;
