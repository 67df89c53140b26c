import { type ServiceStats, serviceOf } from '@smalti/core/internal';
import type { KvService } from '../service/node-service.ts';
import type { Reading } from './metric.ts';
import type { Sources } from './sources.ts';

const statsCache = new WeakMap<Sources, ServiceStats | null>();

/**
 * Returns the reader of a metric that only a service has. All such metrics share one reading of the state.
 * `time` is the group time.
 */
export function ofService(read: (stats: ServiceStats, time: number) => Reading): (from: Sources) => Reading {
  return (from) => {
    const stats = statsCache.get(from) ?? readStats(from);
    statsCache.set(from, stats);
    return stats === null ? null : read(stats, (from.service as KvService).group?.time ?? 0);
  };
}

function readStats({ service: { machine, group } }: Sources): ServiceStats | null {
  if (machine === undefined || group === null) return null;
  try {
    return serviceOf(machine)?.stats() ?? null;
  } catch {
    // A node with a damaged chunk must still report its other metrics.
    return null;
  }
}
