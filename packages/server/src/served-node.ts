/** The entry points of `@smalti/node`, with this package's protocol servers supplied. */
import type { AnyStateMachine, Logger } from '@smalti/core';
import {
  NodeRuntime as BaseNode,
  type JoinedGroup,
  type KvMachine,
  type LoggedServers,
  type Member,
  type MemberOptions,
  type MemberSettings,
  type NodeDeps,
  type NodeEvents,
  type OpenServers,
  openMember as openMemberWith,
  openServers as openServersWith,
} from '@smalti/node';
import { protocols } from './protocols.ts';

export const SERVER_NODE_DEPS: NodeDeps = { loadProtocols: async () => protocols };

/** A node that opens the Redis and HTTP ports named in its settings. */
export class NodeRuntime extends BaseNode {
  static override start<Machine extends AnyStateMachine = KvMachine>(
    settings: MemberSettings,
    keys: readonly Uint8Array[],
    logger: Logger,
    events: NodeEvents<Machine>,
    signal?: AbortSignal,
    deps: Omit<NodeDeps, 'plugins'> = {},
  ): Promise<BaseNode<Machine>> {
    return BaseNode.start(settings, keys, logger, events, signal, { ...SERVER_NODE_DEPS, ...deps });
  }

  /** `start` and `openMember` return instances of the base class. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof BaseNode;
  }
}

/**
 * Joins a group as a member, opens the requested ports, and waits until the group accepts reads and writes.
 *
 * @throws SmaltiError `BAD_OPTION`, `ADDRESS_IN_USE`, `STORAGE_*`, `ABORTED`. After an error, nothing is left
 * open.
 */
export function openMember(options: MemberOptions): Promise<Member> {
  return openMemberWith(options, SERVER_NODE_DEPS);
}

/**
 * Opens Redis and HTTP ports for a group that the caller has joined. Backups are refused, because they need
 * the checkpoint store of a full node.
 *
 * @throws SmaltiError `ADDRESS_IN_USE` if a port is taken, or `BAD_OPTION` if an option is invalid. After an
 * error, nothing is left open.
 */
export function openServers(held: JoinedGroup, options: LoggedServers): Promise<OpenServers> {
  return openServersWith(held, options, SERVER_NODE_DEPS);
}
