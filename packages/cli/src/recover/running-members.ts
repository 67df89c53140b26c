import {
  type Configuration,
  type PeerId,
  SmaltiError,
  type StoreIdentity,
  silentLogger,
  toNetworkId,
} from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { findRunning, type SurvivingReplica } from '@smalti/raft';
import { wsTransport } from '@smalti/transport-ws';
import type { RecoverSettings } from '../settings/backup-settings.ts';

/** How long a member has to answer. This leaves time for TCP to retry a connection after a lost packet. */
const ANSWER_TIMEOUT_MS = 3_000;

/**
 * Returns the members of the old cluster that respond at their last known addresses, with or without TLS.
 */
export async function findRunningMembers(
  survivor: SurvivingReplica,
  self: StoreIdentity,
  { network, usual }: Pick<RecoverSettings, 'network' | 'usual'>,
  keys: readonly Uint8Array[],
): Promise<readonly PeerId[]> {
  const platform = nodePlatform({ logger: silentLogger });
  const transport = await wsTransport({
    ...platform,
    listen: null,
    plaintext: usual?.plaintextPeers ?? false,
  });
  try {
    const call = { self, network: toNetworkId(network), keys, transport, withinMs: ANSWER_TIMEOUT_MS };
    return await findRunning(survivor, { ...platform, ...call });
  } finally {
    await transport.close();
  }
}

/**
 * Refuses to create a new cluster while the old one may still be running.
 * @throws SmaltiError `ALREADY_BORN` saying what to do.
 */
export function refuseRunning(
  running: readonly PeerId[],
  { cluster, configuration }: SurvivingReplica,
  { node }: StoreIdentity,
): void {
  if (running.length === 0) return;
  const who = `${running.join(', ')} ${running.length === 1 ? 'is' : 'are'} running`;
  const text = `cluster ${cluster} is still alive: ${who}. ${adviceFor(running, configuration, node)}. Nothing was changed`;
  throw new SmaltiError('ALREADY_BORN', text, { details: { cluster, running } });
}

function adviceFor(running: readonly PeerId[], { voters }: Configuration, self: PeerId): string {
  if (running.includes(self))
    return `Another process is running a copy of this directory: stop that ${self} first`;
  const votes = voters.filter(({ id }) => id === self || running.includes(id)).length;
  return votes * 2 > voters.length
    ? `Together with ${self} that is a majority of the voters: start ${self} as usual, or with an empty directory and --join`
    : 'Stop all remaining nodes, inspect each directory with --dry-run, and recover the most up-to-date one';
}
