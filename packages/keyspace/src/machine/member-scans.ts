import type { MemberType } from '../storage/entries/types.ts';
import type { ScanPage } from '../storage/scans/scan-order.ts';
import type { KvMachine } from './machine.ts';

/** Pages through the members of a collection by hash. A scan can continue on any node, and on a fork. */
export class MemberScan {
  readonly #machine: KvMachine;
  readonly #db: number;
  readonly #key: string;
  /** The collection's revision when the scan was opened. */
  readonly revision: number;
  /** The group time at which the scan was opened, in milliseconds. */
  usedAt: number;

  constructor(machine: KvMachine, key: string, _type: MemberType, revision: number, db = 0) {
    this.#db = db;
    this.#machine = machine;
    this.#key = key;
    this.revision = revision;
    this.usedAt = machine.time;
  }

  /**
   * Indexes up to `max` more members, or changes since the last scan. Returns true once the index is up to
   * date.
   */
  grow(max: number): boolean {
    return this.#machine.scansAt(this.#db).prepareMemberScan(this.#key, max);
  }

  /**
   * Returns members starting at the hash `from`, some of which may be expired fields. Returns none until the
   * index is complete.
   */
  page(from: number, count: number, maxBytes: number): ScanPage {
    return this.#machine.scansAt(this.#db).scanMembers(this.#key, from, count, maxBytes);
  }
}

/**
 * Opens scans of a database's collections. The machine keeps their indexes, which are not part of the
 * replicated state.
 */
export class MemberScans {
  readonly #machine: KvMachine;
  readonly #db: number;

  constructor(machine: KvMachine, db = 0) {
    this.#db = db;
    this.#machine = machine;
  }

  /** @param _begins has no effect, because {@link MemberScan.grow} always brings the index up to date. */
  open(key: string, type: MemberType, _begins?: boolean): MemberScan {
    const condition = this.#machine.conditionOn(key, undefined, this.#db);
    return new MemberScan(
      this.#machine,
      key,
      type,
      'revision' in condition ? condition.revision : 0,
      this.#db,
    );
  }

  /** Lets the machine drop the key's index after a scan has ended. */
  close(key: string): void {
    this.#machine.scansAt(this.#db).finishMemberScan(key);
  }
}
