import type { Type } from '../entries/types.ts';
import type { KvMachine } from '../machine/machine.ts';
import { ScanOrder, type ScanPage } from '../machine/scan-order.ts';

/** Collections whose members are kept in the order of scans at a time. */
const MOST = 8;
/** How long they are after the last call, in milliseconds of group time. */
const KEPT_MS = 600_000;

/**
 * The members of a collection in the order of their hashes, as they were when a scan began, or later. Whoever goes on with a
 * scan can do so in any that was made since: it has all that have been there all the time.
 */
export class MemberScan {
  readonly #machine: KvMachine;
  readonly #key: string;
  readonly #type: Type;
  readonly #order = new ScanOrder();
  /** Of the collection when this was begun. */
  readonly revision: number;
  usedAt = 0;

  constructor(machine: KvMachine, key: string, type: Type, revision: number) {
    this.#machine = machine;
    this.#key = key;
    this.#type = type;
    this.revision = revision;
  }

  /** Takes in at most so many more members. True if all are in it. */
  grow(most: number): boolean {
    if (this.#order.whole) return true;
    // One more member shows whether there are others.
    const { members, more } = this.#membersAfter(this.#order.last, most + 1);
    this.#order.grow(() => members, more ? members.length - 1 : members.length);
    return this.#order.whole;
  }

  /** Members from that hash on, some of which may be gone; none before all are in order. */
  page(from: number, count: number, maxBytes: number): ScanPage {
    return this.#order.whole ? this.#order.page(from, count, maxBytes) : { keys: [], next: from };
  }

  /** Returns `count` members, or fewer if they are long or the collection ends. */
  #membersAfter(after: string | null, count: number): { members: readonly string[]; more: boolean } {
    const found = this.#machine.read({ op: 'members', key: this.#key, type: this.#type, after, count });
    const members: string[] = [];
    let more = false;
    for (const page of found.kind === 'stream' ? found.pages() : [found]) {
      if (page.kind === 'values') members.push(...page.values.filter((member) => member !== null));
      more = members.length >= (found.kind === 'stream' ? 2 : count);
      if (more) break;
    }
    if (found.kind === 'stream') found.release();
    return { members, more };
  }
}

/** Scans of the collections of a machine. They are no part of its state, and go on at any other node as well. */
export class MemberScans {
  readonly #machine: KvMachine;
  /** By key; the one that was used last is the last. */
  readonly #scans = new Map<string, MemberScan>();

  constructor(machine: KvMachine) {
    this.#machine = machine;
  }

  /** @param begins true for a scan that begins: it needs all members that are there now. */
  open(key: string, type: Type, begins: boolean): MemberScan {
    const condition = this.#machine.conditionOn(key);
    const revision = 'revision' in condition ? condition.revision : 0;
    const known = this.#scans.get(key);
    const good = known !== undefined && (!begins || known.revision === revision);
    const scan = good ? known : new MemberScan(this.#machine, key, type, revision);
    scan.usedAt = this.#machine.time;
    this.#scans.delete(key);
    this.#scans.set(key, scan);
    this.#forget();
    return scan;
  }

  /** A scan of that key is over: the next one makes the order anew. */
  close(key: string): void {
    this.#scans.delete(key);
  }

  #forget(): void {
    for (const [key, { usedAt }] of this.#scans) {
      if (this.#scans.size > MOST || usedAt + KEPT_MS < this.#machine.time) this.#scans.delete(key);
    }
  }
}
