/*
 * The entry point `@smalti/node/internal/types` has the internal types that the public declarations of other
 * packages name. Unlike those of `@smalti/node/internal`, its declarations compile without `@types/node`.
 */
export type { MemberOptions } from './embedded/generated/options.ts';
export type { Member } from './embedded/open-member.ts';
export type { NodeDeps } from './runtime/node-deps.ts';
export type { LoadProtocols, ProtocolDeps, ProtocolServer, Protocols } from './servers/protocols.ts';
export type { MemberSettings } from './settings/settings.ts';
