import {
  type Clock,
  type NetworkId,
  type PeerId,
  type PeerIdentity,
  type Random,
  type Refusal,
  type StoreIdentity,
  type Transport,
  toBootNonce,
  toHex,
} from '@smalti/core';
import { membersOf } from '@smalti/core/internal';
import { GROUP_PROTOCOL, OLDEST_GROUP_PROTOCOL } from '@smalti/wire/internal';
import type { SurvivingReplica } from './surviving-replica.ts';

/**
 * The refusal codes which show that the answering node belongs, or may belong, to the cluster. A member that
 * refuses an unencrypted link answers with `VERSION_MISMATCH`.
 */
const MEMBER_REFUSAL_CODES: ReadonlySet<Refusal['code']> = new Set([
  'ALREADY_BONDED',
  'BAD_PROOF',
  'VERSION_MISMATCH',
]);

/** Options for {@link findRunning}. */
export interface FindRunningOptions {
  /** The identity of the surviving node, which the members know. */
  readonly self: StoreIdentity;
  /** The name of the network, from `toNetworkId`. Nodes of different networks never connect. */
  readonly network: NetworkId;
  /** The keys that the group accepts. */
  readonly keys: readonly Uint8Array[];
  /** A transport used only for this call. The caller closes it. */
  readonly transport: Transport;
  /** Provides the time for timeouts. */
  readonly clock: Clock;
  /** Generates the boot nonce that this call presents to the members. */
  readonly random: Random;
  /** How long to wait for answers, in milliseconds. */
  readonly withinMs: number;
}

/**
 * Dials every known member, and returns those that answer as nodes of this cluster. The surviving node's own
 * address is included, because a copy of its directory may be running. A new cluster must not be created
 * while any member runs. An unreachable member, or one at an unknown address, may still be running
 * undetected.
 *
 * Only the handshake is sent, so the members' state does not change.
 */
export async function findRunning(
  { cluster, group, configuration }: Pick<SurvivingReplica, 'cluster' | 'group' | 'configuration'>,
  { self, network, keys, transport, clock, random, withinMs }: FindRunningOptions,
): Promise<readonly PeerId[]> {
  const members = membersOf(configuration).filter(({ address }) => address !== '');
  const local: PeerIdentity = {
    id: self.node,
    incarnation: self.incarnation,
    boot: toBootNonce(toHex(random.bytes(8))),
    cluster,
    bootstrapping: false,
    address: members.find(({ id }) => id === self.node)?.address ?? '',
    protocol: { min: OLDEST_GROUP_PROTOCOL, max: GROUP_PROTOCOL },
  };
  const waiting = new Map(members.map(({ id, address }) => [address, id]));
  const running = new Set<PeerId>();
  await new Promise<void>((resolve) => {
    const timer = clock.setTimer(withinMs, resolve);
    const onAnswer = (address: string | undefined): void => {
      if (address !== undefined) waiting.delete(address);
      if (waiting.size > 0) return;
      timer.cancel();
      resolve();
    };
    const transportGroup = transport.attach(
      { network, groups: () => [group], keys: () => keys, local: () => local },
      {
        bonded: ({ peer }) => {
          if (peer.cluster === cluster) running.add(peer.id);
          onAnswer(members.find(({ id }) => id === peer.id)?.address);
        },
        refused: ({ code, address, claimed }) => {
          const called = waiting.get(address);
          if (called !== undefined && MEMBER_REFUSAL_CODES.has(code)) running.add(claimed ?? called);
          onAnswer(address);
        },
        message: () => {},
        writable: () => {},
        unbonded: () => {},
      },
    );
    for (const address of waiting.keys()) transportGroup.dial(address);
    onAnswer(undefined);
  });
  return [...running].sort();
}
