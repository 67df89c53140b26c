import { silentLogger } from '@smalti/core';
import { expect, it } from 'vitest';
import { createApp } from '../../src/http/app.ts';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/http-server.ts';
import { HTTP_ROUTES } from '../../src/http-routes/route-catalogue.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

it('every path that is served is in the catalogue, and no other', () => {
  const { routes } = createApp(fakeService(new FakeGroup()), silentLogger, DEFAULT_HTTP_LIMITS);
  // Ignore the routes registered for all methods: they are only middleware, and fallbacks for unsupported
  // methods.
  const served = routes
    .filter(({ method, path }) => method !== 'ALL' && method !== 'OPTIONS' && !path.startsWith('/page/'))
    .map(({ method, path }) => `${method} ${path}`);
  const reported = HTTP_ROUTES.map(
    ({ method, path }) => `${method} ${path.replace('{key}', '*').replace(/\{(\w+)\}/g, ':$1')}`,
  );
  expect([...new Set(served)].sort()).toEqual([...reported].sort());
});
