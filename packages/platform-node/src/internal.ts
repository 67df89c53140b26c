// These exports exist for Smalti's own packages, and may change in any release.
export { findLiveHolder } from './disk/directory-lock.ts';
export { GIT_IGNORE_FILE, ignoreInGit } from './disk/git-ignore.ts';
export { type Heap, processHeap } from './heap.ts';
export { explainDenial } from './permission-model.ts';
export { printable } from './printable.ts';
export { readSoftLimit } from './process-settings.ts';
export {
  clearImmediate,
  clearInterval,
  clearTimeout,
  nextTurn,
  performance,
  queueMicrotask,
  replaceTimers,
  setImmediate,
  setInterval,
  setTimeout,
  sleep,
  type Timeout,
} from './real-timers.ts';
export { examinePath } from './threads/thread-claim.ts';
export { measureVolume } from './volume-space.ts';
export { isInspectorOpen } from './watchdog/debugger.ts';
export { vmWatchdog } from './watchdog/watchdog.ts';
