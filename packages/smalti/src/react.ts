/* The entry point `smalti/react`. Like `smalti/client`, it loads none of a member's code. */
export type {} from './index.ts';
export type { ClientState, LiveOptions, ReactHooks, SmaltiProviderProps } from './react/hook-types.ts';
export { createHooks } from './react/hooks.ts';
