import type { AnyStateMachine, PeerId, SessionPoll, SyncSessionContext } from '@smalti/core';
import { type EntryMessage, EntrySession } from '@smalti/log-replay';
import { overrideContext } from '@smalti/sync-kit';
import type { SessionContext } from './context.ts';
import { entrySettings, type Settings } from './options.ts';
import type { Reports } from './reports.ts';

type EntryContext = SyncSessionContext<AnyStateMachine, EntryMessage>;

/** Fetches the entries after a checkpoint, as log replay does. */
export class Tail {
  readonly #session: EntrySession;
  readonly #reports: Reports;
  /** The size of the checkpoint. Progress reports count these bytes as already fetched. */
  readonly #checkpointBytes: number;

  constructor(settings: Settings, cx: SessionContext, before: number, reports: Reports) {
    this.#reports = reports;
    this.#checkpointBytes = before;
    this.#session = new EntrySession(entrySettings(settings), this.#createEntryContext(cx));
  }

  poll(cx: SessionContext): SessionPoll {
    return this.#session.poll(this.#createEntryContext(cx));
  }

  receive(message: EntryMessage, sender: PeerId, cx: SessionContext): void {
    this.#session.receive(message, sender, this.#createEntryContext(cx));
  }

  unreadable(sender: PeerId, cx: SessionContext): void {
    this.#session.unreadable(sender, this.#createEntryContext(cx));
  }

  #createEntryContext(cx: SessionContext): EntryContext {
    return overrideContext<EntryContext>(cx, {
      sendTo: (peer, message) => cx.sendTo(peer, { type: 'entries', message }),
      report: (progress) => this.#reports.sendTail(progress, this.#checkpointBytes, cx),
    });
  }
}
