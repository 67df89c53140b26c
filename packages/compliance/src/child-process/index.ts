export { type ChildProcessLogStore, childProcessLogStore } from './child-process-log-store.ts';
export { type ChildProcessSnapshotStore, childProcessSnapshotStore } from './child-process-snapshot-store.ts';
export {
  type OpenLogStore,
  type ServedLogStore,
  type ServedStoreContext,
  serveLogStore,
} from './serve-log-store.ts';
export { type ServedSnapshotStore, serveSnapshotStore } from './serve-snapshot-store.ts';
