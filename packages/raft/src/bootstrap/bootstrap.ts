import {
  type ClusterId,
  DecodeError,
  type Entry,
  EntryKind,
  type GroupId,
  type GroupLog,
  type Hasher,
  type Index,
  type Member,
  type PeerId,
  payloadOf,
  readFrames,
  SmaltiError,
  showCursor,
  type Term,
  type Timer,
  toHex,
} from '@smalti/core';
import { Framer, keyOf, memberId, memberIncarnation, membersOf } from '@smalti/core/internal';
import type { FoundingStatus } from '../api/status.ts';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import { decodeGenesis, encodeGenesis, type Genesis } from '../formats/genesis.ts';
import { isListableAddress } from '../members/members.ts';
import { type BootstrapCheck, runBootstrapCheck } from './bootstrap-check.ts';
import { type BootstrapDecision, type ConnectedPeer, decideBootstrap } from './bootstrap-decision.ts';
import { type EarlierCheckpoint, judgeEarlierCheckpoints } from './earlier-checkpoints.ts';

/** The genesis entry (entry 1) and the values derived from it. */
export interface GenesisEntry {
  readonly genesis: Genesis;
  readonly entry: Entry;
  readonly framer: Framer;
}

/** The delay before writing the genesis entry is retried on a full disk, in milliseconds. */
const RETRY_DELAY_MS = 1_000;

/**
 * How long a node waits for a restored node to add it, before it reports that the cluster does not name it,
 * in milliseconds.
 */
const INVITATION_MS = 5_000;

/** The dependencies of {@link Bootstrap}, besides the group context. */
export interface BootstrapDeps {
  /** True if this node may bootstrap a cluster. */
  readonly mayBootstrap: boolean;
  /** The initial machine version of a cluster that this node bootstraps. */
  readonly machineVersion: number;
  /** The checkpoints that this node's store had when the group opened. */
  readonly earlierCheckpoints: readonly EarlierCheckpoint[];
  /** Returns the activation with which such a cluster would begin now, or 0. */
  activation(): number;
  /** Returns the bootstrap decision of a node that uses discovery, or null for any other node. */
  discoveryDecision(): BootstrapDecision | null;
  /** Returns the connected peers. */
  connectedPeers(): readonly ConnectedPeer[];
  /** Returns a node that was refused with `VERSION_MISMATCH` and has not connected since, or null. */
  incompatiblePeer(): { readonly id: PeerId; readonly detail: string } | null;
  /** Returns true once the group has ended. */
  isEnded(): boolean;
  onBootstrapped(genesisEntry: GenesisEntry): void;
}

/**
 * Decodes and verifies a genesis entry.
 * @throws DecodeError if the bytes are not one.
 */
export function openGenesisEntry(bytes: Uint8Array, hasher: Hasher): GenesisEntry {
  const [entry, ...more] = readFrames(bytes);
  if (
    entry === undefined ||
    more.length > 0 ||
    entry.index !== 1 ||
    entry.term !== 1 ||
    entry.kind !== EntryKind.genesis
  ) {
    throw new DecodeError('not the first entry of a cluster', 0);
  }
  const genesis = decodeGenesis(payloadOf(entry));
  const framer = new Framer(genesis.cluster, hasher);
  if (!framer.verify(entry)) throw new DecodeError('checksum mismatch in entry 1', 0);
  return { genesis, entry, framer };
}

/**
 * Bootstrap: the phase before a node belongs to a cluster. One of the initial members waits until all listed
 * members are connected and uninitialized, and then writes entry 1. The others copy that entry before they
 * take part.
 *
 * A node cannot distinguish a new directory from a disk that failed to mount. If it belonged to a cluster,
 * that cluster's members still dial its address. Before it bootstraps, the node therefore listens long enough
 * for those members to reach it. An existing cluster always overrides the node's options. If all members have
 * lost their disks, only the option `checkBootstrap` can know of the earlier cluster.
 */
