import { isatty } from 'node:tty';
import { onAbort } from '@smalti/core';
import { takeOverSignals } from '../terminal/startup-signals.ts';

/**
 * How long to wait after SIGHUP before checking for the terminal. A closing terminal may send SIGHUP shortly
 * before it goes away.
 */
const TERMINAL_CHECK_MS = 1_000;

/** Handles the signals of a node process, from before the node starts. */
export class NodeSignals {
  /** Resolves with the reason when the node should stop. */
  readonly stop: Promise<string>;
  /** Aborts when `stop` resolves. */
  readonly stopping: AbortSignal;
  #reload: (() => void) | null = null;
  #isReloadPending = false;

  constructor() {
    const controller = new AbortController();
    const stop = (reason: string): void => controller.abort(reason);
    this.stopping = controller.signal;
    this.stop = new Promise((resolve) => onAbort([this.stopping], () => resolve(this.stopping.reason)));
    // The terminal and the parent process may both send a signal, so a second signal has no further effect.
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => stop(signal));

    const stopOrphan = (): void => stop('the parent process exited');
    process.on('disconnect', stopOrphan);
    if (process.connected === false) stopOrphan();

    // SIGHUP asks for a reload, unless the terminal was closed. On Windows it only ever means that the
    // terminal was closed.
    const hadTerminal = isatty(0);
    process.on('SIGHUP', () => {
      if (process.platform === 'win32') return stop('the terminal was closed');
      if (hadTerminal)
        setTimeout(() => isatty(0) || stop('the terminal was closed'), TERMINAL_CHECK_MS).unref();
      if (this.#reload === null) this.#isReloadPending = true;
      else this.#reload();
    });
    takeOverSignals();
  }

  /** Calls `reload` on every SIGHUP, and at once if a SIGHUP has arrived during startup. */
  onReload(reload: () => void): void {
    this.#reload = reload;
    if (this.#isReloadPending) reload();
  }
}
