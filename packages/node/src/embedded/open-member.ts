import { toLogger } from '@smalti/platform-node';
import type { TypedCalls } from '../gateway/index.ts';
import { KvNode, type NodeParts } from '../node/index.ts';
import type { KvGroup } from '../service/index.ts';
import type { MemberOptions } from './generated/options.ts';
import { keysOf, memberSettings } from './member-options.ts';
import { StartLogger, waitForGroup } from './wait-for-group.ts';

/** A node that has joined its group. */
export type Member = KvNode & { readonly group: KvGroup; readonly calls: TypedCalls };

/**
 * Makes this process a member of a group, opens the requested servers, and waits until the group can be read and written. A new group needs
 * a majority of its processes for that.
 * @throws SmaltiError `BAD_OPTION`, `ADDRESS_IN_USE`, `STORAGE_*`, `ABORTED`. Nothing is left open after a failure.
 */
export async function openMember(options: MemberOptions, parts: NodeParts = {}): Promise<Member> {
  const [settings, { keys, comments = [], doubt }] = [memberSettings(options), keysOf(options)];
  const { signal, meter, tracer } = options;
  const quiet = new StartLogger();
  const logger = toLogger(options.logger, quiet);
  if (doubt !== null) logger.warn(doubt);
  // Each of these may also be null or false, which means absent.
  const [abort, telemetry] = [signal || undefined, { meter: meter || null, tracer: tracer || null }];
  // The log that is replayed at the start fills the change feed, so a watch can resume after a restart.
  const events = { online: () => {}, starting: ({ machine }: KvNode) => machine.keepRecentChanges() };
  const member = (await KvNode.start(
    { ...settings, keyComments: comments },
    keys,
    logger,
    events,
    abort,
    parts,
  )) as Member;
  try {
    member.reportTo(telemetry);
    await waitForGroup(member, logger, abort);
  } catch (error) {
    await member.close().catch(() => {});
    throw error;
  }
  quiet.started();
  return member;
}
