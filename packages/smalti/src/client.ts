/* The entry point `smalti/client`. It loads no member, so it also runs in browsers. */
export * from '@smalti/client';
