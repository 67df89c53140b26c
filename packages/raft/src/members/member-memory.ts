import { type Bond, type MemberKey, memberId, type PeerId, SmaltiError } from '@smalti/core';
import type { Memory } from '@smalti/wire';
import type { FreeMemory, GroupMemory, MemoryUse } from '../api/memory.ts';
import { isVoter, votersOf } from '../engine/quorum.ts';
import { type Bonds, keyOfBond } from '../group/bonds.ts';
import type { GroupContext } from '../group/context.ts';
import type { PeerWire } from '../group/peer-wire.ts';

/** Since this version of the group protocol members tell how much memory they have. */
const MEMORY_SINCE = 2;
/** For how long one that is gone counts, in milliseconds. */
const RESTART_MS = 600_000;
/**
 * From so much of the limit on nothing is held that can be let go of. What is committed has to be applied all the same, and a
 * node that catches up applies it as fast as it can.
 */
const SHORT = 10 / 9;
/** What has changed by less than this part of the limit is no news. */
const NEWS = 1 / 64;

const NOBODY: readonly PeerId[] = Object.freeze([]);

/** What a peer has told. */
interface Heard extends MemoryUse {
  /** Of whom it has heard that they are full. */
  readonly full: readonly string[];
  /** When it went, and what this node used then; null while it is there. */
  readonly gone: { readonly at: number; readonly used: number } | null;
}

/** How much memory the members have: told and heard over the bonds of a group. */
export class MemberMemory implements GroupMemory {
  readonly #context: Pick<GroupContext, 'self' | 'platform' | 'consensus'>;
  readonly #bonds: Pick<Bonds, 'entries'>;
  readonly #wire: Pick<PeerWire, 'sendControl'>;
  /** This node lets go of what it does not need. */
  readonly #spare: () => void;
  readonly #heard = new Map<MemberKey, Heard>();
  #own: MemoryUse | null = null;
  /** What this node has told last. */
  #told: Omit<Memory, 'type'> | null = null;
  /** False if nobody can be full: asked with every command. */
  #some = false;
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
    this.#spare = spare;
  }

  get full(): readonly PeerId[] {
    if (!this.#some) return NOBODY;
    const { configuration } = this.#context.consensus;
    const full = votersOf(configuration).filter((key) => this.#isFull(key) ?? this.#isSaidToBe(key));
    return full.map((key) => memberId(key));
  }

  report(use: MemoryUse): void {
    const { used, limit } = use;
    if (!(Number.isSafeInteger(used) && used >= 0 && Number.isSafeInteger(limit) && limit >= 1)) {
      const text = `memory of ${used} bytes used and a limit of ${limit}: both must be whole numbers, and the limit at least 1`;
      throw new SmaltiError('BAD_OPTION', text);
    }
    this.#own = { used, limit };
    if (used >= limit * SHORT) this.#spare();
    this.#changed();
  }

  /** What that member has told, or this node itself; null if nothing. */
  useOf(key: MemberKey): MemoryUse | null {
    const use = key === this.#context.self ? this.#own : (this.#heard.get(key) ?? null);
    return use === null ? null : { used: use.used, limit: use.limit };
  }

  /** A peer is there. */
  tell(bond: Bond): void {
    if (this.#own !== null && !this.#send(bond, this.#news(this.#own))) this.#told = null;
  }

  heard(bond: Bond, { used, limit, full }: Memory): void {
    this.#heard.set(keyOfBond(bond), { used, limit, full, gone: null });
    this.#changed();
  }

  /** A peer is gone. */
  left(key: MemberKey): void {
    const heard = this.#heard.get(key);
    if (heard === undefined) return;
    // What it knew of others is old.
    const gone = { at: this.#context.platform.clock.now(), used: this.#own?.used ?? 0 };
    this.#heard.set(key, { ...heard, full: [], gone });
    this.#changed();
  }

  #changed(): void {
    const { clock } = this.#context.platform;
    for (const [key, { gone }] of this.#heard) {
      if (gone !== null && clock.now() - gone.at > RESTART_MS) this.#heard.delete(key);
    }
    const keys = [this.#context.self, ...this.#heard.keys()];
    this.#some =
      keys.some((key) => this.#isFull(key)) || [...this.#heard.values()].some(({ full }) => full.length > 0);
    this.#findTightest();
    if (this.#own === null) return;
    const news = this.#news(this.#own);
    if (!this.#isNews(news)) return;
    this.#told = news;
    const sent = this.#bonds.entries().map(([, bond]) => this.#send(bond, news));
    // Who had no room for it is told at the next report.
    if (sent.includes(false)) this.#told = null;
  }

  #news({ used, limit }: MemoryUse): Omit<Memory, 'type'> {
    const { configuration } = this.#context.consensus;
    const isThere = (key: MemberKey): boolean => this.#heard.get(key)?.gone === null;
    const full = [...this.#heard.keys()].filter(
      (key) => isVoter(configuration, key) && isThere(key) && this.#isFull(key) === true,
    );
    return { used, limit, full };
  }

  #isNews({ used, limit, full }: Omit<Memory, 'type'>): boolean {
    const told = this.#told;
    if (told === null || told.limit !== limit || told.used >= limit !== used >= limit) return true;
    return Math.abs(told.used - used) > limit * NEWS || told.full.join() !== full.join();
  }

  #send(bond: Bond, news: Omit<Memory, 'type'>): boolean {
    return bond.protocol < MEMORY_SINCE || this.#wire.sendControl(bond, { type: 'memory', ...news });
  }

  #findTightest(): void {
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

  /** A member that is gone is charged for this node's growth since then, because it must apply those entries when it returns. */
  #freeBytes(key: MemberKey): number | null {
    if (key === this.#context.self) return this.#own === null ? null : this.#own.limit - this.#own.used;
    const heard = this.#heard.get(key);
    if (heard === undefined) return null;
    const added = heard.gone === null ? 0 : (this.#own?.used ?? 0) - heard.gone.used;
    return heard.limit - heard.used - Math.max(0, added);
  }

  /** Somebody whom this node hears has heard so of one that it does not. */
  #isSaidToBe(key: MemberKey): boolean {
    return [...this.#heard.values()].some(({ full }) => full.includes(key));
  }
}
