import {
  type Anchor,
  type Cursor,
  cursor,
  type Entry,
  EntryKind,
  type Index,
  type LogView,
  ORIGIN,
  SmaltiError,
  type StoreCallback,
  type Term,
  toClusterId,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import type { EngineSession } from '../../../src/catch-up/port.ts';
import type { SessionView } from '../../../src/engine/view.ts';

export const framer = new Framer(toClusterId('c'.repeat(32)), simHasher);
export const foreignFramer = new Framer(toClusterId('e'.repeat(32)), simHasher);

/** Returns entries `first`, `first + 1`, … with the given terms. */
export function createEntries(first: number, terms: readonly number[], by: Framer = framer): Entry[] {
  return terms.flatMap((term, i) =>
    by.seal(
      [{ kind: EntryKind.empty, payload: new Uint8Array(0) }],
      (first + i) as Index,
      term as Term,
      1_000,
    ),
  );
}

/** An in-memory log whose reads complete when the test releases them. */
export class FakeLog implements LogView {
  readonly base = ORIGIN;
  entries: Entry[];
  readonly reads: (() => void)[] = [];
  /** The byte limit of the last read. */
  lastReadLimit = 0;

  constructor(terms: readonly number[]) {
    this.entries = createEntries(1, terms);
  }

  get last(): Cursor {
    const last = this.entries.at(-1);
    return last === undefined ? ORIGIN : cursor(last.term, last.index);
  }

  get available(): { readonly first: Index; readonly last: Index } | null {
    return this.entries.length === 0 ? null : { first: 1 as Index, last: this.last.index };
  }

  termAt(index: Index): Term | undefined {
    return index === 0 ? (0 as Term) : this.entries[index - 1]?.term;
  }

  read(first: Index, last: Index, maxBytes: number, done: StoreCallback<readonly Entry[]>): void {
    this.lastReadLimit = maxBytes;
    this.reads.push(() => done(null, this.entries.slice(first - 1, last)));
  }
}

/**
 * A minimal fake that honours the `EngineSession` contract. The test decides when disk operations complete.
 */
export class FakeEngineSession implements EngineSession {
  readonly sessionNumber: number;
  readonly log: FakeLog;
  position: Cursor;
  ceiling: Index;
  verified: Cursor;
  durable: Cursor;
  /** The terms of the committed entries, from index 1. */
  readonly terms: readonly number[];
  isEnded = false;
  anchor: Anchor | null = null;
  mustInstall = false;
  keptBytes = 0;
  /** The installs in flight. */
  readonly installs: {
    readonly anchor: Anchor;
    readonly done: (error: SmaltiError | null) => void;
    readonly progressed: () => void;
  }[] = [];
  readonly commits: Cursor[] = [];
  readonly appended: Entry[] = [];
  /** The end cursor of each write in flight. */
  readonly #pendingWriteEnds: Cursor[] = [];
  /** Wakes the sync host so that it checks for completed writes. */
  readonly #wake: () => void;

  constructor(
    sessionNumber: number,
    log: FakeLog,
    terms: readonly number[],
    position: number,
    wake: () => void,
  ) {
    this.#wake = wake;
    this.sessionNumber = sessionNumber;
    this.log = log;
    this.terms = terms;
    this.position = cursor(terms[position - 1] ?? 0, position);
    this.ceiling = terms.length as Index;
    this.verified = log.last;
    this.durable = log.last;
  }

  termAt(index: Index): Term | undefined {
    return index <= this.ceiling ? (this.terms[index - 1] as Term | undefined) : undefined;
  }

  get view(): SessionView {
    const { sessionNumber, position, ceiling, verified: end, anchor, mustInstall, keptBytes } = this;
    const termAt = (index: Index): Term | undefined => this.termAt(index);
    const rest = { anchor, mustInstall, keptBytes, lacksEntries: true };
    return { sessionNumber, position, ceiling, end, termAt, ...rest };
  }

  progressed(): void {}

  isDurable(index: Index): boolean {
    return !this.isEnded && index <= this.durable.index;
  }

  append(entries: readonly Entry[]): string | null {
    if (this.isEnded) return `session ${this.sessionNumber} is over`;
    const [first] = entries;
    if (first?.index !== this.verified.index + 1)
      return `${first?.index} does not follow ${this.verified.index}`;
    this.appended.push(...entries);
    this.log.entries.push(...entries);
    this.verified = this.log.last;
    this.#pendingWriteEnds.push(this.verified);
    this.#wake();
    return null;
  }

  beginEarlyLoad(): null {
    return null;
  }

  install(anchor: Anchor, done: (error: SmaltiError | null) => void, progressed: () => void): string | null {
    if (this.isEnded) return `session ${this.sessionNumber} is over`;
    if (anchor.root !== this.anchor?.root) return `no leader has announced ${anchor.root}`;
    this.installs.push({ anchor, done, progressed });
    return null;
  }

  /** Completes the oldest install. */
  completeInstall(error: SmaltiError | null = null): void {
    const install = this.installs.shift();
    if (install === undefined) throw new Error('nothing is being installed');
    if (error === null) {
      this.verified = install.anchor.at;
      this.durable = install.anchor.at;
    }
    install.done(error);
  }

  /** Completes the oldest write. */
  completeWrite(): void {
    const end = this.#pendingWriteEnds.shift();
    if (end === undefined) throw new Error('nothing is being written');
    this.durable = end;
    this.#wake();
  }

  get writing(): number {
    return this.#pendingWriteEnds.length;
  }

  setCommitted(at: Cursor): string | null {
    if (this.isEnded) return `session ${this.sessionNumber} is over`;
    if (at.index > this.durable.index) return `${at.index} is not durable`;
    this.commits.push(at);
    return null;
  }

  finish(at: Cursor): string | null {
    if (this.isEnded) return `session ${this.sessionNumber} is over`;
    if (at.index !== this.durable.index || at.term !== this.durable.term) {
      return `the log ends at ${this.durable.index}`;
    }
    if (at.index < this.position.index) return `${this.position.index} has to be reached`;
    this.isEnded = true;
    return null;
  }
}

export function diskFullError(): SmaltiError {
  return new SmaltiError('STORAGE_FULL', 'no room', { retryable: true });
}