export class Bootstrap {
  readonly #options: RuntimeOptions;
  readonly #context: Pick<GroupContext, 'self' | 'note' | 'fail'>;
  readonly #deps: BootstrapDeps;
  readonly #listensUntil: number;
  #timer: Timer | null = null;
  /** Runs while this node waits for a cluster that does not name it to add it. */
  #invitationTimer: Timer | null = null;
  /** Aborts the pending call of `checkBootstrap`; null if there is none. */
  #pendingCheck: AbortController | null = null;
  #isWriting = false;
  /** The genesis entry received from a peer, until it is written. */
  #receivedGenesis: GenesisEntry | null = null;
  #waitStatus: FoundingStatus | null = null;
  /** True once a cluster has been found that has no member with this node's id. */
  #isUnlisted = false;

  constructor(
    options: RuntimeOptions,
    context: Pick<GroupContext, 'self' | 'note' | 'fail'>,
    deps: BootstrapDeps,
  ) {
    this.#options = options;
    this.#context = context;
    this.#deps = deps;
    this.#listensUntil = options.platform.clock.now() + options.bootstrapDelayMs;
  }

  /** The reason why this node has not bootstrapped yet; null if it is not meant to bootstrap. */
  get waitStatus(): FoundingStatus | null {
    const status = this.#waitStatus;
    if (status === null || status.missing !== null || !this.#isUnlisted) return status;
    return {
      ...status,
      why: `${status.why}; to add this node, start it with join (--join) in place of peers`,
    };
  }

  /** Bootstraps if the conditions are met. Called whenever a peer connection starts or ends. */
  check(): void {
    const members = this.#decideMembers();
    if (members === null) return;
    const { checkBootstrap } = this.#options;
    // This precedes `checkBootstrap`, which may use up an operator's confirmation.
    const refusal = /* mark: founder-judges-checkpoints */ judgeEarlierCheckpoints(
      this.#deps.earlierCheckpoints,
      null,
    );
    if (refusal !== null) this.#context.fail(refusal);
    else if (/* mark: bootstrap-is-checked */ checkBootstrap)
      void this.#createClusterIfPermitted(checkBootstrap);
    else this.#createCluster(members);
  }

  async #createClusterIfPermitted(checkBootstrap: BootstrapCheck): Promise<void> {
    this.#setWaitStatus('bootstraps a cluster once it has checked for the data of an earlier one', []);
    if (this.#pendingCheck !== null) return;
    this.#pendingCheck = new AbortController();
    const refusal = await runBootstrapCheck(checkBootstrap, this.#pendingCheck.signal);
    this.#pendingCheck = null;
    if (this.#deps.isEnded()) return;
    // A member of an existing cluster may have made contact meanwhile. This node then joins, even if the
    // check has refused a new cluster.
    const members = this.#decideMembers();
    if (/* mark: refusal-is-current */ members && refusal !== null) this.#context.fail(refusal);
    else if (members !== null) this.#createCluster(members);
  }

  /** Returns the initial members if this node must bootstrap now, and otherwise null. */
  #decideMembers(): readonly Member[] | null {
    const { preference, bootstrap, configuredPeers, platform, bootstrapDelayMs } = this.#options;
    const { self } = this.#context;
    if (!this.#deps.mayBootstrap || this.#isWriting || this.#receivedGenesis !== null) return null;
    const candidate = {
      id: memberId(self),
      incarnation: memberIncarnation(self),
      preference,
      bootstrap,
      configuredPeers,
    };
    const decision =
      this.#deps.discoveryDecision() ?? decideBootstrap(candidate, this.#deps.connectedPeers());
    if (decision.type !== 'bootstraps') {
      this.#setWaitStatus(decision.why, decision.type === 'waits' ? decision.missing : null);
      return null;
    }
    // The cluster that this node has met still exists, even if its member has disconnected.
    if (this.#invitationTimer !== null) return null;
    // The refusal is not authenticated, so it does not stop this node.
    const incompatible = this.#deps.incompatiblePeer();
    if (incompatible !== null) {
      const { id, detail } = incompatible;
      const why = `not bootstrapping: ${id} may belong to an existing cluster, but cannot connect (${detail}). To bootstrap without it, stop ${id} and restart this node`;
      this.#setWaitStatus(why, [id]);
      return null;
    }
    const leftMs = this.#listensUntil - platform.clock.now();
    if (leftMs <= 0) return decision.members;
    const when = `${bootstrapDelayMs / 1_000} s after its start`;
    this.#setWaitStatus(
      `bootstraps a cluster ${when}, unless a member of an existing cluster contacts it first`,
      [],
    );
    this.#scheduleCheck(leftMs, () => this.check());
    return null;
  }

  #setWaitStatus(why: string, missing: readonly PeerId[] | null): void {
    if (why !== this.#waitStatus?.why) this.#context.note('info', why);
    this.#waitStatus = { why, missing };
  }

  #scheduleCheck(afterMs: number, work: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#options.platform.clock.setTimer(afterMs, () => {
      if (!this.#isWriting && !this.#deps.isEnded()) work();
    });
  }

  /** Cancels any pending attempt. */
  close(): void {
    this.#timer?.cancel();
    this.#invitationTimer?.cancel();
    this.#pendingCheck?.abort();
  }

  #createCluster(initialMembers: readonly Member[]): void {
    const { groups, platform, transport } = this.#options;
    const { hasher, random } = platform;
    // A wildcard address is not recorded. The member updates the configuration once it learns its real
    // address.
    const members = initialMembers.map((each) =>
      isListableAddress(transport, each.address) ? each : { ...each, address: '' },
    );
    const cluster = toHex(random.bytes(16)) as ClusterId;
    const activation = this.#deps.activation();
    const genesis: Genesis = {
      cluster,
      group: groups[0] as GroupId,
      configuration: { voters: members, outgoing: [], learners: [] },
      machineVersion: this.#deps.machineVersion,
      ...(activation > 0 && { activation }),
    };
    const framer = new Framer(cluster, hasher);
    const draft = { kind: EntryKind.genesis, payload: encodeGenesis(genesis) };
    // The timestamp is 0, because group time starts with the first leader, which knows the clocks of a
    // quorum.
    const [entry] = framer.seal([draft], 1 as Index, 1 as Term, 0);
    if (entry !== undefined) this.#writeGenesisEntry({ genesis, entry, framer });
  }

