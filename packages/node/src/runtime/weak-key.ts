import { defaultIdIn } from '../data-directory/owner.ts';
import type { GroupKeys } from '../settings/key-file.ts';
import { settingName } from '../settings/schema.ts';
import type { MemberSettings } from '../settings/settings.ts';
import { UsageError } from '../settings/usage-error.ts';

/**
 * Refuses to create a group with a key that a stranger can guess. An existing group keeps its key, because it
 * must run to rotate that key.
 * @throws UsageError.
 */
export async function refuseWeakKey({ weakness }: GroupKeys, settings: MemberSettings): Promise<void> {
  const { join, cluster, group, data, origin, keyFile } = settings;
  if (!weakness || join.length > 0 || cluster !== null || group !== null) return;
  const { id, damage } = await defaultIdIn(data);
  if (id !== undefined || damage !== undefined) return;
  const rule = `${weakness}. If an existing group uses this key, set ${settingName(settings, 'cluster')} to the id in its status`;
  throw origin === 'options'
    ? new UsageError('key', undefined, rule)
    : new UsageError('--key-file', keyFile, rule);
}
