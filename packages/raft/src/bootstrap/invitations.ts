import type { Bond, ClusterId, Index, Member, PeerId } from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import type { RestoreRecord } from '../api/restore-record.ts';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import { hasQuorum } from '../engine/state/quorum.ts';
import type { Bonds } from '../peers/bonds.ts';

type Options = Pick<RuntimeOptions, 'restored' | 'configuredPeers' | 'platform' | 'timing'>;
type Context = Pick<GroupContext, 'self' | 'consensus' | 'note'>;

/** The dependencies of {@link Invitations}, besides the group context. */
export interface InvitationsDeps {
  readonly bonds: Pick<Bonds, 'peers'>;
  /**
   * Asks the leader to add a learner, unless the membership of its id has changed since the configuration at
   * `asOf`.
   */
  invite(member: Member, asOf: Index): Promise<unknown>;
}

/**
 * Forms a restored cluster from the `peers` of its first node. Those peers would bootstrap a cluster
 * together, and never ask to join one, so the first node adds them as an operator would. The policy then
 * promotes them.
 *
 * Each id is invited only until it has been a member. From then on the usual rules apply to it, so a removed
 * node stays out even with an empty directory. See docs/internals/bootstrap.md.
 */
export class Invitations {
  readonly #options: Options;
  readonly #context: Context;
  readonly #deps: InvitationsDeps;
  readonly #retry: Retry;
  /** Null unless this node was restored and its cluster is still forming. */
  #restoreRecord: RestoreRecord | null = null;
  /** The ids of the other nodes that are or were committed members. */
  readonly #joinedIds = new Set<string>();
  #isInviting = false;
  #lastFailure = '';

  constructor(options: Options, context: Context, deps: InvitationsDeps) {
    this.#options = options;
    this.#context = context;
    this.#deps = deps;
    this.#retry = new Retry(options.platform.clock, options.timing.heartbeatMs, () => {
      this.check();
      this.#inviteNext();
    });
  }

  /** True if this node was restored, and its cluster is still forming. */
  get isForming(): boolean {
    return this.#restoreRecord !== null;
  }

  /** Called once, if the log already belongs to a cluster when the node starts. */
  start(cluster: ClusterId): void {
    const { restored } = this.#options;
    if (restored?.cluster !== cluster) return;
    this.#restoreRecord = restored;
    for (const id of /* mark: recorded-members */ restored.joined) this.#joinedIds.add(id);
  }

  /** The ids of the nodes that this node has yet to add. */
  get invitees(): PeerId[] {
    return [...this.#options.configuredPeers.keys()].filter((id) => this.awaits(id));
  }

  /** Returns true if this node has yet to add the node with this id. */
  awaits(id: PeerId): boolean {
    if (!this.isForming || id === memberId(this.#context.self)) return false;
    return /* mark: invitee-is-listed */ this.#options.configuredPeers.has(id) && !this.#joinedIds.has(id);
  }

  /** Called whenever a peer connection starts or ends, or the configuration changes. */
  check(): void {
    const record = this.#restoreRecord;
    const { self, consensus } = this.#context;
    if (record === null || consensus.view === null) return;
    const before = this.#joinedIds.size;
    for (const id of consensus.view.allTimeMemberIds()) if (id !== memberId(self)) this.#joinedIds.add(id);
    if (/* mark: cluster-has-formed */ this.#hasFormed()) {
      this.#restoreRecord = null;
      record.end();
      return;
    }
    if (this.#joinedIds.size > before) record.update([...this.#joinedIds].sort());
    if (this.#nextInvitee() !== undefined) this.#retry.schedule();
  }

  close(): void {
    this.#restoreRecord = null;
    this.#retry.close();
  }

  /**
   * A node without peers may get them at a later start, so its cluster has formed only when this node is no
   * longer a quorum by itself.
   */
  #hasFormed(): boolean {
    const { self, consensus } = this.#context;
    const peers = [...this.#options.configuredPeers.keys()].filter((id) => id !== memberId(self));
    if (peers.length > 0) return peers.every((id) => this.#joinedIds.has(id));
    return !consensus.changing && !hasQuorum(consensus.configuration, (key) => key === self);
  }

  /**
   * The handshake refuses a node of another cluster, so no node with the old cluster's data is among the
   * connected peers.
   */
  #nextInvitee(): Bond['peer'] | undefined {
    return this.#deps.bonds.peers.findLast(({ id, cluster }) => cluster === null && this.awaits(id));
  }

  #inviteNext(): void {
    const { view } = this.#context.consensus;
    const peer = this.#nextInvitee();
    if (peer === undefined || this.#isInviting || view === null || view.leader === null || view.changing)
      return;
    const { id, incarnation } = peer;
    const address = this.#options.configuredPeers.get(id) ?? '';
    this.#isInviting = true;
    void this.#deps
      .invite({ id, incarnation, address, preference: 'normal' }, view.configurationIndex)
      .then(
        () => this.#context.note('info', `added ${id}, one of the peers, to the restored cluster`),
        ({ message }: Error) => {
          if (this.isForming && message !== this.#lastFailure)
            this.#context.note('warn', `cannot add ${id} to the restored cluster yet: ${message}`);
          this.#lastFailure = message;
        },
      )
      .then(() => {
        this.#isInviting = false;
      });
  }
}
