/** The checks of a node's own addresses that depend on whether its directory is new. */
import type { Logger } from '@smalti/core';
import { listDirectory } from '../data-directory/lock.ts';
import { isOwnAddress, isWildcard, whyUnreachable } from '../network/reachability.ts';
import { settingName } from '../settings/schema.ts';
import type { AllSettings } from '../settings/settings.ts';
import { UsageError } from '../settings/usage-error.ts';

/**
 * Refuses a new node that its peers could not dial, because the group would depend on that node's outgoing
 * connections alone. A node that is already a member continues with a warning.
 * @throws UsageError saying what to do.
 */
export async function refuseUnreachable(settings: AllSettings, logger: Logger): Promise<void> {
  const { id, listen, advertise, peers, join, data } = settings;
  const own = [advertise, peers[id]].find((each) => each && !isWildcard(each)) ?? listen;
  const others = Object.entries(peers).flatMap(([peer, place]) => (peer === id ? [] : [place]));
  const why = whyUnreachable(own, [...join, ...others]);
  if (why === null) return;
  const rule = `${why}: listen on an address that they can reach or on 0.0.0.0, or set ${settingName(settings, 'advertise')}`;
  const name = settingName(settings, 'listen');
  if ((await listDirectory(data, settingName(settings, 'data'))).length === 0)
    throw new UsageError(name, listen, rule);
  logger.warn(`${name} ${listen}: ${rule}`);
}

/**
 * Refuses a new node that is configured to join only itself, because it would wait forever. A node that may
 * already be a member is not refused, and only logs a warning.
 * @throws UsageError saying what to do.
 */
export async function refuseJoiningItself(settings: AllSettings, logger: Logger): Promise<void> {
  const { id, join, listen, advertise, peers, data } = settings;
  const ownAddresses = [advertise, peers[id]];
  if (
    join.length === 0 ||
    !join.every((place) => ownAddresses.includes(place) || isOwnAddress(place, listen))
  )
    return;
  const rule = "is this node's own address: give the address of another member";
  const name = settingName(settings, 'join');
  if ((await listDirectory(data, settingName(settings, 'data'))).length === 0)
    throw new UsageError(name, join.join(), rule);
  logger.warn(`${name} ${join.join()}: ${rule}`);
}
