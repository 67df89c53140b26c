import {
  type EntryDraft,
  EntryKind,
  type Index,
  type MemberKey,
  ownPieces,
  type SmaltiError,
  type Term,
} from '@smalti/core';
import { MAX_BATCH_BYTES, MAX_BATCH_ENTRIES } from '../api/defaults.ts';
import type { GroupContext } from '../group/context.ts';
import type { Backlog, Room } from './backlog.ts';
import type { BeforeAppend } from './before-append.ts';
import type { Commands } from './commands.ts';
import { ForwardReplies } from './forward-replies.ts';

/** Commands that a follower has forwarded, and that wait to be proposed. */
interface Foreign {
  /** Null if the sender no longer waits for the reply. */
  from: MemberKey | null;
  readonly id: number;
  readonly term: Term;
  readonly envelopes: readonly Uint8Array[];
  readonly bytes: number;
}

/** The memory that an envelope needs in addition to its bytes. */
const OVERHEAD_BYTES = 256;

/**
 * Batches a leader's own and forwarded commands into proposals. A batch is proposed at the end of a turn once the previous one is on this
 * node's disk, so batches grow while a write is in flight.
 *
 * After one forward is refused, all that follow are refused too, so that later commands cannot overtake it. The sender ends this by
 * skipping a number.
 */
export class Proposals {
  readonly #context: Pick<GroupContext, 'consensus' | 'limits' | 'propose' | 'note'>;
  readonly #commands: Commands;
  readonly #backlog: Backlog;
  readonly #beforeAppend: BeforeAppend;
  readonly #replies: ForwardReplies;
  #foreign: Foreign[] = [];
  #foreignBytes = 0;
  /** The last refused forward of each sender. */
  readonly #refused = new Map<MemberKey, { readonly term: Term; readonly id: number }>();

  constructor(
    context: Pick<GroupContext, 'consensus' | 'limits' | 'propose' | 'send' | 'note'>,
    commands: Commands,
    backlog: Backlog,
    beforeAppend: BeforeAppend,
  ) {
    this.#context = context;
    this.#commands = commands;
    this.#backlog = backlog;
    this.#beforeAppend = beforeAppend;
    this.#replies = new ForwardReplies((to, body) => context.send(to, body));
  }

