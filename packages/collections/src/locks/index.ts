export { ELECT_OPTIONS, type ElectOptions, elect, type Lead } from './elect.ts';
export { Held } from './held.ts';
export { type Holder, Lock } from './lock.ts';
export { type LockOptions, termsOf } from './lock-options.ts';
export { ProcessLocks } from './process-locks.ts';
