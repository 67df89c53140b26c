/** The entry points of `@smalti/node`, with this package's protocol servers supplied. */
import type { Logger } from '@smalti/core';
import * as runtime from '@smalti/node';
import { protocols } from './protocols.ts';

export const SERVED: runtime.NodeParts = { loadProtocols: async () => protocols };

/** A node that opens the Redis and HTTP ports named in its settings. */
export class KvNode extends runtime.KvNode {
  static override start(
    settings: runtime.MemberSettings,
    keys: readonly Uint8Array[],
    logger: Logger,
    events: runtime.NodeEvents,
    signal?: AbortSignal,
    parts: runtime.NodeParts = {},
  ): Promise<KvNode> {
    return runtime.KvNode.start(settings, keys, logger, events, signal, { ...SERVED, ...parts });
  }

  /** `start` and `openMember` return instances of the base class. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof runtime.KvNode;
  }
}

/**
 * Joins a group as a member, opens the requested ports, and waits until the group accepts reads and writes.
 *
 * @throws SmaltiError `BAD_OPTION`, `ADDRESS_IN_USE`, `STORAGE_*`, `ABORTED`. Nothing is left open then.
 */
export function openMember(options: runtime.MemberOptions): Promise<runtime.Member> {
  return runtime.openMember(options, SERVED);
}

/**
 * Opens Redis and HTTP ports for a group that the caller has joined. Backups are refused, because they need the checkpoint
 * store of a full node.
 *
 * @throws SmaltiError `ADDRESS_IN_USE`, `BAD_OPTION`. Nothing is left open then.
 */
export function openServers(
  held: runtime.HeldGroup,
  options: runtime.LoggedServers,
): Promise<runtime.OpenServers> {
  return runtime.openServers(held, options, SERVED);
}