  /**
   * Handles a genesis entry from an initialized peer.
   *
   * @param isMember true if the peer's cluster now has a member with this node's id.
   */
  received(sender: PeerId, group: GroupId, bytes: Uint8Array, isMember: boolean): void {
    if (this.#isWriting) return;
    let genesisEntry: GenesisEntry;
    try {
      genesisEntry = openGenesisEntry(bytes, this.#options.platform.hasher);
    } catch (error) {
      this.#context.note('warn', `rejected the genesis entry from ${sender}: ${(error as Error).message}`);
      return;
    }
    const { genesis } = genesisEntry;
    const { self } = this.#context;
    const problem = this.#reasonToRejectGenesis(genesis, group);
    if (problem !== null) {
      this.#context.note(
        'warn',
        `rejected the genesis entry from ${sender}, and stays uninitialized: ${problem}`,
      );
      return;
    }
    if (this.#options.hasLogOfCluster(genesis.cluster)) {
      // If this node rejoined with the same incarnation and an empty log, the group would count it as holding
      // entries that it lacks.
      const text =
        `the directory of ${memberId(self)} already has the log of cluster ${genesis.cluster}, as group ` +
        `${genesis.group}. None of the given keys matches that group: add the group's original key, or ` +
        'set the group id';
      const details = { cluster: genesis.cluster, group: genesis.group };
      this.#context.fail(new SmaltiError('STORAGE_FOREIGN', text, { details }));
      return;
    }
    const members = membersOf(genesis.configuration);
    const named = isMember || members.some((member) => member.id === memberId(self));
    if (!named && !this.#options.mayJoin) {
      // A cluster that began with one member may be a restored one, whose first node is about to add its
      // peers.
      if (/* mark: may-be-invited */ members.length === 1 && this.#options.configuredPeers.size > 1) {
        this.#invitationTimer ??= this.#options.platform.clock.setTimer(INVITATION_MS, () => {
          this.#invitationTimer = null;
          if (!this.#isWriting && !this.#deps.isEnded()) this.#handleNotListed(sender, genesis.cluster);
        });
      } else this.#handleNotListed(sender, genesis.cluster);
      return;
    }
    const refusal = /* mark: joiner-judges-checkpoints */ judgeEarlierCheckpoints(
      this.#deps.earlierCheckpoints,
      genesis.cluster,
    );
    if (refusal !== null) {
      this.#context.fail(refusal);
      return;
    }
    if (members.some((member) => member.id === memberId(self) && keyOf(member) !== self)) {
      // The sender may not know the newest members.
      const unless = isMember ? '' : ', unless it has removed that node';
      const text = `replacing a node that lost its data: this node catches up, and its votes count once the group adds it${unless}`;
      this.#context.note('warn', text);
    }
    this.#invitationTimer?.cancel();
    this.#receivedGenesis = genesisEntry;
    this.#pendingCheck?.abort();
    this.#writeGenesisEntry(genesisEntry);
  }

