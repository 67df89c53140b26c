export type { AsyncSessionContext, Received } from './async-context.ts';
export { type AsyncSessionOptions, asyncSession } from './async-session.ts';
export { CatchUpThrottle, type ThrottleSettings } from './catch-up-throttle.ts';
export { type Choice, choosePeer } from './choose-peer.ts';
export { type ImportedSection, importItems } from './import-items.ts';
export { checkIntegerOptions, type OptionBounds } from './integer-options.ts';
export {
  KnownPeers,
  type PeerPolicy,
  type PeerStatus,
} from './known-peers.ts';
export { Latencies } from './latencies.ts';
export { overrideContext } from './override-context.ts';
export { Pace, ResponsePacing } from './pace.ts';
export { RateMeter } from './rate-meter.ts';
export { type Request, RequestTable, type RequestTimeouts } from './request-table.ts';
export { type Run, RunAssembler } from './run-assembler.ts';
export { holds, holesOf, intersect, lengthOf, type Span } from './span.ts';
