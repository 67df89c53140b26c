import type {
  GroupLog,
  HardState,
  LogWrite,
  StoreCallback,
  TermStart,
} from '../../../contracts/storage/log-store.ts';
import { invariant } from '../../../errors/invariant.ts';
import { SmaltiError } from '../../../errors/smalti-error.ts';
import type { Entry } from '../../../formats/entry.ts';
import type { Cursor, Index, Term } from '../../../vocabulary/cursor.ts';
import type { GroupId } from '../../../vocabulary/ids.ts';
import { withShape } from '../../validation/shapes.ts';
import { ENTRIES } from '../../validation/stored-shapes.ts';
import type { LogChange } from './log-medium.ts';
import { closedError } from './medium-errors.ts';
import type { MediumQueue } from './medium-queue.ts';
import type { OutlinedLog } from './outlined-log.ts';

/** The `GroupLog` of a group whose entries are in a storage backend (`LogMedium`). */
export class MediumLog implements GroupLog {
  readonly #log: OutlinedLog;
  readonly #queue: MediumQueue;
  readonly #onClose: () => void;
  #closed = false;

  constructor(log: OutlinedLog, line: MediumQueue, onClose: () => void) {
    this.#log = log;
    this.#queue = line;
    this.#onClose = onClose;
  }

  get group(): GroupId {
    return this.#log.group;
  }

  get hardState(): HardState {
    return this.#log.hardState;
  }

  get base(): Cursor {
    return this.#log.base;
  }

  get last(): Cursor {
    return this.#log.last;
  }

  get terms(): readonly TermStart[] {
    return this.#log.terms;
  }

  get configurations(): readonly Entry[] {
    return this.#log.configurations;
  }

  get bytes(): number {
    return this.#log.bytes;
  }

  termAt(index: Index): Term | undefined {
    return index === 0 ? (0 as Term) : this.#log.termAt(index);
  }

  write(write: LogWrite, done: StoreCallback): void {
    if (this.#failIfClosed(done)) return;
    this.#log.check(write);
    this.#submitChange(() => this.#log.write(write), done);
  }

  prunePrefix(through: Index, done: StoreCallback): void {
    if (this.#failIfClosed(done)) return;
    const { last } = this;
    if (through <= last.index) {
      this.#submitChange(() => this.#log.compact(through), done);
      return;
    }
    const text = `the log of ${this.group} cannot be pruned up to ${through}: its last entry is ${last.index}`;
    const beyond = new SmaltiError('STORAGE_RANGE', text, { details: { index: through, last: last.index } });
    this.#queue.submit({ changes: [], done: (error) => done(error ?? beyond) });
  }

  resetTo(cursor: Cursor, hardState: HardState, configuration: Entry | null, done: StoreCallback): void {
    if (this.#failIfClosed(done)) return;
    this.#submitChange(() => this.#log.reset(cursor, hardState, configuration), done);
  }

  read(first: Index, last: Index, maxBytes: number, done: StoreCallback<readonly Entry[]>): void {
    if (this.#failIfClosed(done)) return;
    const { medium } = this.#queue;
    const { first: from, kept, fresh } = this.#log.selectForRead(first, last, maxBytes);
    if (from > kept) {
      this.#queue.deferResult(fresh, done);
      return;
    }
    const read = async (): Promise<readonly Entry[]> => {
      const entries = await medium.read(this.group, from, kept);
      withShape(entries, ENTRIES, `read of ${medium.location}`);
      const isWhole = entries.length === kept - from + 1 && entries[0]?.index === from;
      invariant(isWhole, `expected entries ${from} to ${kept} of ${this.group}, but found ${entries.length}`);
      return [...entries, ...fresh];
    };
    this.#queue.enqueueCall('read', read, done);
  }

  probe(bytes: number, done: StoreCallback): void {
    if (this.#failIfClosed(done)) return;
    this.#queue.enqueueCall('makeRoom', () => this.#queue.medium.makeRoom(bytes), done);
  }

  close(done: StoreCallback): void {
    if (this.#failIfClosed(done)) return;
    this.#closed = true;
    const end: StoreCallback = () => {
      this.#onClose();
      done(null);
    };
    this.#queue.submit({ changes: [], done: end });
  }

  #submitChange(make: () => readonly LogChange[], done: StoreCallback): void {
    const undo = this.#log.begin();
    const changes = make();
    const onWritten: StoreCallback = (error) => {
      if (error === null) this.#log.markOldestDurable();
      done(error);
    };
    this.#queue.submit({ changes, undo, done: onWritten });
  }

  #failIfClosed<T>(done: StoreCallback<T>): boolean {
    if (this.#closed) this.#queue.defer(() => done(closedError(`the log of ${this.group}`), undefined as T));
    return this.#closed;
  }
}