  /** Queues or refuses a follower's forward. */
  receive(from: MemberKey, term: Term, id: number, envelopes: readonly Uint8Array[]): void {
    const { consensus, limits } = this.#context;
    const refused = this.#refused.get(from);
    const mayTake =
      !(refused?.term === term && refused.id + 1 === id) &&
      !this.#replies.owesRefusal(from) &&
      consensus.leads &&
      consensus.term === term &&
      envelopes.length > 0;
    // The last accepted forward may exceed the limit.
    const full =
      this.#foreignBytes >= limits.maxPendingBytes ||
      (this.#foreign.length > 0 && !hasRoom(this.#backlog.room));
    if (!mayTake || full) {
      this.#refuse({ from, term, id }, mayTake);
      return;
    }
    this.#refused.delete(from);
    let bytes = 0;
    for (const envelope of envelopes) bytes += envelope.length + OVERHEAD_BYTES;
    this.#foreign.push({ from, id, term, envelopes: ownPieces(envelopes), bytes });
    this.#foreignBytes += bytes;
  }

  /** Resets a follower's state when its bond starts or ends. It restarts its numbering, or no longer waits for earlier replies. */
  forget(peer: MemberKey): void {
    this.#refused.delete(peer);
    this.#replies.forget(peer);
    for (const foreign of this.#foreign) if (foreign.from === peer) foreign.from = null;
  }

  /** Refuses the queued forwards after a change of leader or term. */
  leaderLost(): void {
    for (const foreign of this.#foreign.splice(0)) this.#refuse(foreign);
    this.#foreignBytes = 0;
    this.#refused.clear();
    this.#replies.forgetAll();
  }

  /** Called at the end of a turn. `busy` is true while a batch is being written to our disk. */
  turn(busy: boolean): void {
    this.#replies.pay();
    if (this.#context.consensus.leads && !busy) this.#propose();
  }

  #propose(): void {
    const { room } = this.#backlog;
    if (!hasRoom(room)) {
      this.#backlog.setFull(this.#commands.queued > 0);
      return;
    }
    const drafts: EntryDraft[] = [];
    // Leave half of the capacity for forwarded commands.
    const share = this.#foreign.length > 0 ? Math.ceil(room.entries / 2) : room.entries;
    const own = this.#commands.take(
      Math.min(MAX_BATCH_ENTRIES, share),
      Math.min(MAX_BATCH_BYTES, room.bytes),
    );
    this.#backlog.setFull(this.#commands.queued > 0);
    for (const request of own) {
      const refusal = this.#draft(drafts, request.envelopes, null);
      if (refusal === null) continue;
      this.#commands.refuse(request, refusal);
      // Its sequence number must still be consumed.
      for (const payload of request.envelopes) drafts.push({ kind: EntryKind.command, payload });
    }
    const foreign = this.#takeForeign(drafts, room.entries);
    if (drafts.length === 0) return;
    const writers = foreign.flatMap(({ from }) => (from === null ? [] : [from]));
    const entries = this.#context.propose(drafts, writers);
    const head = entries?.[0];
    if (head === undefined) {
      this.#commands.back(own);
      // A leader refuses proposals during a leadership transfer, so keep the forwards until it has ended.
      if (this.#context.consensus.leads) this.#keep(foreign);
      else for (const item of foreign) this.#refuse(item);
      return;
    }
    this.#backlog.proposed(entries ?? []);
    this.#backlog.placed(own.length);
    let index = this.#commands.placed(own, head.index, head.term);
    for (const { from, term, id, envelopes } of foreign) {
      if (from !== null) this.#replies.give(from, { term, id, first: index });
      index = (index + envelopes.length) as Index;
    }
  }

  /** Adds drafts for all of the envelopes, or for none. @returns the error if they were rejected. */
  #draft(drafts: EntryDraft[], envelopes: readonly Uint8Array[], from: MemberKey | null): SmaltiError | null {
    const { length } = drafts;
    try {
      for (const envelope of envelopes)
        drafts.push({ kind: EntryKind.command, payload: this.#beforeAppend(envelope, from) });
      return null;
    } catch (error) {
      drafts.length = length;
      return error as SmaltiError;
    }
  }

  /** Takes at least one queued forward, because it may be larger than the whole capacity. */
  #takeForeign(drafts: EntryDraft[], room: number): Foreign[] {
    const { term } = this.#context.consensus;
    const taken: Foreign[] = [];
    let bytes = 0;
    const most = Math.min(2 * MAX_BATCH_ENTRIES, room);
    while (
      this.#foreign.length > 0 &&
      (taken.length === 0 || (drafts.length < most && bytes < MAX_BATCH_BYTES))
    ) {
      const item = this.#foreign.shift() as Foreign;
      this.#foreignBytes -= item.bytes;
      const { from } = item;
      const refused = from === null ? undefined : this.#refused.get(from);
      const follows = refused?.term === item.term && refused.id + 1 === item.id;
      const refusal = item.term !== term || follows ? null : this.#draft(drafts, item.envelopes, from);
      if (refusal !== null)
        this.#context.note('warn', `refuses what ${from ?? 'a follower'} has forwarded: ${refusal.message}`);
      if (item.term !== term || follows || refusal !== null) {
        this.#refuse(item);
        continue;
      }
      bytes += item.bytes;
      taken.push(item);
    }
    return taken;
  }

  #keep(foreign: readonly Foreign[]): void {
    this.#foreign = [...foreign, ...this.#foreign];
    for (const { bytes } of foreign) this.#foreignBytes += bytes;
  }

  /** @param full true if the reason is lack of capacity. */
  #refuse({ from, term, id }: Pick<Foreign, 'from' | 'term' | 'id'>, full = false): void {
    if (from === null) return;
    this.#refused.set(from, { term, id });
    this.#replies.give(from, { term, id, first: 0 as Index, ...(full ? { full } : {}) });
  }
}

function hasRoom({ entries, bytes }: Room): boolean {
  return entries > 0 && bytes > 0;
}
