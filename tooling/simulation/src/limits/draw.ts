import type { Lane } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';
import type { Bounds } from '../world/settings.ts';
import { INDEX_LIMITS, LIMITS } from './catalogue.ts';
import type { DrawnLimits, LimitValue } from './limit.ts';

const KIB = 1024;

/**
 * The limits that expire client sessions. They are sampled separately, and are overridden far more often than
 * the other limits.
 */
const SESSION_LIMITS_FILE = 'core-internal/session-limits';

/**
 * The fraction of runs that expire client sessions with commands in flight, and the fraction of runs that
 * override other limits.
 */
const SESSION_EXPIRY_SHARE = 1 / 3;
const OTHER_LIMITS_SHARE = 1 / 2;

/** Samples the product constants that a run overrides, and their values. */
export function drawLimits(random: SimRandom): DrawnLimits {
  const drawn: Record<string, LimitValue> = {};
  // Override either many limits or only a few. With only a few, the effect of one limit does not mask that of
  // another.
  const share = random.chance(OTHER_LIMITS_SHARE) ? random.pick([0.05, 0.2, 0.5]) : 0;
  const forgets = random.chance(SESSION_EXPIRY_SHARE);
  for (const [file, limits] of Object.entries(LIMITS)) {
    for (const { name, values } of limits) {
      const isDrawn = random.chance(file === SESSION_LIMITS_FILE ? (forgets ? 0.6 : 0) : share);
      const value = random.pick(values);
      if (isDrawn) drawn[`${file}:${name}`] = value;
    }
  }
  return drawn;
}

/** Samples the limits of a service's indexes. Each keeps its default in one run of four. */
export function drawIndexLimits(random: SimRandom): DrawnLimits {
  const drawn: Record<string, LimitValue> = {};
  for (const [file, limits] of Object.entries(INDEX_LIMITS))
    for (const { name, values } of limits)
      if (random.chance(0.75)) drawn[`${file}:${name}`] = random.pick(values);
  return drawn;
}

/** Returns true if these limits expire client sessions that are still in use. */
export function expiresLiveSessions(limits: DrawnLimits): boolean {
  return ['SESSION_IDLE_MS', 'MAX_SESSIONS'].some((name) => `${SESSION_LIMITS_FILE}:${name}` in limits);
}

/**
 * Samples the user-configurable limits. Half of the runs keep the defaults; in the rest each limit varies
 * independently.
 *
 * @param crowded if true, choose limits with which sync responses queue up in the lane and all have the
 * maximum size, so that any leak of queue capacity becomes visible.
 * @param isSurrounded if true, shorten the fetch timeout, so that a node catching up from lying peers gives
 * up before they stop lying.
 */
export function drawBounds(
  random: SimRandom,
  usual: Bounds,
  { crowded, isSurrounded }: { readonly crowded: boolean; readonly isSurrounded: boolean },
): Partial<Bounds> {
  const share = random.chance(0.5) ? random.pick([0.15, 0.5]) : 0;
  const some = <Options extends object>(
    values: {
      readonly [Name in keyof Options]?: readonly Options[Name][];
    },
  ): Partial<Options> =>
    Object.fromEntries(
      Object.entries(values as Record<string, readonly unknown[]>).flatMap(([name, list]) => {
        const value = random.pick(list);
        return random.chance(share) ? [[name, value]] : [];
      }),
    ) as Partial<Options>;
  const served = {
    batchBytes: [4 * KIB, 16 * KIB, 64 * KIB],
    requestsPerPeer: [1, 2, 16],
    busyBytesPerSecond: [0, 32 * KIB, 256 * KIB],
    fetchTimeoutMs: [300, 2_000],
    servedBytes: [64 * KIB, 256 * KIB],
  };
  const full = {
    ...(crowded ? { batchBytes: 64 * KIB, servedBytes: 64 * KIB } : {}),
    ...(isSurrounded ? { fetchTimeoutMs: 600 } : {}),
  };
  const queueBytes: Readonly<Record<Lane, number>> = {
    ...usual.queueBytes,
    ...some<Record<Lane, number>>({ control: [64 * KIB, 512 * KIB], bulk: [8 * KIB, 64 * KIB] }),
    ...(crowded ? { bulk: 4 * KIB } : {}),
  };
  return {
    queueBytes,
    ...some<Pick<Bounds, 'segmentBytes'>>({ segmentBytes: [8 * KIB, 16 * KIB, 256 * KIB] }),
    group: {
      ...usual.group,
      ...some<Bounds['group']>({
        maxPendingBytes: [4 * KIB, 64 * KIB],
        maxPending: [8, 64],
        maxHandleBytes: [2 * KIB, 32 * KIB],
        maxHandlePending: [4, 32],
        maxInflightBytes: [1 * KIB, 8 * KIB],
        maxUncommitted: [4, 50],
        maxUncommittedBytes: [2 * KIB, 16 * KIB],
      }),
    },
    // Use short grace periods so that garbage collection runs: nothing is collected during the grace period
    // after a start.
    chunks: {
      graceMs: random.pick([0, 500, 3_000, 60_000]),
      ...some<Bounds['chunks']>({
        batchBytes: [4 * KIB, 64 * KIB],
        collectAfterMs: [0, 50, 1_000],
        collectBytesPerSecond: [64 * KIB, 1024 * KIB],
      }),
    },
    snapshots: {
      ...some<Bounds['snapshots']>({
        ...served,
        servedBytesPerSecond: [64 * KIB, 1024 * KIB],
        leaseMs: [1_000, 4_000],
        maxLeaseMs: [2_000, 8_000],
        leasedBytes: [0, 16 * KIB],
      }),
      ...full,
    },
    entries: { ...some<Bounds['entries']>({ ...served, batchEntries: [20, 200] }), ...full },
  };
}
