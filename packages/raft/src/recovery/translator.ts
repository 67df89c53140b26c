import {
  type ClusterId,
  type Entry,
  EntryKind,
  type GroupLog,
  type Hasher,
  payloadOf,
  SmaltiError,
} from '@smalti/core';
import { Framer, isKnownKind } from '@smalti/core/internal';
import { awaitCallback } from '../async/await-callback.ts';
import { decodeSkip, encodeSkip, nameOfEntry, sameEntry } from '../formats/skip.ts';

/** The entry kinds that concern only the old cluster: its membership and its checkpoint agreement. */
const OLD_CLUSTER_ENTRY_KINDS: ReadonlySet<EntryKind> = new Set([
  EntryKind.configuration,
  EntryKind.marker,
  EntryKind.outcome,
]);

/**
 * Re-encodes entries with the checksums of another cluster. They keep their index, term and time, so that
 * they have the same effect on the state machine and the client sessions. Entries that concern only the old
 * cluster become no-ops.
 */
export class Translator {
  readonly #log: Pick<GroupLog, 'termAt' | 'base' | 'read'>;
  readonly #oldFramer: Framer;
  readonly #newFramer: Framer;

  /** @param log the log that holds the entries. */
  constructor(
    log: Pick<GroupLog, 'termAt' | 'base' | 'read'>,
    from: ClusterId,
    to: ClusterId,
    hasher: Hasher,
  ) {
    this.#log = log;
    this.#oldFramer = new Framer(from, hasher);
    this.#newFramer = new Framer(to, hasher);
  }

  /**
   * @throws SmaltiError `STORAGE_CORRUPT` if the entry is damaged, or `STORAGE_VERSION` if its kind is
   * unknown.
   */
  async translate(entry: Entry): Promise<Entry> {
    const { index, kind } = entry;
    if (!this.#oldFramer.verify(entry)) {
      throw new SmaltiError('STORAGE_CORRUPT', `entry ${index} is corrupt: checksum mismatch`);
    }
    // An unknown kind might refer to another entry or to the cluster, and would need translating.
    if (!isKnownKind(kind)) {
      const text = `entry ${index} has unknown kind ${kind}: use a newer release`;
      throw new SmaltiError('STORAGE_VERSION', text);
    }
    if (OLD_CLUSTER_ENTRY_KINDS.has(kind)) return this.#seal(entry, EntryKind.empty, new Uint8Array(0));
    return this.#seal(
      entry,
      kind,
      kind === EntryKind.skip ? await this.#translateSkip(entry) : payloadOf(entry),
    );
  }

  #seal({ index, term, stamp }: Entry, kind: EntryKind, payload: Uint8Array): Entry {
    const [sealed] = this.#newFramer.seal([{ kind, payload }], index, term, stamp);
    return sealed as Entry;
  }

  /**
   * Translates a skip entry. The entry identifies the skipped command by a checksum, and that checksum
   * differs in the new cluster.
   */
  async #translateSkip(entry: Entry): Promise<Uint8Array> {
    const payload = payloadOf(entry);
    const skip = decodeSkip(payload);
    const { index, term } = skip.entry;
    // An entry that is no longer in the log was already skipped before the starting checkpoint.
    if (index <= this.#log.base.index || this.#log.termAt(index) !== term) return payload;
    const [named] = await awaitCallback<readonly Entry[]>((done) => this.#log.read(index, index, 1, done));
    if (named === undefined || !sameEntry(nameOfEntry(named), skip.entry)) return payload;
    return encodeSkip({ ...skip, entry: nameOfEntry(this.#seal(named, named.kind, payloadOf(named))) });
  }
}
