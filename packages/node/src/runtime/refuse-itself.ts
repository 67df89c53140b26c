import type { Logger } from '@smalti/core';
import { contentOf } from '../data-directory/lock.ts';
import { isOwnAddress } from '../network/reachability.ts';
import { settingName } from '../settings/schema.ts';
import type { MemberSettings } from '../settings/settings.ts';
import { UsageError } from '../settings/usage-error.ts';

/**
 * Refuses a new node that is configured to join only itself, because it would wait forever. A node that may already be a member is not
 * refused, and only logs a warning.
 * @throws UsageError saying what to do.
 */
export async function refuseItself(settings: MemberSettings, logger: Logger): Promise<void> {
  const { id, join, listen, advertise, peers, data } = settings;
  const ownAddresses = [advertise, peers[id]];
  if (
    join.length === 0 ||
    !join.every((place) => ownAddresses.includes(place) || isOwnAddress(place, listen))
  )
    return;
  const rule = "is this node's own address: give the address of another member";
  const name = settingName(settings, 'join');
  if ((await contentOf(data, settingName(settings, 'data'))).length === 0)
    throw new UsageError(name, join.join(), rule);
  logger.warn(`${name} ${join.join()}: ${rule}`);
}
