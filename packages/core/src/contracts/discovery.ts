import type { PluginDescriptor } from './descriptor.ts';

/** The maximum number of addresses that a node uses from one lookup. It ignores the rest. */
export const MAX_DISCOVERED_ADDRESSES = 256;

/**
 * Finds the addresses at which the nodes of a group may be listening. A node calls `lookup` about once per
 * election timeout while it knows no leader, and dials the result.
 *
 * An address is only a hint: the handshake establishes who answers there. A result may therefore be stale,
 * incomplete or empty. A result should include the calling node, and nodes that are not ready yet. Without
 * those, the group cannot bootstrap.
 */
export interface Discovery {
  /** Names the plugin, its version, and the version of the contract that it implements. */
  readonly descriptor: PluginDescriptor;
  /**
   * Resolves with the current addresses, each once, in the form that the transport dials: `HOST:PORT` or
   * `[IPv6]:PORT` for WebSockets. An empty list means that no node is registered.
   *
   * Rejects, and never throws synchronously, if the source cannot be queried. The node then keeps its
   * previous addresses, and does not bootstrap. Lookups may overlap.
   *
   * After a result of the wrong shape, the node logs a warning, and keeps its previous addresses.
   *
   * @param signal is aborted when the lookup times out or the node closes. The lookup must then reject, and
   * release its resources.
   */
  lookup(signal: AbortSignal): Promise<readonly string[]>;
}
