import {
  type ClusterId,
  type Entry,
  EntryKind,
  type GroupId,
  type GroupLog,
  type Hasher,
  type Index,
  type LogStore,
  type PeerId,
  payloadOf,
  SmaltiError,
  type StoreIdentity,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { decodeActivation, decodeMachineVersion } from '@smalti/core-internal';
import { type DirectoryStores, findOwner } from '@smalti/node/internal';
import { nodeHasher, nodePlatform } from '@smalti/platform-node';
import { inspectSurvivor, isRolledBack, type SurvivingReplica } from '@smalti/raft';
import { decodeGenesis } from '@smalti/raft/internal';
import { awaitStore } from '../data-directory/await-store.ts';
import { damageFinding, type Finding, isReadFailure, noteFinding, toDamageFinding } from './finding.ts';
import { explainLogWarning, findingsLogger } from './findings-logger.ts';
import { belongsToGroup, type OpenedCheckpoints, readRoot } from './read-checkpoints.ts';

/** The approximate number of bytes of entries that are read at once. */
const PAGE_BYTES = 1024 * 1024;
const ONLY_IN_CHECKPOINTS_TEXT =
  'the checkpoints that precede the log are missing or cannot be opened, so the node cannot start. If a majority of the nodes ' +
  'have their data, move the data directory aside and the node rejoins; otherwise repair the checkpoints, or restore the group from a backup. ' +
  'The checkpoints covered the log up to entry';

/** The data that a node stores for one group. */
export interface GroupReport {
  readonly group: GroupId;
  readonly cluster: ClusterId;
  readonly members: readonly { readonly id: PeerId; readonly address: string; readonly votes: boolean }[];
  /** The index of the log's first entry. Earlier entries are covered by a checkpoint. */
  readonly first: number;
  readonly last: { readonly index: number; readonly term: number; readonly time: number };
  /** A lower bound on the commit index. */
  readonly committed: number;
  /** The highest term that the node has seen. */
  readonly term: number;
  /**
   * The group's state machine. For the built-in keyspace, `signature` is null until there is a checkpoint.
   */
  readonly machine: { readonly signature: string | null; readonly version: number };
  /** The activation in the checkpoint or the log, committed or not, or 0. */
  readonly activation: number;
}

/** Returns the owner of the directory, or null if it cannot be determined. Errors are added to `findings`. */
export async function readOwner(directory: string, findings: Finding[]): Promise<StoreIdentity | null> {
  try {
    return await findOwner(directory);
  } catch (error) {
    findings.push(toDamageFinding(error));
    return null;
  }
}

/**
 * Opens a node's log read-only, which reads and verifies all of it. Returns null if the store refuses to
 * open.
 */
export async function readLog(
  directory: string,
  { node }: StoreIdentity,
  stores: DirectoryStores,
  findings: Finding[],
): Promise<LogStore | null> {
  const platform = nodePlatform({ logger: findingsLogger(directory, explainLogWarning, findings) });
  try {
    return await stores.openLog(platform, { node });
  } catch (error) {
    findings.push(toDamageFinding(error));
    return null;
  }
}

/**
 * Summarizes a group's log, and verifies each entry. Returns null if the log is empty or cannot be
 * interpreted.
 */
export async function readGroup(
  store: LogStore,
  group: GroupId,
  checkpoints: OpenedCheckpoints | null,
  findings: Finding[],
): Promise<GroupReport | null> {
  const log = await awaitStore<GroupLog>((done) => store.openGroup(group, done));
  const own = belongsToGroup(checkpoints, group) ? checkpoints : null;
  try {
    if (log.last.index === 0) {
      findings.push(
        noteFinding(
          'STORAGE_RANGE',
          `the log of group ${group} is empty: the node never belonged to a cluster`,
        ),
      );
      return null;
    }
    const hasUnreadFiles = findings.some(isReadFailure);
    if (log.base.index > 0 && hasUnreadFiles) return null;
    if (log.base.index > 0 && (own === null || own.reports.length === 0)) {
      findings.push(damageFinding('STORAGE_CORRUPT', `${ONLY_IN_CHECKPOINTS_TEXT} ${log.base.index}`));
      return null;
    }
    const stores = { log, checkpoints: own?.store ?? null };
    const survivor = await inspectSurvivor(stores, nodeHasher, async (manifest) =>
      readRoot(own as OpenedCheckpoints, manifest),
    );
    if (survivor.doubt || (!hasUnreadFiles && isRolledBack(store.record?.bytes ?? new Uint8Array(0), group)))
      findings.push(logLossFinding(survivor));
    const root =
      survivor.checkpoint === null ? null : readRoot(own as OpenedCheckpoints, survivor.checkpoint);
    const { version, activation } = await verifyEntries(log, survivor.cluster, nodeHasher);
    return {
      group,
      cluster: survivor.cluster,
      members: membersOf(survivor),
      first: log.base.index + 1,
      last: { ...survivor.last, time: survivor.time },
      committed: survivor.committed,
      term: survivor.term,
      machine: {
        signature: root?.machine.signature ?? null,
        version: Math.max(1, version, root?.machine.version ?? 0),
      },
      activation: Math.max(activation, root?.activation ?? 0),
    };
  } catch (error) {
    findings.push(toDamageFinding(error));
    return null;
  } finally {
    await awaitStore((done) => log.close(done));
  }
}

function logLossFinding({ last }: SurvivingReplica): Finding {
  const text =
    `entries that the node acknowledged after entry ${last.index} may be missing: the end of its log was ` +
    'corrupt, or its directory was rolled back. Start the node: it fetches the log from its peers before its ' +
    'vote counts again. If no peer is left, smalti recover shows what is lost';
  return damageFinding('STORAGE_CORRUPT', text);
}

function membersOf({
  configuration: { voters, outgoing, learners },
}: SurvivingReplica): GroupReport['members'] {
  const isNew = new Set(voters.map(({ id }) => id));
  const voting = [...voters, ...outgoing.filter(({ id }) => !isNew.has(id))];
  return [
    ...voting.map(({ id, address }) => ({ id, address, votes: true })),
    ...learners.map(({ id, address }) => ({ id, address, votes: false })),
  ];
}

/**
 * Verifies each entry as a node does before applying it. Returns the highest machine version and activation
 * in the entries, each of which is 0 if there is none.
 */
async function verifyEntries(log: GroupLog, cluster: ClusterId, hasher: Hasher) {
  const framer = new Framer(cluster, hasher);
  const newest = { version: 0, activation: 0 };
  for (let next = (log.base.index + 1) as Index; next <= log.last.index;) {
    const from = next;
    const entries = await awaitStore<readonly Entry[]>((done) =>
      log.read(from, log.last.index, PAGE_BYTES, done),
    );
    for (const entry of entries) {
      if (!framer.verify(entry))
        throw new SmaltiError('STORAGE_CORRUPT', `entry ${entry.index} is corrupt: checksum mismatch`);
      newest.version = Math.max(newest.version, machineVersionIn(entry));
      newest.activation = Math.max(newest.activation, activationIn(entry));
    }
    if (entries.length === 0)
      throw new SmaltiError('STORAGE_CORRUPT', `entry ${next} is missing from the log`);
    next = (next + entries.length) as Index;
  }
  return newest;
}

function activationIn(entry: Entry): number {
  if (entry.kind === EntryKind.genesis) return decodeGenesis(payloadOf(entry)).activation ?? 0;
  return entry.kind === EntryKind.activation ? decodeActivation(payloadOf(entry)) : 0;
}

function machineVersionIn(entry: Entry): number {
  if (entry.kind === EntryKind.genesis) return decodeGenesis(payloadOf(entry)).machineVersion;
  return entry.kind === EntryKind.version ? decodeMachineVersion(payloadOf(entry)) : 0;
}
