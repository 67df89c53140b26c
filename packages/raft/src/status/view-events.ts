import type { Clock, Configuration } from '@smalti/core';
import type { GroupEventBody } from '../api/events.ts';
import type { SyncSummary } from '../api/sync.ts';
import type { EngineView } from '../engine/view.ts';

/** The minimum interval between progress events, in milliseconds. */
const PROGRESS_INTERVAL_MS = 1_000;

interface Baseline {
  readonly configuration: Configuration;
  readonly full: boolean;
  readonly doubt: boolean;
  readonly sync: SyncSummary | null;
}

/**
 * Derives events by comparing the engine's view and the sync status at the end of each event loop turn, while
 * there is a listener. The first comparison only sets the baseline.
 */
export class ViewEvents {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #emit: (event: GroupEventBody) => void;
  #baseline: Baseline | null = null;
  #progressEmittedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'now'>, emit: (event: GroupEventBody) => void) {
    this.#clock = clock;
    this.#emit = emit;
  }

  /** Drops the baseline for comparisons while there is no listener. */
  dropBaseline(): void {
    this.#baseline = null;
  }

  update(view: Pick<EngineView, 'configuration' | 'isDiskFull' | 'doubt'>, sync: SyncSummary | null): void {
    const { configuration, isDiskFull, doubt } = view;
    const before = this.#baseline;
    this.#baseline = { configuration, full: isDiskFull, doubt, sync };
    if (before === null) return;
    if (configuration !== before.configuration) {
      const { voters, learners, outgoing } = configuration;
      this.#emit({ type: 'configuration', voters, learners, outgoing });
    }
    if (isDiskFull !== before.full) this.#emit({ type: 'disk', full: isDiskFull });
    if (doubt !== before.doubt) this.#emit({ type: 'doubt', doubt });
    if (sync !== null) this.#emitCatchUpEvents(before.sync, sync);
  }

  #emitCatchUpEvents(before: SyncSummary | null, now: SyncSummary): void {
    const type = 'catch-up';
    const earlier = before?.session ?? null;
    const strategy = earlier?.strategy ?? null;
    const done = before?.totals.done ?? 0;
    const failed = before?.totals.failed ?? 0;
    const another = now.totals.sessions !== (before?.totals.sessions ?? 0);
    for (let i = failed; i < now.totals.failed; i++) {
      this.#emit({ type, stage: 'failed', strategy, reason: now.failure?.message ?? null });
    }
    for (let i = done; i < now.totals.done; i++) this.#emit({ type, stage: 'done', strategy });
    const settled = now.totals.done > done || now.totals.failed > failed;
    if (strategy !== null && !settled && (another || now.session === null)) {
      this.#emit({ type, stage: 'ended', strategy });
    }
    const { session } = now;
    if (session === null) return;
    if (another) {
      const { position, ceiling } = session;
      this.#progressEmittedAt = Number.NEGATIVE_INFINITY;
      this.#emit({ type, stage: 'opened', strategy: session.strategy, position, ceiling });
    }
    const { progress } = session;
    if (progress === null || progress === earlier?.progress) return;
    if (this.#clock.now() < this.#progressEmittedAt + PROGRESS_INTERVAL_MS) return;
    this.#progressEmittedAt = this.#clock.now();
    this.#emit({ type, stage: 'progress', strategy: session.strategy, progress });
  }
}
