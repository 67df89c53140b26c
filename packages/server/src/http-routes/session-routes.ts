import { randomBytes } from 'node:crypto';
import type { NodeService } from '@smalti/node/internal';
import { Hono } from 'hono';
import { sessionIdOf } from '../http-requests/client-sessions.ts';
import { awaitGroup } from '../http-requests/group-handles.ts';
import { HttpError } from '../http-requests/http-error.ts';
import { acceptsOnly } from '../http-requests/known-parts.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { HANDSHAKE_MS } from '../shares/costs.ts';
import { SESSION_SECRET_BYTES } from '../shares/holder-privacy.ts';

/**
 * `/sessions` opens a client session for numbered writes. A ticket holder gets a secret in place of its id.
 */
export function sessionRoutes(service: NodeService): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  app.post(
    '/sessions',
    acceptsOnly({ repeat: 'harmless' }, async (context) => {
      const group = await awaitGroup(service);
      const { ticket, tenant } = context.var;
      if (ticket === undefined) return context.json({ session: await group.openSession() }, 201);
      if (!ticket.mayWrite)
        throw new HttpError(
          403,
          'DENIED',
          'the ticket grants no commands, and queries need no client session',
          'not-applied',
        );
      const waitMs = Math.ceil(tenant?.takeSession(1) ?? 0);
      if (waitMs > 0) {
        tenant?.takeSession(-1);
        throw new HttpError(
          503,
          'OVERLOADED',
          'too many client sessions were opened: reuse one',
          'not-applied',
          waitMs,
        );
      }
      tenant?.charge(HANDSHAKE_MS);
      const session = randomBytes(SESSION_SECRET_BYTES).toString('hex');
      await group.openSession({ id: sessionIdOf(context, service, session) });
      return context.json({ session }, 201);
    }),
  );
  app.all('/sessions', (context) => {
    context.header('allow', 'POST');
    throw new HttpError(405, 'METHOD_NOT_ALLOWED', 'use POST to open a client session');
  });
  return app;
}
