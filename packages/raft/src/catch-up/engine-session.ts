import type { Anchor, Cursor, Entry, Index, SmaltiError } from '@smalti/core';
import type { Installer } from '../checkpoints/installer.ts';
import type { SessionView } from '../engine/view.ts';
import type { Driver } from '../group/driver.ts';
import type { EngineSession, ExpectedCheckpoint } from './port.ts';

/**
 * Connects one sync session, identified by its epoch, to the Raft driver. This object remains safe to use after the engine has ended
 * that session.
 */
export class DrivenSession implements EngineSession {
  readonly epoch: number;
  readonly #driver: Pick<Driver, 'syncSession' | 'durable' | 'ask'>;
  readonly #installer: Pick<Installer, 'expect' | 'install'> | null;
  /** The last view of the sync session, which is kept after the session has ended. */
  #view: SessionView;

  /** @param installer installs checkpoints; null if this node keeps none. */
  constructor(
    driver: Pick<Driver, 'syncSession' | 'durable' | 'ask'>,
    installer: Pick<Installer, 'expect' | 'install'> | null,
    view: SessionView,
  ) {
    this.epoch = view.epoch;
    this.#driver = driver;
    this.#installer = installer;
    this.#view = view;
  }

  get view(): SessionView {
    const { syncSession } = this.#driver;
    if (syncSession?.epoch === this.epoch) this.#view = syncSession;
    return this.#view;
  }

  isDurable(index: Index): boolean {
    return this.#driver.syncSession?.epoch === this.epoch && index <= this.#driver.durable;
  }

  append(entries: readonly Entry[]): string | null {
    return this.#driver.ask({ type: 'session-append', epoch: this.epoch, entries });
  }

  setCommitted(at: Cursor): string | null {
    return this.#driver.ask({ type: 'session-commit', epoch: this.epoch, at });
  }

  expect(anchor: Anchor): ExpectedCheckpoint | null {
    return this.#installer?.expect(anchor) ?? null;
  }

  install(anchor: Anchor, done: (error: SmaltiError | null) => void, progressed: () => void): string | null {
    if (this.#installer === null) return 'this node keeps no checkpoints';
    return this.#installer.install(this.epoch, anchor, done, progressed);
  }

  finish(at: Cursor): string | null {
    return this.#driver.ask({ type: 'session-finish', epoch: this.epoch, at });
  }
}
