import {
  type Cursor,
  DiskError,
  type Entry,
  type GroupId,
  type GroupLog,
  type HardState,
  type Index,
  type LogWrite,
  offset,
  type SmaltiError,
  type StoreCallback,
  type Term,
  type TermStart,
} from '@smalti/core';
import { run } from '@smalti/core/steps';
import { closedError, outOfRange } from '../errors.ts';
import type { FrameReader } from '../files/frame-reader.ts';
import type { PruneRecord, ResetRecord, WriteRecord } from '../format/records.ts';
import type { Journal } from '../writing/journal.ts';
import { type GroupState, newLogIndex, withOwnBuffer } from './group-state.ts';
import { PendingEntries } from './pending-entries.ts';

/** The dependencies that a log receives from its store. */
export interface LogDeps {
  readonly journal: Journal;
  readonly reader: FrameReader;
  readonly state: GroupState;
  readonly onClose: () => void;
}

const NO_FRAMES: readonly Uint8Array[] = [];

/**
 * A group's log as the runtime sees it: the durable state ({@link GroupState}) plus the submitted writes.
 * When writes are refused, the log reverts to the durable state.
 */
export class WalGroupLog implements GroupLog {
  readonly group: GroupId;
  readonly #deps: LogDeps;
  readonly #durableState: GroupState;
  readonly #pending: PendingEntries;
  readonly #logIndex = newLogIndex();
  #hardState: HardState;
  #bytes: number;
  #isClosed = false;

  constructor(deps: LogDeps) {
    this.#deps = deps;
    this.#durableState = deps.state;
    this.group = deps.state.group;
    this.#pending = new PendingEntries(deps.state);
    this.#logIndex.take(deps.state.log);
    this.#hardState = deps.state.hardState;
    this.#bytes = deps.state.bytes;
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  get base(): Cursor {
    return this.#logIndex.base;
  }

  get last(): Cursor {
    return this.#logIndex.last;
  }

  get terms(): readonly TermStart[] {
    return this.#logIndex.terms;
  }

  get configurations(): readonly Entry[] {
    return this.#logIndex.configurations;
  }

  get bytes(): number {
    return this.#bytes;
  }

  termAt(index: Index): Term | undefined {
    return index === 0 ? (0 as Term) : this.#logIndex.termAt(index);
  }

  write(write: LogWrite, done: StoreCallback): void {
    if (this.#failIfRefused(done)) return;
    const { entries = [], truncateFrom, hardState } = write;
    this.#logIndex.check(write);
    const record: WriteRecord = {
      kind: 'write',
      group: this.group,
      truncateFrom:
        truncateFrom !== undefined && truncateFrom <= this.last.index ? truncateFrom : (0 as Index),
      first: entries[0]?.index ?? (0 as Index),
      count: entries.length,
      frameBytes: frameBytes(entries),
      hardState: hardState ?? null,
    };
    const empty = record.truncateFrom === 0 && entries.length === 0 && hardState === undefined;
    if (record.truncateFrom > 0) {
      this.#bytes -= this.#pending.bytesFrom(record.truncateFrom);
      this.#logIndex.truncate(record.truncateFrom);
    }
    this.#logIndex.append(entries);
    if (hardState !== undefined) this.#hardState = hardState;
    this.#bytes += record.frameBytes;
    const ticket = this.#pending.add(entries, record.truncateFrom === 0 ? null : record.truncateFrom);
    this.#submit(
      empty ? null : record,
      mergeAdjacentFrames(entries),
      record.frameBytes,
      done,
      (segment, place) => {
        if (!empty) this.#durableState.write(record, entries, segment, place);
        this.#pending.settle(ticket);
      },
    );
  }

  read(first: Index, last: Index, maxBytes: number, done: StoreCallback<readonly Entry[]>): void {
    const { journal, reader } = this.#deps;
    const refusal = this.#refusalError();
    if (refusal !== null) {
      journal.env.scheduler.endOfTurn(() => done(refusal, []));
      return;
    }
    const from = Math.max(first, this.base.index + 1) as Index;
    const until = Math.min(last, this.last.index) as Index;
    const { onDisk, inMemory } = this.#pending.choose(from, until, maxBytes);
    if (onDisk === 0) {
      journal.env.scheduler.endOfTurn(() => done(null, inMemory));
      return;
    }
    run(reader.read(this.#durableState.index, from, onDisk), (error, entries = []) => {
      if (error !== null) done(journal.fail(error), []);
      else done(null, inMemory.length === 0 ? entries : [...entries, ...inMemory]);
    });
  }

  prunePrefix(through: Index, done: StoreCallback): void {
    if (this.#failIfRefused(done)) return;
    const record: PruneRecord = { kind: 'prune', group: this.group, through };
    const beyond = through > this.last.index ? outOfRange(through, this.last.index) : null;
    const empty = through <= this.base.index || beyond !== null;
    if (!empty) {
      this.#bytes -= this.#pending.bytesBetween(offset(this.base.index, 1), through);
      this.#logIndex.prune(through);
    }
    const ticket = this.#pending.add([], null);
    const onWritten: StoreCallback = (error) => done(error ?? beyond);
    this.#submit(empty ? null : record, NO_FRAMES, 0, onWritten, () => {
      if (!empty) this.#durableState.prune(record);
      this.#pending.settle(ticket);
    });
  }

