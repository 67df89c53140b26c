export { HarnessJoiner, type JoinerOptions } from './harness-joiner.ts';
export { HarnessProvider, type ProviderOptions } from './harness-provider.ts';
export { cluster, damageFrames, framer, group, identityOf, makeLog, network, sealEntries } from './source.ts';
export {
  type DeliveredMessage,
  type NetworkConditions,
  SyncHarness,
  type SyncHarnessOptions,
  TIMING,
  type TypedMessage,
} from './sync-harness.ts';
