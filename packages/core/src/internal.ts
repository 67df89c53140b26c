/* The entry point `@smalti/core/internal`: the hooks that Smalti's own packages share. It may change in any release. */
export * from './host/checked-plugins/machine-hooks.ts';
