// The types of `require('smalti/adapters/keyv')`: see ../index.d.cts.
// @ts-ignore
export * from '../../dist/adapters/keyv.js';
