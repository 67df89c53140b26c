import { AsyncResource } from 'node:async_hooks';

const MODULE_SCOPE = new AsyncResource('SmaltiPlatform');

/** Creates a timer or a thread outside the current request, whose async context it would otherwise pass on to all its callbacks. */
export function inModuleScope<Result>(create: () => Result): Result {
  return MODULE_SCOPE.runInAsyncScope(create);
}
