import { type IndexStatus, type ServiceStats, serviceOf } from '@smalti/core-internal';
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

/**
 * Returns the reader of a metric with a sample for each declared index, or for each of its `variants`. All
 * undeclared indexes are added up as `(other)`, so only the code decides the number of series.
 */
export function ofIndexes<Labels extends Record<string, string>>(
  read: (index: IndexStatus, variant: Labels) => number,
  variants: readonly Labels[] = [{} as Labels],
): (from: Sources) => Reading {
  return ofService(({ indexes }) => {
    const undeclared = indexes.filter(({ names }) => names.length === 0);
    const groups = indexes.flatMap((each) =>
      each.names.map((index) => ({ map: each.map, index, members: [each] })),
    );
    if (undeclared.length > 0) groups.push({ map: '(other)', index: '(other)', members: undeclared });
    return groups.flatMap(({ members, ...labels }) =>
      variants.map((variant) => ({
        value: members.reduce((sum, each) => sum + read(each, variant), 0),
        labels: { ...labels, ...variant },
      })),
    );
  });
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
