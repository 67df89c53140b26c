import {
  type Cursor,
  type Entry,
  type EntryKind,
  type Index,
  joinFrames,
  type LogView,
  readFrames,
  type SmaltiError,
  showCursor,
  type Term,
} from '@smalti/core';
import { type Framer, isBytes } from '@smalti/core/internal';
import { errorMessage, refusedError } from './errors.ts';
import type { EngineSession } from './port.ts';

/**
 * Validates a session's writes, and reports precisely what is wrong with the entries. The engine repeats the
 * checks that concern its own state.
 */
export class SessionWrites {
  readonly #strategyName: string;
  readonly #engineSession: EngineSession;
  readonly #framer: Framer;
  readonly #log: LogView;

  constructor(strategy: string, engineSession: EngineSession, framer: Framer, log: LogView) {
    this.#strategyName = strategy;
    this.#engineSession = engineSession;
    this.#framer = framer;
    this.#log = log;
  }

  /** @throws SmaltiError `SYNC_REFUSED` with the reason. */
  verify(frames: Uint8Array): readonly Entry[] {
    const entries = this.#decodeFrames(frames);
    let previous: Entry | null = null;
    const checked: Entry[] = [];
    for (const entry of entries) {
      this.#checkConsecutive(entry, previous);
      this.#checkCeilingAndTerm(entry);
      if (!this.#framer.verify(entry)) {
        throw this.#refusalError(`checksum mismatch in entry ${entry.index}`, entry.index);
      }
      checked.push(new VerifiedEntry(entry, this.#framer));
      previous = entry;
    }
    return Object.freeze(checked);
  }

  /**
   * Validates a run of consecutive entries, and returns those after the `verified` position. The result may
   * be empty.
   *
   * @throws SmaltiError `SYNC_REFUSED` with the reason.
   */
  checkAndTrimRun(given: readonly Entry[]): readonly Entry[] {
    const run = this.#copyAndVerify(given);
    const { end: verified, ceiling } = this.#engineSession.view;
    const [first] = run;
    const last = run.at(-1);
    if (first === undefined || last === undefined) throw this.#refusalError('there are no entries to append');
    if (first.index > verified.index + 1) {
      const where = `it starts at ${first.index}, but the verified entries end at ${verified.index}`;
      throw this.#refusalError(`the entries are not contiguous with the log: ${where}`, first.index);
    }
    let previous: Entry | null = null;
    for (const entry of run) {
      this.#checkConsecutive(entry, previous);
      if (entry.index <= verified.index) this.#checkMatchesLog(entry);
      previous = entry;
    }
    if (last.index > ceiling) throw this.#aboveCeilingError(last.index);
    const rest = run.slice(Math.max(0, verified.index + 1 - first.index));
    if (rest[0] !== undefined && rest[0].term < verified.term)
      throw this.#termRegressionError(rest[0], verified.term);
    return rest;
  }

  /** @throws SmaltiError `SYNC_REFUSED` with the reason. */
  setCommitted(given: Cursor): void {
    const at = this.checkCursor(given, 'setCommitted');
    const { end: verified, ceiling } = this.#engineSession.view;
    if (at.index > ceiling) throw this.#aboveCeilingError(at.index);
    if (at.index > verified.index) {
      throw this.#refusalError(
        `${showCursor(at)} is not verified: the verified entries end at ${verified.index}`,
        at.index,
      );
    }
    const term = this.#termAt(at.index);
    if (term !== undefined && term !== at.term) throw this.#wrongTermError(at.index, at.term, term);
    const why = this.#engineSession.setCommitted(at);
    if (why !== null) throw this.#refusalError(why, at.index);
  }

  /**
   * Validates and copies a cursor.
   * @throws SmaltiError `SYNC_REFUSED` if it is invalid.
   */
  checkCursor(given: unknown, what: string): Cursor {
    const { index, term } = (given ?? {}) as Partial<Cursor>;
    if (!isCount(index) || !isCount(term)) throw this.#refusalError(`${what} needs a cursor`);
    return { index: index as Index, term: term as Term };
  }

  #decodeFrames(frames: Uint8Array): readonly Entry[] {
    if (!isBytes(frames)) throw this.#refusalError('frames must be bytes');
    try {
      return readFrames(frames);
    } catch (error) {
      throw this.#refusalError(`incomplete frames: ${errorMessage(error)}`);
    }
  }

