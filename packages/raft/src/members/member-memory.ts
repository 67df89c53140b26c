import { type Bond, type MemberKey, type PeerId, SmaltiError } from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import type { Memory } from '@smalti/wire';
import type { FreeMemory, GroupMemory, MemoryUse } from '../api/memory.ts';
import type { GroupContext } from '../context/context.ts';
import { isVoter, votersOf } from '../engine/state/quorum.ts';
import { type Bonds, keyOfBond } from '../peers/bonds.ts';
import type { PeerWire } from '../peers/peer-wire.ts';

/** The first group protocol version that has memory reports. */
const MIN_MEMORY_PROTOCOL = 2;
/** How long the memory report of a disconnected member still counts, in milliseconds. */
const DISCONNECTED_REPORT_TTL_MS = 600_000;
/**
 * At this multiple of the memory limit, the node frees everything that it can. Memory use can exceed the limit because committed entries
 * must still be applied, and a node that is catching up applies them at full speed.
 */
const CRITICAL_LIMIT_FACTOR = 10 / 9;
/** A change in memory use that is smaller than this share of the limit is not reported to peers. */
const MIN_CHANGE_SHARE = 1 / 64;

const NO_MEMBERS: readonly PeerId[] = Object.freeze([]);

/** A peer's memory report. */
interface PeerReport extends MemoryUse {
  /** The voters that this peer knows to be at their memory limit. */
  readonly full: readonly string[];
  /** When the peer disconnected, and this node's memory use at that time; null while the peer is connected. */
  readonly disconnected: { readonly at: number; readonly used: number } | null;
}

/** Exchanges the members' memory reports over a group's peer connections. */
export class MemberMemory implements GroupMemory {
  readonly #context: Pick<GroupContext, 'self' | 'platform' | 'consensus'>;
  readonly #bonds: Pick<Bonds, 'entries'>;
  readonly #wire: Pick<PeerWire, 'sendControl'>;
  /** Frees the memory that this node does not need. */
  readonly #releaseMemory: () => void;
  readonly #peerReports = new Map<MemberKey, PeerReport>();
  #ownUsage: MemoryUse | null = null;
  /** The last report that this node sent. */
  #lastSent: Omit<Memory, 'type'> | null = null;
  /** False if no member can be at its memory limit. This is the fast path, because `full` is read for every command. */
  #mayAnyBeFull = false;
  tightest: FreeMemory | null = null;

  constructor(
    context: Pick<GroupContext, 'self' | 'platform' | 'consensus'>,
    bonds: Pick<Bonds, 'entries'>,
    wire: Pick<PeerWire, 'sendControl'>,
    spare: () => void,
  ) {
    this.#context = context;
    this.#bonds = bonds;
    this.#wire = wire;
    this.#releaseMemory = spare;
  }

