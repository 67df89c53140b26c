export { BenchJoiner, type JoinerOptions } from './harness-joiner.ts';
export { BenchProvider, type ProviderOptions } from './harness-provider.ts';
export { cluster, damaged, framer, group, identityOf, makeLog, network, sealed } from './source.ts';
export {
  type Conditions,
  type Delivered,
  SyncBench,
  type SyncBenchOptions,
  TIMING,
  type TypedMessage,
} from './sync-harness.ts';
