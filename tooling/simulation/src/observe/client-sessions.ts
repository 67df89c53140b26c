import { decodeEnvelope, type Entry, EntryKind, NO_RESULTS, payloadOf, SessionTable } from '@smalti/core';

/** What the log says of client sessions, by the rules that replicas have in this run: for counting alone. */
export class ClientSessions {
  /** Copies of commands that came after their session was forgotten. */
  late = 0;
  readonly #table = new SessionTable();
  /** Commands that took effect. */
  readonly #taken = new Set<string>();
  /** Commands by their indices, as they were written last; none that is committed. */
  readonly #entries = new Map<number, Entry>();
  #end = 0;

  wrote(entries: readonly Entry[]): void {
    for (const entry of entries)
      if (entry.kind === EntryKind.command && entry.index > this.#end) this.#entries.set(entry.index, entry);
  }

  committed(index: number, term: number): void {
    this.#end = index;
    const entry = this.#entries.get(index);
    this.#entries.delete(index);
    if (entry?.term !== term) return;
    const envelope = decodeEnvelope(payloadOf(entry));
    if (envelope.type === 'close') this.#table.close(envelope.session, entry.stamp);
    if (!('sequence' in envelope)) return;
    // Of several parts the last one decides.
    if ('of' in envelope && envelope.part < envelope.of - 1) return;
    const { session, sequence } = envelope;
    const { type } = this.#table.take(envelope, index, entry.stamp);
    const id = `${session} ${sequence}`;
    if (type === 'unknown' && envelope.type === 'command' && this.#taken.has(id)) this.late += 1;
    if (type !== 'next') return;
    this.#taken.add(id);
    this.#table.answer(session, { last: entry.index, term: entry.term, bytes: NO_RESULTS });
  }
}
