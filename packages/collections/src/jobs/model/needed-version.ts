import { SmaltiError } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import type { CallOptions } from '../../calls/call-options.ts';
import type { StoredKey } from '../../keys/stored-key.ts';

/** The machine version that introduced each feature. */
export const FEATURE_VERSIONS = {
  overlap: 5,
  'a stored schedule': 5,
  'running a schedule by hand': 5,
  'an interval schedule': 6,
  'pausing or resuming a schedule': 6,
  step: 6,
  open: 7,
} as const;

export type Feature = keyof typeof FEATURE_VERSIONS;

export function hasFeature({ client }: StoredKey, feature: Feature): boolean {
  return (client.machineVersion?.() ?? FEATURE_VERSIONS[feature]) >= FEATURE_VERSIONS[feature];
}

/**
 * A node of an older release can neither decode the newer operations nor compute an interval, so they must
 * not be sent to it.
 */
export async function demandFeature(at: StoredKey, feature: Feature, options: CallOptions): Promise<void> {
  const { client } = at;
  // A remote client cannot tell a late member from an old one, so it waits for a limited time, and then asks
  // for an upgrade.
  const maxWaitMs = client.isActivating === undefined ? DEFAULT_CALL_TIMEOUT_MS : Number.POSITIVE_INFINITY;
  const deadline = client.clock.now() + Math.min(options.timeoutMs ?? DEFAULT_CALL_TIMEOUT_MS, maxWaitMs);
  // This process may not know the active version yet.
  let { at: index } = await at.nothing(options);
  try {
    // A new group is at version 1 until every member has reported its newest version.
    while (client.isActivating?.() ?? client.machineVersion?.() === 1)
      await client.reaches(++index, { ...options, timeoutMs: Math.max(0, deadline - client.clock.now()) });
  } catch (error) {
    if (!(error instanceof SmaltiError && error.code === 'TIMEOUT') || client.isActivating?.()) throw error;
  }
  checkFeature(at, feature);
}

/** @throws SmaltiError `REJECTED` if the version that this process knows lacks the feature. */
export function checkFeature(at: StoredKey, feature: Feature): void {
  if (hasFeature(at, feature)) return;
  const text = `${at.where}: ${feature} needs version ${FEATURE_VERSIONS[feature]} of the state machine: upgrade all members first; see machineVersion in the status`;
  throw new SmaltiError('REJECTED', text, { outcome: 'not-applied' });
}
