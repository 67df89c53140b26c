export type {} from './index.ts';
export {
  type Exploration,
  ExploreError,
  type ExploreOptions,
  explore,
  type WorkerContext,
} from './testing/explore.ts';
export {
  type TestClientOptions,
  type TestCluster,
  type TestClusterOptions,
  testCluster,
} from './testing/test-cluster.ts';
export { type TestService, type TestServiceOptions, testService } from './testing/test-service.ts';
