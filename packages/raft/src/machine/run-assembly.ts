import type { Cursor, Entry, PlainCommand, SessionCommand } from '@smalti/core';

/** A standalone command, or one command of an atomic run. */
export type Part = PlainCommand | SessionCommand;

/** An atomic run that began and will never be complete. */
export interface Interrupted {
  readonly first: Part;
  readonly at: Cursor;
}

function isOneRun(a: Part, b: Part): boolean {
  if (a.of !== b.of) return false;
  if (a.type === 'plain') return b.type === 'plain' && a.origin === b.origin && a.request === b.request;
  return b.type === 'command' && a.session === b.session && a.sequence === b.sequence;
}

/** Assembles atomic runs from consecutive entries of one term. A run that another entry interrupts has no effect on any replica. */
export class RunAssembly {
  /** True while a run is incomplete. */
  hasBegun = false;
  #parts: Part[] = [];
  #start: Cursor | null = null;

  /** Adds one command of an atomic run that has several. @returns the whole run if this was its last command. */
  add(part: Part, entry: Entry): readonly Part[] | null {
    const [before] = this.#parts;
    if (before === undefined) {
      if (part.part > 0) return null;
      this.#start = { index: entry.index, term: entry.term };
      this.hasBegun = true;
    }
    this.#parts.push(part);
    if (this.#parts.length < part.of) return null;
    const run = this.#parts;
    this.clear();
    return run;
  }

  /** Discards the incomplete run, for example when a checkpoint replaces the state. */
  clear(): void {
    this.hasBegun = false;
    this.#parts = [];
    this.#start = null;
  }

  /** Checks the next entry. @returns the incomplete run, if this entry does not continue it. */
  interrupt(part: Part | null, entry: Entry): Interrupted | null {
    const [first] = this.#parts;
    const at = this.#start;
    if (first === undefined || at === null) return null;
    const goesOn =
      part !== null && part.part === this.#parts.length && at.term === entry.term && isOneRun(first, part);
    if (goesOn) return null;
    this.clear();
    return { first, at };
  }
}
