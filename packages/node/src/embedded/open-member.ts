import { toLogger } from '@smalti/platform-node';
import type { TypedCalls } from '../gateway/index.ts';
import { KvNode, type NodeParts } from '../node/index.ts';
import type { KvGroup } from '../service/index.ts';
import { keysOf, type MemberOptions, memberSettings } from './member-options.ts';
import { errorInOptions, loggerInOptions } from './option-names.ts';
import { StartLogger, waitForGroup } from './wait-for-group.ts';

/** A node whose group is there. */
export type Member = KvNode & { readonly group: KvGroup; readonly calls: TypedCalls };

/**
 * Has this process be a member of a group, opens the servers that it is to have, and waits until the group can be read and written.
 * A new group needs more than half of its processes for that.
 *
 * @throws SmaltiError `BAD_OPTION`, `ADDRESS_IN_USE`, `STORAGE_*`, `ABORTED`. Nothing is left open then.
 */
export async function openMember(options: MemberOptions, parts: NodeParts = {}): Promise<Member> {
  const [settings, keys] = [memberSettings(options), keysOf(options)];
  const { signal } = options;
  const quiet = new StartLogger();
  const logger = loggerInOptions(toLogger(options.logger, quiet));
  try {
    const member = (await KvNode.start(
      settings,
      keys,
      logger,
      { online: () => {} },
      signal,
      parts,
    )) as Member;
    try {
      member.reportTo(options);
      await waitForGroup(member, logger, signal);
    } catch (error) {
      await member.close().catch(() => {});
      throw error;
    }
    quiet.started();
    return member;
  } catch (error) {
    throw errorInOptions(error);
  }
}
