// The types of `require('smalti/adapters/express-session')`: see ../index.d.cts.
// @ts-ignore
export * from '../../dist/adapters/express-session.js';
