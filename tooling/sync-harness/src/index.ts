export { BenchJoiner, type JoinerOptions } from './bench-joiner.ts';
export { BenchProvider, type ProviderOptions } from './bench-provider.ts';
export { cluster, damaged, framer, group, identityOf, makeLog, network, sealed } from './source.ts';
export {
  type Conditions,
  type Delivered,
  SyncBench,
  type SyncBenchOptions,
  TIMING,
  type TypedMessage,
} from './sync-bench.ts';
