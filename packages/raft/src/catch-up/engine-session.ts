import type { Anchor, Cursor, Entry, Index, SmaltiError } from '@smalti/core';
import type { Installer } from '../checkpoints/installer.ts';
import type { Driver } from '../driver/driver.ts';
import { votersOf } from '../engine/state/quorum.ts';
import type { SessionView } from '../engine/view.ts';
import type { EngineSession, ExpectedCheckpoint } from './port.ts';

type SessionDriver = Pick<
  Driver,
  'syncSession' | 'durable' | 'configuration' | 'submitSessionRequest' | 'step'
>;

/**
 * Connects one sync session, identified by its number, to the Raft driver. This object remains safe to use
 * after the engine has ended that session.
 */
export class DrivenSession implements EngineSession {
  readonly sessionNumber: number;
  readonly #driver: SessionDriver;
  readonly #installer: Pick<Installer, 'beginEarlyLoad' | 'install'> | null;
  /** The last view of the sync session, which is kept after the session has ended. */
  #view: SessionView;
  readonly #isPaged: boolean;
  readonly #onAdvanced: (hasFetched: boolean) => void;
  #isInstalling = false;

  /**
   * @param installer installs checkpoints; null if this node keeps none.
   * @param advanced called whenever the session makes progress.
   */
  constructor(
    driver: SessionDriver,
    installer: Pick<Installer, 'beginEarlyLoad' | 'install'> | null,
    view: SessionView,
    isPaged: boolean,
    advanced: (hasFetched: boolean) => void = () => {},
  ) {
    this.#onAdvanced = advanced;
    this.sessionNumber = view.sessionNumber;
    this.#driver = driver;
    this.#installer = installer;
    this.#view = view;
    this.#isPaged = isPaged;
  }

  get view(): SessionView {
    const { syncSession } = this.#driver;
    if (syncSession?.sessionNumber === this.sessionNumber) this.#view = syncSession;
    return this.#view;
  }

  isDurable(index: Index): boolean {
    return this.#driver.syncSession?.sessionNumber === this.sessionNumber && index <= this.#driver.durable;
  }

  append(entries: readonly Entry[]): string | null {
    return this.#driver.submitSessionRequest({
      type: 'session-append',
      sessionNumber: this.sessionNumber,
      entries,
    });
  }

  setCommitted(at: Cursor): string | null {
    return this.#driver.submitSessionRequest({
      type: 'session-commit',
      sessionNumber: this.sessionNumber,
      at,
    });
  }

  progressed(hasFetched = false): void {
    this.#onAdvanced(hasFetched);
    this.#postponeCampaign();
  }

  /**
   * A paged sole voter fetches from its learners between two of its own terms, and the next election would
   * end the session.
   */
  #postponeCampaign(): void {
    if (!this.#isPaged || votersOf(this.#driver.configuration).length !== 1) return;
    this.#driver.step({
      type: 'session-progress',
      sessionNumber: this.sessionNumber,
      isInstalling: this.#isInstalling,
    });
  }

  beginEarlyLoad(anchor: Anchor): ExpectedCheckpoint | null {
    return this.#installer?.beginEarlyLoad(anchor) ?? null;
  }

  install(anchor: Anchor, done: (error: SmaltiError | null) => void, progressed: () => void): string | null {
    if (this.#installer === null) return 'this node keeps no checkpoints';
    let hasEnded = false;
    const ended = (error: SmaltiError | null): void => {
      hasEnded = true;
      this.#setInstalling(false);
      done(error);
    };
    const refusal = this.#installer.install(this.sessionNumber, anchor, ended, () => {
      progressed();
      this.progressed();
    });
    // An install shows no progress while a state machine rebuilds its database, or while the store checks its
    // chunks.
    if (refusal === null && !hasEnded) this.#setInstalling(true);
    return refusal;
  }

  #setInstalling(isInstalling: boolean): void {
    this.#isInstalling = isInstalling;
    this.#postponeCampaign();
  }

  finish(at: Cursor): string | null {
    return this.#driver.submitSessionRequest({
      type: 'session-finish',
      sessionNumber: this.sessionNumber,
      at,
    });
  }
}
