// The types of `require('smalti/adapters/fastify-session')`: see ../index.d.cts.
// @ts-ignore
export * from '../../dist/adapters/fastify-session.js';