  get full(): readonly PeerId[] {
    if (!this.#mayAnyBeFull) return NO_MEMBERS;
    const { configuration } = this.#context.consensus;
    const full = votersOf(configuration).filter((key) => this.#isFull(key) ?? this.#isReportedFull(key));
    return full.map((key) => memberId(key));
  }

  report(use: MemoryUse): void {
    const { used, limit } = use ?? {};
    if (!(Number.isSafeInteger(used) && used >= 0 && Number.isSafeInteger(limit) && limit >= 1)) {
      const text = `invalid memory report of ${used} bytes used and a limit of ${limit}: both must be integers, and the limit at least 1`;
      throw new SmaltiError('BAD_OPTION', text);
    }
    this.#ownUsage = { used, limit };
    if (used >= limit * CRITICAL_LIMIT_FACTOR) this.#releaseMemory();
    this.#onReportsChanged();
  }

  /** Returns the reported memory use of a member or of this node, or null. */
  useOf(key: MemberKey): MemoryUse | null {
    const use = key === this.#context.self ? this.#ownUsage : (this.#peerReports.get(key) ?? null);
    return use === null ? null : { used: use.used, limit: use.limit };
  }

  /** Returns true if a member or this node has reported reaching its memory limit. */
  isAtLimit(key: MemberKey): boolean {
    const use = this.useOf(key);
    return use !== null && use.used >= use.limit;
  }

  /** Sends this node's report to a new peer. */
  sendReport(bond: Bond): void {
    if (this.#ownUsage !== null && !this.#send(bond, this.#buildReport(this.#ownUsage)))
      this.#lastSent = null;
  }

  receive(bond: Bond, { used, limit, full }: Memory): void {
    this.#peerReports.set(keyOfBond(bond), { used, limit, full, disconnected: null });
    this.#onReportsChanged();
  }

  /** Handles the end of a peer's connection. */
  unbonded(key: MemberKey): void {
    const report = this.#peerReports.get(key);
    if (report === undefined) return;
    // The disconnected peer's information about other members is now stale.
    const gone = { at: this.#context.platform.clock.now(), used: this.#ownUsage?.used ?? 0 };
    this.#peerReports.set(key, { ...report, full: [], disconnected: gone });
    this.#onReportsChanged();
  }

  #onReportsChanged(): void {
    const { clock } = this.#context.platform;
    for (const [key, { disconnected }] of this.#peerReports) {
      if (disconnected !== null && clock.now() - disconnected.at > DISCONNECTED_REPORT_TTL_MS)
        this.#peerReports.delete(key);
    }
    const keys = [this.#context.self, ...this.#peerReports.keys()];
    this.#mayAnyBeFull =
      keys.some((key) => this.#isFull(key)) ||
      [...this.#peerReports.values()].some(({ full }) => full.length > 0);
    this.#updateLeastFreeVoter();
    if (this.#ownUsage === null) return;
    const report = this.#buildReport(this.#ownUsage);
    if (!this.#isWorthSending(report)) return;
    this.#lastSent = report;
    const sent = this.#bonds.entries().map(([, bond]) => this.#send(bond, report));
    // If a send buffer was full, send again with the next report.
    if (sent.includes(false)) this.#lastSent = null;
  }

  #buildReport({ used, limit }: MemoryUse): Omit<Memory, 'type'> {
    const { configuration } = this.#context.consensus;
    const isThere = (key: MemberKey): boolean => this.#peerReports.get(key)?.disconnected === null;
    const full = [...this.#peerReports.keys()].filter(
      (key) => isVoter(configuration, key) && isThere(key) && this.#isFull(key) === true,
    );
    return { used, limit, full };
  }

  #isWorthSending({ used, limit, full }: Omit<Memory, 'type'>): boolean {
    const lastSent = this.#lastSent;
    if (lastSent === null || lastSent.limit !== limit || lastSent.used >= limit !== used >= limit)
      return true;
    return Math.abs(lastSent.used - used) > limit * MIN_CHANGE_SHARE || lastSent.full.join() !== full.join();
  }

  #send(bond: Bond, report: Omit<Memory, 'type'>): boolean {
    return bond.protocol < MIN_MEMORY_PROTOCOL || this.#wire.sendControl(bond, { type: 'memory', ...report });
  }

  #updateLeastFreeVoter(): void {
    let found: FreeMemory | null = null;
    for (const key of votersOf(this.#context.consensus.configuration)) {
      const bytes = this.#freeBytes(key);
      if (bytes === null || (found !== null && found.bytes <= bytes)) continue;
      found = { voter: memberId(key), bytes, limit: this.useOf(key)?.limit ?? 0 };
    }
    if (found?.voter !== this.tightest?.voter || found?.bytes !== this.tightest?.bytes) this.tightest = found;
  }

  /** Returns null if the member has not reported to this node. */
  #isFull(key: MemberKey): boolean | null {
    const bytes = this.#freeBytes(key);
    return bytes === null ? null : bytes <= 0;
  }

  /**
   * Returns a member's free memory. For a disconnected member, this node's memory growth since the disconnect is subtracted, because the
   * member must apply the same entries when it returns.
   */
  #freeBytes(key: MemberKey): number | null {
    if (key === this.#context.self)
      return this.#ownUsage === null ? null : this.#ownUsage.limit - this.#ownUsage.used;
    const report = this.#peerReports.get(key);
    if (report === undefined) return null;
    const added = report.disconnected === null ? 0 : (this.#ownUsage?.used ?? 0) - report.disconnected.used;
    return report.limit - report.used - Math.max(0, added);
  }

  /** Returns true if a connected peer reports that this member is at its memory limit. */
  #isReportedFull(key: MemberKey): boolean {
    return [...this.#peerReports.values()].some(({ full }) => full.includes(key));
  }
}
