export { HarnessJoiner, type JoinerOptions } from './harness-joiner.ts';
export { HarnessProvider, type ProviderOptions } from './harness-provider.ts';
export { cluster, damaged, framer, group, identityOf, makeLog, network, sealed } from './source.ts';
export {
  type Conditions,
  type Delivered,
  SyncHarness,
  type SyncHarnessOptions,
  TIMING,
  type TypedMessage,
} from './sync-harness.ts';
