import { type Entry, EntryKind, payloadOf } from '@smalti/core';
import { decodeEnvelope, NO_RESULTS, SessionTable } from '@smalti/raft/internal';

/** Replays the log's client sessions under this run's limits. It is used only for statistics. */
export class ClientSessions {
  /** The number of duplicate commands that arrived after their session had expired. */
  lateDuplicates = 0;
  readonly #table = new SessionTable();
  /** Commands that took effect. */
  readonly #appliedCommands = new Set<string>();
  /** The most recently written uncommitted command at each index. */
  readonly #uncommitted = new Map<number, Entry>();
  #commitIndex = 0;

  wrote(entries: readonly Entry[]): void {
    for (const entry of entries)
      if (entry.kind === EntryKind.command && entry.index > this.#commitIndex)
        this.#uncommitted.set(entry.index, entry);
  }

  committed(index: number, term: number): void {
    this.#commitIndex = index;
    const entry = this.#uncommitted.get(index);
    this.#uncommitted.delete(index);
    if (entry?.term !== term) return;
    const envelope = decodeEnvelope(payloadOf(entry));
    if (envelope.type === 'close') this.#table.close(envelope.session, entry.stamp);
    if (!('sequence' in envelope)) return;
    // For a multi-part command, only the last part is checked against the session table.
    if ('of' in envelope && envelope.part < envelope.of - 1) return;
    const { session, sequence } = envelope;
    const { type } = this.#table.take(envelope, index, entry.stamp);
    const id = `${session} ${sequence}`;
    if (type === 'unknown' && envelope.type === 'command' && this.#appliedCommands.has(id))
      this.lateDuplicates += 1;
    if (type !== 'next') return;
    this.#appliedCommands.add(id);
    this.#table.answer(session, { last: entry.index, term: entry.term, bytes: NO_RESULTS });
  }
}
