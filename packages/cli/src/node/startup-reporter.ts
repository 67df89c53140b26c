import type { Logger } from '@smalti/core';
import { type NodeRuntime, type StartStage, startStage } from '@smalti/node/internal';
import { sendToParent } from '../local-cluster/ipc-messages.ts';
import { Bar } from '../terminal/bar.ts';
import type { StatusLine } from '../terminal/status-line.ts';

/** How often the node's progress is polled. */
const POLL_INTERVAL_MS = 250;
/** How often the startup progress is logged. */
const LOG_INTERVAL_MS = 5_000;

/** Reports a node's startup progress to its parent process, or else on its terminal, or else in its log. */
export class StartupReporter {
  readonly #logger: Logger;
  readonly #bar: Bar | null;
  #timer: NodeJS.Timeout | null = null;
  #hasReportedStage = false;
  #loggedAt = performance.now();

  /** @param statusLine undefined if there is no interactive terminal. */
  constructor(logger: Logger, statusLine: StatusLine | undefined) {
    this.#logger = logger;
    this.#bar = statusLine === undefined ? null : new Bar(statusLine);
  }

  /** Polls a node until it is online for the first time. */
  watch(node: Pick<NodeRuntime, 'online' | 'group'>): void {
    this.#timer = setInterval(() => {
      if (node.online || node.group === null) this.end();
      else this.report(startStage(node.group.status()));
    }, POLL_INTERVAL_MS);
  }

  report(stage: StartStage | null): void {
    if (stage === null && !this.#hasReportedStage) return;
    this.#hasReportedStage = stage !== null;
    if (process.connected === true) sendToParent({ type: 'stage', stage });
    else if (this.#bar !== null) this.#bar.show(stage);
    else if (stage !== null && performance.now() - this.#loggedAt >= LOG_INTERVAL_MS) {
      this.#loggedAt = performance.now();
      const { what, unit, done, all } = stage;
      this.#logger.info(what, { done, all, unit });
    }
  }

  end(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.report(null);
  }
}
