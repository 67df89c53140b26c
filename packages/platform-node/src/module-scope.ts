import { AsyncResource } from 'node:async_hooks';

/**
 * Holds an async context. Jest reports each live resource as an open handle, unless its `hasRef` returns
 * false.
 */
export class AsyncScope extends AsyncResource {
  hasRef(): boolean {
    return false;
  }
}

const MODULE_SCOPE = new AsyncScope('SmaltiPlatform');

/**
 * Creates a timer or a thread outside the current request, whose async context it would otherwise pass on to
 * all its callbacks.
 */
export function inModuleScope<Result>(create: () => Result): Result {
  return MODULE_SCOPE.runInAsyncScope(create);
}
