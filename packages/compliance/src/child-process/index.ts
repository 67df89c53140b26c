export { type ChildProcessLogStore, childProcessLogStore } from './child-process-log-store.ts';
export {
  type OpenLogStore,
  type ServedLogStore,
  type ServedStoreContext,
  serveLogStore,
} from './serve-log-store.ts';
