import { ByteWriter, type Cursor, type Entry } from '@smalti/core';
import type { PlainCommand, SessionCommand } from '../formats/command-envelope.ts';

/** A standalone command, or one command of an atomic run. */
export type RunPart = PlainCommand | SessionCommand;

/** An atomic run that began and will never be complete. */
export interface InterruptedRun {
  readonly first: RunPart;
  readonly at: Cursor;
}

function isOneRun(a: RunPart, b: RunPart): boolean {
  if (a.of !== b.of) return false;
  if (a.type === 'plain') return b.type === 'plain' && a.origin === b.origin && a.request === b.request;
  return (
    b.type === 'command' && a.session === b.session && a.sequence === b.sequence && a.isSplit === b.isSplit
  );
}

/** Returns the command that a leader has split over a run. */
function joinSplitCommand(last: SessionCommand, pieces: readonly RunPart[]): SessionCommand {
  const writer = new ByteWriter(pieces.reduce((bytes, { command }) => bytes + command.length, 0));
  for (const { command } of pieces) writer.raw(command);
  return { ...last, part: 0, of: 1, isSplit: false, command: writer.finish() };
}

/**
 * Assembles atomic runs from consecutive entries of one term. A run that another entry interrupts has no
 * effect on any replica.
 */
export class RunAssembly {
  /** True while a run is incomplete. */
  hasBegun = false;
  #parts: RunPart[] = [];
  #start: Cursor | null = null;

  /**
   * Adds one part of an atomic run that has several.
   * @returns the run's commands if this was its last part.
   */
  add(part: RunPart, entry: Entry): readonly RunPart[] | null {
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
    return part.type === 'command' && part.isSplit ? [joinSplitCommand(part, run)] : run;
  }

  /** Discards the incomplete run, for example when a checkpoint replaces the state. */
  clear(): void {
    this.hasBegun = false;
    this.#parts = [];
    this.#start = null;
  }

  /**
   * Checks the next entry.
   * @returns the incomplete run, if this entry does not continue it.
   */
  interrupt(part: RunPart | null, entry: Entry): InterruptedRun | null {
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
