// The types of `require('smalti/adapters/express-rate-limit')`: see ../index.d.cts.
// @ts-ignore
export * from '../../dist/adapters/express-rate-limit.js';
