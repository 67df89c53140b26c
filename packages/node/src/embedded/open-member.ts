import { type AnyStateMachine, SmaltiError } from '@smalti/core';
import type { KvMachine } from '@smalti/keyspace';
import { toLogger } from '@smalti/platform-node';
import type { CallsTo } from '../gateway/index.ts';
import { KvNode, type NodeParts } from '../node/index.ts';
import { type GroupOf, isKeyspace } from '../service/index.ts';
import type { MemberOptions } from './generated/options.ts';
import { keysOf, memberSettings } from './member-options.ts';
import { StartLogger, waitForGroup, waitForVersion } from './wait-for-group.ts';

/** A node that has joined its group. */
export type Member<Machine extends AnyStateMachine = KvMachine> = KvNode<Machine> & {
  readonly group: GroupOf<Machine>;
  readonly calls: CallsTo<Machine>;
};

/**
 * Makes this process a member of a group, opens the requested servers, and waits until the group can be read and written. A new group needs
 * a majority of its processes for that.
 * @throws SmaltiError `BAD_OPTION`, `ADDRESS_IN_USE`, `STORAGE_*`, `ABORTED`. Nothing is left open after a failure.
 */
export async function openMember<Machine extends AnyStateMachine = KvMachine>(
  options: MemberOptions,
  parts: NodeParts = {},
): Promise<Member<Machine>> {
  try {
    return await startMember(options, parts);
  } catch (error) {
    // An ephemeral node that was removed while it was down starts again as a new member.
    if (error instanceof SmaltiError && error.code === 'REMOVED' && options.ephemeral)
      return startMember(options, parts);
    throw error;
  }
}

async function startMember<Machine extends AnyStateMachine>(
  options: MemberOptions,
  parts: NodeParts,
): Promise<Member<Machine>> {
  const [settings, { keys, comments = [], doubt }] = [memberSettings(options), keysOf(options)];
  const { signal, meter, tracer } = options;
  const quiet = new StartLogger();
  const logger = toLogger(options.logger, quiet);
  if (doubt !== null) logger.warn(doubt);
  // Each of these may also be null or false, which means absent.
  const [abort, telemetry] = [signal || undefined, { meter: meter || null, tracer: tracer || null }];
  // The log that is replayed at the start fills the change feed, so a watch can resume after a restart.
  const events = {
    online: () => {},
    starting({ machine }: KvNode<Machine>) {
      if (isKeyspace(machine)) machine.keepRecentChanges();
    },
  };
  const member = (await KvNode.start(
    { ...settings, keyComments: comments },
    keys,
    logger,
    events,
    abort,
    parts,
  )) as Member<Machine>;
  try {
    member.reportTo(telemetry);
    await waitForGroup(member, logger, abort);
    if (!isKeyspace(member.machine)) await waitForVersion(member.group, abort);
  } catch (error) {
    await member.close().catch(() => {});
    throw error;
  }
  quiet.started();
  return member;
}
