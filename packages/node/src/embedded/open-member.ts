import { type AnyStateMachine, SmaltiError } from '@smalti/core';
import type { KvMachine } from '@smalti/keyspace';
import { nodeClock, toLogger } from '@smalti/platform-node';
import { defaultIdIn, storedId } from '../data-directory/owner.ts';
import { StartWatch } from '../data-directory/start-watch.ts';
import type { CallsTo } from '../gateway/typed-calls.ts';
import { type AnyGroup, isKeyspace, type NodeGroup } from '../machine/node-machine.ts';
import { startWhenDirectoryIsFree } from '../runtime/directory-wait.ts';
import type { NodeDeps } from '../runtime/node-deps.ts';
import { NodeRuntime } from '../runtime/node-runtime.ts';
import { refuseWeakKey } from '../runtime/weak-key.ts';
import type { MemberSettings } from '../settings/settings.ts';
import { UsageError } from '../settings/usage-error.ts';
import type { MemberOptions } from './generated/options.ts';
import { memberSettings, parseKeys } from './member-options.ts';
import { StartLogger, waitForGroup, waitForSwitches } from './wait-for-group.ts';

/** A node that has joined its group. */
export type Member<Machine extends AnyStateMachine = KvMachine> = NodeRuntime<Machine> & {
  /** The group, which executes commands and queries. */
  readonly group: NodeGroup<Machine>;
  /** The calls on which the typed API is built. */
  readonly calls: CallsTo<Machine>;
};

/**
 * Makes this process a member of a group, opens the requested servers, and waits until the group can be read
 * and written. For a new group, a majority of its processes must be running.
 * @throws SmaltiError `BAD_OPTION`, `ADDRESS_IN_USE`, `STORAGE_*`, `ABORTED`. Nothing is left open after a
 *   failure, except as the option `signal` describes.
 */
export async function openMember<Machine extends AnyStateMachine = KvMachine>(
  options: Partial<MemberOptions>,
  deps: Omit<NodeDeps, 'plugins'> = {},
): Promise<Member<Machine>> {
  try {
    return await startMember(options, deps);
  } catch (error) {
    // An ephemeral node that was removed while it was down starts again as a new member.
    if (error instanceof SmaltiError && error.code === 'REMOVED' && options.ephemeral)
      return startMember(options, deps);
    throw error;
  }
}

async function startMember<Machine extends AnyStateMachine>(
  options: Partial<MemberOptions>,
  deps: NodeDeps,
): Promise<Member<Machine>> {
  const data: unknown = Reflect.get(Object(options), 'data');
  const quiet = new StartLogger();
  const logger = toLogger(options?.logger, quiet);
  const clock = deps.ports === undefined ? nodeClock : null;
  const readSettings = async (): Promise<MemberSettings> => {
    if (typeof data !== 'string') return memberSettings(options);
    const ids = Promise.all([storedId(data), defaultIdIn(data)]);
    return memberSettings(options, ...(await new StartWatch(data, clock, logger).during(ids)));
  };
  let settings = await readSettings();
  const groupKeys = parseKeys(options);
  await refuseWeakKey(groupKeys, settings);
  const { keys, comments = [], warning } = groupKeys;
  const { signal, meter, tracer } = options;
  if (warning !== null) logger.warn(warning);
  // Each of these options may also be null or false, which means absent.
  const [abort, telemetry] = [signal || undefined, { meter: meter || null, tracer: tracer || null }];
  // Replaying the log at startup fills the change feed, so a watch can resume after a restart.
  const events = {
    online: () => {},
    starting({ machine }: NodeRuntime<Machine>) {
      if (isKeyspace(machine)) machine.keepRecentChanges();
    },
  };
  const start = async (hasWaited: boolean): Promise<NodeRuntime<Machine>> => {
    // The previous holder of the directory may have stored an id meanwhile.
    if (hasWaited) settings = await readSettings();
    return await NodeRuntime.start({ ...settings, keyComments: comments }, keys, logger, events, abort, {
      ...deps,
      withoutMetrics: !(settings.listen || settings.resp || settings.http || meter),
    });
  };
  const waitDeps = { clock: nodeClock, logger, signal: abort };
  const member = (await startWhenDirectoryIsFree(settings, waitDeps, start)) as Member<Machine>;
  try {
    member.reportTo(telemetry);
    if (settings.listen === '') await checkAlone(member.group, settings.id, abort);
    await waitForGroup(member, logger, abort, Boolean(settings.http));
    await waitForSwitches(member.group, abort);
    await member.archive?.awaitLayout();
  } catch (error) {
    await member.close().catch(() => {});
    throw error;
  }
  quiet.started();
  return member;
}

/**
 * Throws if this node has no peer port but belongs to a group with other members. The node would otherwise
 * wait for its peers forever or write without them.
 */
async function checkAlone(
  group: Pick<AnyGroup, 'status' | 'events'>,
  self: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  // The members are known only once the log has been read.
  if (group.status().members.length === 0) {
    for await (const _ of group.events(signal === undefined ? {} : { signal })) {
      if (group.status().members.length > 0) break;
    }
  }
  const others = group.status().members.flatMap(({ id }) => (id === self ? [] : [id]));
  if (others.length === 0) return;
  throw new UsageError(
    'listen',
    undefined,
    `is missing: this group has other members (${others.join(', ')}); pass listen and key`,
  );
}