  resetTo(cursor: Cursor, hardState: HardState, configuration: Entry | null, done: StoreCallback): void {
    if (this.#failIfRefused(done)) return;
    const { base } = this;
    const keep = this.#logIndex.rebase(cursor, configuration && withOwnBuffer(configuration));
    const record: ResetRecord = { kind: 'reset', group: this.group, cursor, keep, hardState, configuration };
    if (keep) this.#bytes -= this.#pending.bytesBetween(offset(base.index, 1), cursor.index);
    else this.#bytes = 0;
    this.#hardState = hardState;
    const ticket = this.#pending.add([], keep ? null : (1 as Index));
    this.#submit(record, NO_FRAMES, 0, done, () => {
      this.#durableState.reset(record);
      this.#pending.settle(ticket);
    });
  }

  probe(bytes: number, done: StoreCallback): void {
    if (this.#failIfRefused(done)) return;
    const { journal } = this.#deps;
    run(journal.probe(bytes), (error) => {
      const failure = error instanceof DiskError ? journal.fail(error) : error;
      journal.env.scheduler.endOfTurn(() => done(failure));
    });
  }

  close(done: StoreCallback): void {
    if (this.#isClosed) {
      this.#deps.journal.env.scheduler.endOfTurn(() => done(null));
      return;
    }
    this.#isClosed = true;
    const finish = (): void => {
      this.#deps.onClose();
      done(null);
    };
    if (this.#deps.journal.refusal !== null) this.#deps.journal.env.scheduler.endOfTurn(finish);
    else this.#submit(null, NO_FRAMES, 0, finish, () => {});
  }

  #submit(
    record: WriteRecord | PruneRecord | ResetRecord | null,
    frames: readonly Uint8Array[],
    frameBytes: number,
    done: StoreCallback,
    apply: (segment: number, place: number) => void,
  ): void {
    const revert = (): void => this.#revert();
    this.#deps.journal.submit({ group: this.group, record, frames, frameBytes, apply, revert, done });
  }

  #revert(): void {
    this.#pending.clear();
    this.#logIndex.take(this.#durableState.log);
    this.#hardState = this.#durableState.hardState;
    this.#bytes = this.#durableState.bytes;
  }

  #refusalError(): SmaltiError | null {
    const { journal } = this.#deps;
    return journal.refusal ?? (this.#isClosed ? closedError(journal.env.disk.location) : null);
  }

  #failIfRefused(done: StoreCallback): boolean {
    const refusal = this.#refusalError();
    if (refusal === null) return false;
    this.#deps.journal.refuse(this.group, refusal, done);
    return true;
  }
}

function frameBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const { frame } of entries) bytes += frame.length;
  return bytes;
}

/** Returns the frames of the entries, merging those that are adjacent in memory into one view. */
function mergeAdjacentFrames(entries: readonly Entry[]): readonly Uint8Array[] {
  const runs: Uint8Array[] = [];
  let memory: ArrayBufferLike | null = null;
  let start = 0;
  let end = 0;
  const close = (): void => {
    if (memory !== null) runs.push(new Uint8Array(memory, start, end - start));
  };
  for (const { frame } of entries) {
    const { buffer, byteOffset, length } = frame;
    if (buffer !== memory || byteOffset !== end) {
      close();
      memory = buffer;
      start = byteOffset;
    }
    end = byteOffset + length;
  }
  close();
  return runs;
}
