// The types of `require('smalti/adapters/socket.io')`: see ../index.d.cts.
// @ts-ignore
export * from '../../dist/adapters/socket-io.js';
