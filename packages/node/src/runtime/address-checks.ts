import type { Logger } from '@smalti/core';
import { contentOf } from '../data-directory/lock.ts';
import { isWildcard, unreachable } from '../network/reachability.ts';
import { settingName } from '../settings/schema.ts';
import type { MemberSettings } from '../settings/settings.ts';
import { UsageError } from '../settings/usage-error.ts';

/**
 * Refuses a new node that its peers could not dial, because the group would depend on that node's outgoing connections alone. A node that is
 * already a member continues with a warning.
 * @throws UsageError saying what to do.
 */
export async function refuseUnreachable(settings: MemberSettings, logger: Logger): Promise<void> {
  const { id, listen, advertise, peers, join, data } = settings;
  const own = [advertise, peers[id]].find((each) => each && !isWildcard(each)) ?? listen;
  const others = Object.entries(peers).flatMap(([peer, place]) => (peer === id ? [] : [place]));
  const why = unreachable(own, [...join, ...others]);
  if (why === null) return;
  const rule = `${why}: listen on an address that they can reach or on 0.0.0.0, or set ${settingName(settings, 'advertise')}`;
  const name = settingName(settings, 'listen');
  if ((await contentOf(data, settingName(settings, 'data'))).length === 0)
    throw new UsageError(name, listen, rule);
  logger.warn(`${name} ${listen}: ${rule}`);
}
