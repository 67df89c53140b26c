// The types of `require('smalti/react')`. Every supported Node.js can require an ES module, which the `node16` setting does not know.
// @ts-ignore
export * from '../dist/react.js';
