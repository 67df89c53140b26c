// `testService` and the compliance suite use these functions to run the handlers of a service without a
// group.
import type { ApplyContext } from '@smalti/core';
import { ORIGIN, silentLogger } from '@smalti/core';
import type { RoundHooks, RoundReview, ServiceHost } from './service-hooks.ts';

/**
 * Returns a host with the default limits of a node, and with unlimited memory.
 */
export function loneHost(
  given: Pick<ServiceHost, 'clock' | 'scheduler' | 'random' | 'version'> & Partial<ServiceHost>,
): ServiceHost {
  return {
    logger: silentLogger,
    watchdog: undefined,
    pagedReads: null,
    maxMs: 250,
    maxCommandBytes: 4 * 1024 * 1024,
    applied: () => ORIGIN,
    freeBytes: () => Number.POSITIVE_INFINITY,
    checkReads: () => {},
    ...given,
  };
}

/**
 * Runs one encoded call, and returns the command to apply. A call that exceeds the time limit takes more than
 * one round.
 */
export function prepareAlone(
  service: RoundHooks,
  command: Uint8Array,
  context: ApplyContext,
  onProvisional?: (review: RoundReview) => void,
): Uint8Array {
  const call = { command, context, mayRun: true };
  for (;;) {
    const [prepared] = service.prepare([call], Number.POSITIVE_INFINITY, onProvisional);
    if (prepared !== undefined) return prepared;
  }
}
