import { contentAt, type Database } from '../../operation/database.ts';
import { type KvScored, OK } from '../../operation/result.ts';
import { decodeScore, memberOfOrderKey, sortableScore } from '../../storage/entries/number-text.ts';
import type { Content, Draft, Type } from '../../storage/entries/types.ts';
import { type KvItem, textOf } from '../../storage/values/item.ts';
import { decodeScored } from '../sorted-sets/member.ts';
import { QUEUE_PARTS, type QueuePart, queueKey, RESULT_PARTS } from './queue-keys.ts';

/**
 * One collection of a queue or of a batch. Calls inside {@link change} share one draft (writable copy) of the
 * collection, so the methods for job state transitions can call each other. If nested calls had separate
 * drafts of a small collection, the outer draft would overwrite the writes to the inner draft.
 */
export class StoredPart {
  readonly #system: Database;
  readonly #key: string;
  readonly #type: Type;
  readonly #reportsMembers: boolean;
  #draft: Draft | null = null;

  /** @param reportsMembers makes the change feed name each member that changes. */
  constructor(system: Database, key: string, type: Type, reportsMembers = false) {
    this.#reportsMembers = reportsMembers;
    this.#system = system;
    this.#key = key;
    this.#type = type;
  }

  /**
   * The collection's content. It may be null if the collection is empty, and must not be used after a write.
   */
  get content(): Content | null {
    return this.#draft ?? contentAt(this.#system, this.#key, this.#type);
  }

  get size(): number {
    return this.content?.size ?? 0;
  }

  text(member: string): string | undefined {
    const item = this.content?.get(member);
    return item === undefined ? undefined : textOf(item);
  }

  score(member: string): number | undefined {
    const text = this.text(member);
    return text === undefined ? undefined : decodeScore(text);
  }

  scored(member: string): KvScored | undefined {
    const text = this.text(member);
    return text === undefined ? undefined : decodeScored(member, text);
  }

  /** Returns the member of a sorted set at this rank in the order of scores. */
  scoredAt(rank: number): KvScored | undefined {
    const { content } = this;
    const place = content?.order.at(rank)?.[0];
    return place === undefined
      ? undefined
      : decodeScored(memberOfOrderKey(place), content?.get(memberOfOrderKey(place)) ?? '');
  }

  /** Returns the number of members of a sorted set whose score is less than `score`. */
  countBelow(score: number): number {
    return this.content?.order.rank(sortableScore(score)) ?? 0;
  }

  set(member: string, item: KvItem): void {
    this.change((draft) => draft.set(member, item));
  }

  delete(member: string): void {
    // Most of a queue's collections are absent, and opening a draft costs more than this check.
    if (this.content !== null) this.change((draft) => draft.delete(member));
  }

  clear(): void {
    this.#system.remove(this.#key);
  }

  /**
   * Runs `work` on a writable draft of the collection. `work` must access the collection only through this
   * object, and must not clear the collection.
   */
  change(work: (draft: Draft) => unknown): void {
    if (this.#draft !== null) {
      work(this.#draft);
      return;
    }
    this.#system.change(this.#key, this.#type, (draft) => {
      this.#draft = draft;
      // Most observers of a queue read its state again, so the change feed need not hold each member.
      if (!this.#reportsMembers) draft.changeWhole();
      work(draft);
      this.#draft = null;
      return OK;
    });
  }
}

export function queuePart(system: Database, part: QueuePart, name: string): StoredPart {
  return new StoredPart(system, queueKey(part, name), QUEUE_PARTS[part][1], RESULT_PARTS.includes(part));
}
