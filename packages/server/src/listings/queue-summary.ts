import { type QueueView, queueLimitsView } from '@smalti/keyspace/internal/wire';
import { type ClusterWorkers, percentEncoded, storedText } from '@smalti/node/internal';
import type { Named, QueueSummary } from '@smalti/node/internal/view';

/**
 * Describes a queue.
 * @param leadMs how far group time is ahead of calendar time.
 * @param workers null if the members were not asked.
 */
export function queueSummary(view: QueueView, leadMs: number, workers: ClusterWorkers | null): QueueSummary {
  const { name, waiting, delayed, running, dead, oldestWaitingAt, bytes, settings } = view;
  return {
    ...nameFields(name),
    waiting,
    delayed,
    running,
    dead,
    oldestWaitingAt: oldestWaitingAt === null ? null : oldestWaitingAt - leadMs,
    bytes,
    totals: view.counters,
    paused: settings.isPaused,
    pausedUntil: settings.pausedUntil ? settings.pausedUntil - leadMs : null,
    ...queueLimitsView(settings),
    schedules: view.schedules ?? 0,
    workers: workers?.counts.get(name) ?? null,
    mayHaveMoreWorkers: workers === null || workers.unreported.length > 0,
  };
}

export function nameFields(stored: string): Named {
  return { name: storedText(stored), encodedName: percentEncoded(stored) };
}
