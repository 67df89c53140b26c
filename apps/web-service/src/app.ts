/**
 * The HTTP side of the service. Sessions, rate limit counters and the mail queue are stored in Smalti, so any
 * replica can serve any request.
 */

import express, { type Express, type RequestHandler } from 'express';
import { rateLimit } from 'express-rate-limit';
import session from 'express-session';
import type { Collections } from 'smalti';
import { SmaltiRateLimitStore } from 'smalti/adapters/express-rate-limit';
import { SmaltiSessionStore } from 'smalti/adapters/express-session';
import { mailQueue } from './jobs.ts';
import { checkPassword } from './passwords.ts';

declare module 'express-session' {
  interface SessionData {
    user: string;
  }
}

const requireLogin: RequestHandler = (request, response, next) => {
  if (request.session.user === undefined) response.status(401).json({ error: 'log in first' });
  else next();
};

export function createApp(smalti: Collections, sessionSecret: string): Express {
  const app = express();
  app.use(
    express.urlencoded(),
    session({
      store: new SmaltiSessionStore(smalti),
      secret: sessionSecret,
      resave: false,
      saveUninitialized: false,
      rolling: true,
      cookie: { maxAge: 60 * 60_000, sameSite: 'lax', secure: 'auto' },
    }),
  );

  app.post('/login', async (request, response, next) => {
    const { user, password }: Record<string, unknown> = request.body ?? {};
    if (typeof user !== 'string') return void response.status(400).json({ error: 'user is missing' });
    if (typeof password !== 'string') return void response.status(400).json({ error: 'password is missing' });
    if (!(await checkPassword(smalti, user, password)))
      return void response.status(401).json({ error: 'wrong password' });
    request.session.regenerate((error) => {
      if (error) return next(error);
      request.session.user = user;
      // Save the session before responding. Otherwise the cookie is sent before the session is stored, and
      // the next request may not find it.
      request.session.save((error) => (error ? next(error) : response.json({ user })));
    });
  });

  app.get('/me', requireLogin, (request, response) => {
    response.json({ user: request.session.user });
  });

  const fivePerMinute = rateLimit({
    store: new SmaltiRateLimitStore(smalti, { name: 'invitations' }),
    limit: 5,
    windowMs: 60_000,
    keyGenerator: (request) => String(request.session.user),
    message: { error: 'too many invitations' },
  });

  app.post('/invitations', requireLogin, fivePerMinute, async (request, response) => {
    const to: unknown = request.body?.to;
    if (typeof to !== 'string') return void response.status(400).json({ error: 'to is missing' });
    // Once this resolves, the job is on the disks of a majority.
    const { id } = await mailQueue(smalti).put({ to, subject: `${request.session.user} invites you` });
    response.status(202).json({ job: id });
  });

  return app;
}
