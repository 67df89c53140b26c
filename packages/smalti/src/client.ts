/* The entry point `smalti/client`. It loads none of a member's code, so it also runs in browsers. */
export * from '@smalti/client';
export type {} from './index.ts';
