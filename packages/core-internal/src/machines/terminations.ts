/*
 * This file remembers which of a service's handlers the watchdog has terminated at their limits. A
 * termination can leave other libraries in a broken state, so the status warns of it until the process
 * restarts.
 */
import { sharedState } from '@smalti/core/internal';
import type { Watchdog } from './service-hooks.ts';

const MAX_NAMED_HANDLERS = 5;

/** A process has one watchdog, so these records cover all its nodes, and outlast them. */
const terminatedHandlers = sharedState('terminatedHandlers', new WeakMap<Watchdog, Set<string>>());

/** @param handler the kind and the name, such as `the action mail`. */
export function recordTermination(watchdog: Watchdog, handler: string): void {
  terminatedHandlers.set(watchdog, (terminatedHandlers.get(watchdog) ?? new Set<string>()).add(handler));
}

export function wasTerminated(watchdog: Watchdog | undefined, handler: string): boolean {
  return watchdog !== undefined && terminatedHandlers.get(watchdog)?.has(handler) === true;
}

/** Returns the warning for the status, or null if the watchdog has terminated no handler. */
export function describeTerminations(watchdog: Watchdog | undefined): string | null {
  const handlers = watchdog && terminatedHandlers.get(watchdog);
  if (handlers === undefined) return null;
  const named = [...handlers].slice(0, MAX_NAMED_HANDLERS).join(', ');
  const others = handlers.size > MAX_NAMED_HANDLERS ? ' and others' : '';
  return `this process has terminated ${named}${others} at the limit of time or memory, which may have damaged other libraries that were running then: fix the handler, and restart the process`;
}
