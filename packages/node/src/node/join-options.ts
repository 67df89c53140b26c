import { CHECKPOINT_VERSION, type CheckpointFormat, type SnapshotStore } from '@smalti/core';
import type { KvCommand, KvMachine, KvQuery, KvResult } from '@smalti/keyspace';
import { autopilot, type JoinOptions, type Order } from '@smalti/raft';
import type { AllSettings } from '../settings/index.ts';
import type { Plugins } from './parts.ts';
import { strategies } from './strategies.ts';

/**
 * Parts of 16 KiB on average, and values of up to 32 KiB beside others. Each part costs whoever cuts, fetches, stores and reads it
 * about as much as some kibibytes do, and a state of small values has millions of them else. A changed value costs its part.
 */
const FORMAT: CheckpointFormat = {
  version: CHECKPOINT_VERSION,
  minBytes: 8 * 1024,
  targetBytes: 16 * 1024,
  maxBytes: 32 * 1024,
};

/** How a node joins its group, or founds it. */
export function joinOptions(
  settings: AllSettings,
  keys: readonly Uint8Array[],
  machine: KvMachine,
  store: SnapshotStore,
  ordered: (order: Order) => void,
  plugins: Plugins,
): JoinOptions<KvCommand, KvQuery, KvResult> {
  const { id: self, bootstrap, join, preference, cluster, group, timing, limits } = settings;
  // Who founds a group and names nobody is its only member.
  const alone = bootstrap && Object.keys(settings.peers).length === 0;
  return {
    keys,
    machine,
    sync: strategies(plugins, settings.sync),
    peers: alone ? { [self]: settings.advertise ?? settings.listen } : settings.peers,
    bootstrap,
    join,
    preference,
    policy: settings.policy === 'none' ? null : autopilot(settings.autopilot),
    ...(cluster === null ? {} : { cluster }),
    ...(group === null ? {} : { group }),
    timing,
    limits,
    checkpoints: { ...settings.checkpoints, store, format: FORMAT },
    ordered,
  };
}
