import { DEFAULT_BOND_LIMITS, type MemberKey, type Refusal, SmaltiError } from '@smalti/core';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import { hasQuorum } from '../engine/state/quorum.ts';
import type { DiscoveredAddresses } from './discovered-addresses.ts';

type Options = Pick<RuntimeOptions, 'configuredPeers' | 'joinAddresses' | 'identity' | 'platform' | 'timing'>;
type Context = Pick<GroupContext, 'self' | 'consensus' | 'note' | 'fail'>;

/**
 * An empty node may join either cluster, so a node that is emptied while another old one runs can end up in
 * the old cluster again.
 */
const WIPE_OLD_NODES_ADVICE =
  'first stop all nodes of the old cluster, then move their data directories aside, and start them with empty ones';

/** The dependencies of {@link ForeignPeers}, besides the group context. */
export interface ForeignPeersDeps {
  nodeAt(address: string): MemberKey | null;
  /** Returns true if this node was restored, and its cluster is still forming. */
  isForming(): boolean;
  /** Returns the result of discovery, or null if this node does not use it. */
  discovered(): Pick<DiscoveredAddresses, 'addresses' | 'problem'> | null;
  /** Called when {@link ForeignPeers.suspension} has changed. */
  onSuspensionChanged(): void;
}

/**
 * Detects configured peers that belong to another cluster. Processes that each started out alone are separate
 * single-node clusters, and would all grant the same lock. A node that is a quorum by itself therefore probes
 * its peers before it campaigns. Any other node only raises an alarm, because the foreign peer may just be at
 * a reused address.
 *
 * A restored node also probes its `join` and discovered addresses until its cluster has formed, because the
 * old cluster may have survived.
 *
 * `WRONG_CLUSTER` is not authenticated. So that refusal counts only in answer to this node's own dial, and
 * stops the node only at startup. After startup, the refusal suspends the node for as long as the refusals
 * continue.
 */
export class ForeignPeers {
  readonly #options: Options;
  readonly #context: Context;
  readonly #deps: ForeignPeersDeps;
  readonly #configuredAddresses: readonly string[];
  /** The last refusal of each configured address that has not connected since. */
  readonly #refusals = new Map<string, Refusal>();
  readonly #retry: Retry;
  /** When the probe at startup gives up on silent peers; null before and after the probe. */
  #probeUntil: number | null = null;
  #hasBegun = false;
  #suspensionReason: string | null = null;

  constructor(options: Options, context: Context, deps: ForeignPeersDeps) {
    const { configuredPeers, identity, platform, timing } = options;
    this.#options = options;
    this.#context = context;
    this.#deps = deps;
    this.#configuredAddresses = [...configuredPeers]
      .filter(([id]) => id !== identity.node)
      .map(([, address]) => address);
    this.#retry = new Retry(platform.clock, timing.heartbeatMs, () => this.check());
  }

  /** The reason why this node must not lead, or null. */
  get suspension(): string | null {
    return this.#suspensionReason;
  }

  /** The probed addresses at which a node of another cluster answers. */
  get foreign(): string[] {
    return [...this.#refusals.values()].flatMap(({ code, address }) =>
      code === 'WRONG_CLUSTER' ? [address] : [],
    );
  }

  /** A description of a configured peer that belongs to another cluster, with advice, or null. */
  get alarm(): string | null {
    const [address] = this.foreign;
    return address === undefined
      ? null
      : `${describeForeignPeer(address)}. Correct the address; or, if one cluster replaces the other, ${WIPE_OLD_NODES_ADVICE}`;
  }

  get #addressesToProbe(): readonly string[] {
    if (!this.#deps.isForming()) return this.#configuredAddresses;
    const discovered = /* mark: probed-discoveries */ this.#deps.discovered()?.addresses ?? [];
    return [
      ...new Set([
        ...this.#configuredAddresses,
        ...this.#options.joinAddresses,
        ...discovered,
        ...this.foreign,
      ]),
    ];
  }

  /** Why discovery may have missed a node that this node must probe, or null. */
  get #lookupProblem(): string | null {
    return this.#deps.isForming() ? (this.#deps.discovered()?.problem ?? null) : null;
  }

  /** Starts the probe. Called when the engine exists, before it can campaign. */
  begin(): void {
    const discovers = this.#deps.isForming() && this.#deps.discovered() !== null;
    if (this.#addressesToProbe.length === 0 && !discovers) return;
    this.#hasBegun = true;
    if (this.#isSoleVoter())
      this.#probeUntil = this.#options.platform.clock.now() + DEFAULT_BOND_LIMITS.handshakeMs;
    this.#retry.schedule();
    this.#suspend(this.#probeUntil === null ? null : 'this node is the only voter, and is probing its peers');
  }

  refused(refusal: Refusal): void {
    if (!this.#addressesToProbe.includes(refusal.address)) return;
    this.#refusals.set(refusal.address, refusal);
    this.check();
  }

  /** Called whenever a peer connection starts or ends. */
  check(): void {
    if (!this.#hasBegun) return;
    const unconnected = this.#addressesToProbe.filter((address) => this.#deps.nodeAt(address) === null);
    for (const address of this.#refusals.keys())
      if (!unconnected.includes(address)) this.#refusals.delete(address);
    const [foreign] = this.foreign;
    const conflict =
      foreign !== undefined && this.#isSoleVoter() ? describeConflict(foreign, this.#deps.isForming()) : null;
    if (this.#probeUntil === null) {
      this.#suspend(conflict);
      return;
    }
    if (conflict !== null) {
      this.#context.fail(new SmaltiError('WRONG_CLUSTER', conflict, { retryable: false }));
      return;
    }
    const isWaiting =
      /* mark: awaited-lookup */ this.#lookupProblem !== null ||
      unconnected.some((address) => !this.#refusals.has(address));
    if (isWaiting && this.#options.platform.clock.now() < this.#probeUntil) {
      this.#retry.schedule();
      return;
    }
    this.#probeUntil = null;
    if (unconnected.length > 0 || this.#lookupProblem !== null) {
      const where = unconnected.length > 0 ? ` at ${unconnected.join(', ')}` : `: ${this.#lookupProblem}`;
      const text = `this node is the only voter of its cluster, and cannot reach its peers${where}. It opens without them, although they may be running a separate cluster`;
      this.#context.note('warn', text);
    }
    this.#suspend(null);
  }

  close(): void {
    this.#hasBegun = false;
    this.#retry.close();
  }

  #isSoleVoter(): boolean {
    const { self, consensus } = this.#context;
    return hasQuorum(consensus.configuration, (key) => key === self);
  }

  #suspend(reason: string | null): void {
    if (reason === this.#suspensionReason) return;
    this.#suspensionReason = reason;
    this.#deps.onSuspensionChanged();
  }
}

function describeForeignPeer(address: string): string {
  return `the peer at ${address} belongs to another cluster`;
}

function describeConflict(address: string, isRestored: boolean): string {
  const conflict = `${describeForeignPeer(address)}, so both would grant the same locks`;
  return isRestored
    ? `this node is the only voter of a restored cluster, and ${conflict}. To replace that cluster, ${WIPE_OLD_NODES_ADVICE}. Restore only one node`
    : `this node is the only voter of its cluster, and ${conflict}. Keep the data of one node, and start ` +
        'the others with empty directories and join (--join); or correct the address in peers';
}