  #handleNotListed(sender: PeerId, cluster: ClusterId): void {
    if (this.#options.bootstrap) {
      this.#context.fail(alreadyBootstrappedError(memberId(this.#context.self), sender, cluster));
      return;
    }
    this.#isUnlisted = true;
    this.check();
    this.#context.note(
      'warn',
      `cluster ${cluster} of ${sender} does not name this node, which stays uninitialized: peers only bootstrap a new cluster, or join a ` +
        `restored node that lists them. To add this node, start it with join (--join) and the address of ${sender}, in place of peers`,
    );
  }

  #reasonToRejectGenesis(genesis: Genesis, group: GroupId): string | null {
    const { cluster } = this.#options;
    if (genesis.group !== group)
      return `it is for group ${genesis.group}, but the connection is for ${group}`;
    if (cluster === null || genesis.cluster === cluster) return null;
    return `it is for cluster ${genesis.cluster}, but this node is configured for ${cluster}`;
  }

  #writeGenesisEntry(genesisEntry: GenesisEntry): void {
    this.#isWriting = true;
    const hardState = { term: 1 as Term, vote: null, commit: 0 as Index, doubt: false };
    this.#options.log.write({ entries: [genesisEntry.entry], hardState }, (error) => {
      if (error === null) {
        this.#deps.onBootstrapped(genesisEntry);
        return;
      }
      this.#isWriting = false;
      if (error.code === 'STORAGE_FULL') this.#retryWriteLater(error);
      else this.#context.fail(error);
    });
  }

  /** Retries writing the genesis entry, because peers do not resend that entry on an existing connection. */
  #retryWriteLater(error: SmaltiError): void {
    this.#context.note('warn', `cannot write the genesis entry: ${error.message}`);
    this.#scheduleCheck(RETRY_DELAY_MS, () => {
      if (this.#receivedGenesis === null) this.check();
      else this.#writeGenesisEntry(this.#receivedGenesis);
    });
  }
}

function alreadyBootstrappedError(self: PeerId, peer: PeerId, cluster: ClusterId): SmaltiError {
  const text =
    `${self} was started to bootstrap, but ${peer} belongs to cluster ${cluster}, which has no member ` +
    `${self}: start it with --join and the address of a member to join that cluster, or move aside the data of ` +
    'every node to create a new one';
  return new SmaltiError('ALREADY_BORN', text, { details: { peer, cluster } });
}

/**
 * Returns the genesis entry of the log.
 * @throws SmaltiError `STORAGE_CORRUPT` if the log does not hold it.
 */
export function findGenesisEntryInLog(options: {
  readonly log: Pick<GroupLog, 'base' | 'configurations'>;
  readonly platform: { readonly hasher: Hasher };
}): GenesisEntry {
  const { base, configurations } = options.log;
  if (base.index > 0) {
    const text =
      `the log starts after ${showCursor(base)}, and the earlier entries are in checkpoints, but this node has ` +
      'no checkpoint store: give it that store, or an empty directory if a majority of the voters is healthy. Keep the old directory';
    throw new SmaltiError('STORAGE_CORRUPT', text, { details: { base } });
  }
  const [first] = configurations;
  if (first === undefined)
    throw new SmaltiError('STORAGE_CORRUPT', 'the log does not contain the genesis entry of its cluster');
  try {
    return openGenesisEntry(first.frame, options.platform.hasher);
  } catch (error) {
    const text = `entry 1 of the log is not a genesis entry: ${(error as Error).message}`;
    throw new SmaltiError('STORAGE_CORRUPT', text, { cause: error });
  }
}