  /**
   * Copies the entries, because the strategy owns their bytes and could modify them during the write. Entries
   * that the host did not create are verified from their frames alone, ignoring their other fields.
   */
  #copyAndVerify(given: readonly Entry[]): readonly Entry[] {
    if (!Array.isArray(given)) throw this.#refusalError('entries must be an array');
    const run: readonly Entry[] = [...given];
    const known = run.every((entry) => VerifiedEntry.isVerifiedBy(entry, this.#framer));
    if (!known && run.some((entry) => !isBytes(entry?.frame))) {
      throw this.#refusalError('an entry without a frame');
    }
    const frames = joinFrames(run).slice();
    return known ? this.#reverifyFromFrames(frames, run) : this.verify(frames);
  }

  /** Decodes verified entries again from a copy of their frames, and checks that they have not changed. */
  #reverifyFromFrames(frames: Uint8Array, run: readonly Entry[]): readonly Entry[] {
    const copies = this.#decodeFrames(frames);
    for (const [i, entry] of copies.entries()) {
      const { index, term } = run[i] ?? {};
      if (!this.#framer.verify(entry)) {
        throw this.#refusalError(`checksum mismatch in entry ${entry.index}`, entry.index);
      }
      if (entry.index !== index || entry.term !== term) {
        const text = `entry ${index} had term ${term} when it was verified, but is now entry ${entry.index} of term ${entry.term}`;
        throw this.#refusalError(text, entry.index);
      }
    }
    if (copies.length !== run.length)
      throw this.#refusalError('the number of entries differs from the number verified');
    return copies;
  }

  #checkConsecutive(entry: Entry, previous: Entry | null): void {
    if (previous === null) return;
    if (entry.index !== previous.index + 1) {
      throw this.#refusalError(
        `the entries are not consecutive: ${entry.index} comes after ${previous.index}`,
        entry.index,
      );
    }
    if (entry.term < previous.term) throw this.#termRegressionError(entry, previous.term);
  }

  #checkCeilingAndTerm(entry: Entry): void {
    if (entry.index > this.#engineSession.view.ceiling) throw this.#aboveCeilingError(entry.index);
    const term = this.#termAt(entry.index);
    if (term === undefined) {
      throw refusedError(this.#strategyName, `no leader has announced the term of entry ${entry.index}`, {
        epoch: this.#engineSession.sessionNumber,
        index: entry.index,
        untold: true,
      });
    }
    if (term !== entry.term) throw this.#wrongTermError(entry.index, entry.term, term);
  }

  /** Checks that a duplicate entry matches the one in the log. */
  #checkMatchesLog(entry: Entry): void {
    const term = this.#log.termAt(entry.index);
    if (term !== undefined && term !== entry.term) throw this.#wrongTermError(entry.index, entry.term, term);
  }

  /**
   * The leaders' term table starts at this node's earlier commit index. Terms before that come from the log.
   */
  #termAt(index: Index): Term | undefined {
    const term = this.#engineSession.view.termAt(index);
    return term === undefined && index <= this.#engineSession.view.end.index ? this.#log.termAt(index) : term;
  }

  #aboveCeilingError(index: Index): SmaltiError {
    return this.#refusalError(
      `entry ${index} is above the ceiling ${this.#engineSession.view.ceiling}`,
      index,
    );
  }

  #wrongTermError(index: Index, term: Term, right: Term): SmaltiError {
    return this.#refusalError(
      `entry ${index} has term ${term}, but the committed entry has term ${right}`,
      index,
    );
  }

  #termRegressionError(entry: Entry, before: Term): SmaltiError {
    return this.#refusalError(
      `entry ${entry.index} of term ${entry.term} comes after one of term ${before}`,
      entry.index,
    );
  }

  #refusalError(reason: string, index?: Index): SmaltiError {
    const epoch = this.#engineSession.sessionNumber;
    return refusedError(this.#strategyName, reason, index === undefined ? { epoch } : { epoch, index });
  }
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/**
 * An entry that the host has verified. Only code that holds the cluster's framer can create such an entry,
 * and the entry's fields are frozen. A strategy may therefore keep the entry, put it in another batch and
 * append it under any later leader. The strategy still owns the entry's bytes.
 */
class VerifiedEntry implements Entry {
  readonly index: Index;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly stamp: number;
  readonly frame: Uint8Array;
  /**
   * Ties the entry to one cluster, so that another group in the same process does not accept it as verified.
   */
  readonly #framer: Framer;

  constructor({ index, term, kind, stamp, frame }: Entry, framer: Framer) {
    this.index = index;
    this.term = term;
    this.kind = kind;
    this.stamp = stamp;
    this.frame = frame;
    this.#framer = framer;
    Object.freeze(this);
  }

  /** Returns true if the entry was verified with this framer. */
  static isVerifiedBy(entry: unknown, framer: Framer): boolean {
    return typeof entry === 'object' && entry !== null && #framer in entry && entry.#framer === framer;
  }
}
