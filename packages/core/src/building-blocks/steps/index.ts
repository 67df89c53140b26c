export {
  abandon,
  allocate,
  close,
  list,
  lock,
  open,
  read,
  readAll,
  readFile,
  release,
  rename,
  size,
  sync,
  syncDirectory,
  truncate,
  unlink,
  write,
  writeAndSync,
} from './disk-steps.ts';
export {
  type DirectoryOwner,
  type DiskFaults,
  enterDirectory,
  IDENTITY_FILE,
  type LockedDirectory,
  notEmpty,
  openStore,
  UNFINISHED_IDENTITY_FILE,
} from './open-store.ts';
export {
  call,
  nextTurn,
  run,
  type Steps,
  TimeSlice,
  type TimeSliceLimits,
  type Wait,
  yieldToForeground,
} from './steps.ts';
export { decodeText, encodeText } from './text-file.ts';

// Former names, which earlier releases exported.

export {
  /** @deprecated Use `TimeSlice`. */
  TimeSlice as Stint,
  /** @deprecated Use `TimeSliceLimits`. */
  type TimeSliceLimits as StintBounds,
} from './steps.ts';
