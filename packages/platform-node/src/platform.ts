import { hostname } from 'node:os';
import { type Meter, type Platform, silentMeter } from '@smalti/core';
import { nodeClock } from './clock.ts';
import { nodeCompressor } from './compressor.ts';
import { openDisk } from './disk/node-disk.ts';
import { nodeHasher } from './hasher.ts';
import { processHeap } from './heap.ts';
import { type LoggerLike, toLogger } from './logger.ts';
import { nodeRandom } from './random.ts';
import { NodeScheduler } from './scheduler.ts';
import { vmWatchdog } from './watchdog/watchdog.ts';

/** The options of {@link nodePlatform}. */
export interface NodePlatformOptions {
  /** Receives the log: `console`, pino, winston or a `Logger`. Default: warnings and errors go to stderr. */
  readonly logger?: LoggerLike;
  /** Receives metrics. By default they are discarded. */
  readonly meter?: Meter;
  /**
   * The share of the event loop that background work (taking checkpoints and serving lagging peers) gets
   * while the process is busy. This work also uses any idle time. The share must be above 0 and at most 1.
   * Default 0.25.
   */
  readonly backgroundShare?: number;
}

/**
 * Creates the platform ports (clock, scheduler and so on) for Node.js. Call it once per process, so that all
 * components share one scheduler and therefore the same event loop turns.
 */
export function nodePlatform(options: NodePlatformOptions = {}): Platform {
  const { meter = silentMeter, backgroundShare } = options;
  const scheduler = new NodeScheduler();
  if (backgroundShare !== undefined) scheduler.pacer.setMinShare(backgroundShare);
  return {
    clock: nodeClock,
    scheduler,
    random: nodeRandom,
    hasher: nodeHasher,
    logger: toLogger(options.logger),
    meter: meter === silentMeter ? meter : safeMeter(meter),
    host: hostname(),
    compressor: nodeCompressor,
    watchdog: vmWatchdog,
    heap: processHeap,
    openDisk,
  };
}

/** The methods of a meter. `joined` belongs to the `GroupMeter` of `@smalti/raft`. */
const METER_METHODS = ['count', 'gauge', 'observe', 'observeMany', 'joined'];

/** Returns a meter that never throws, because measurements are taken in the middle of a node's work. */
function safeMeter(meter: Meter): Meter {
  const safe = { ...silentMeter };
  for (const name of METER_METHODS) {
    if (typeof Reflect.get(Object(meter), name) !== 'function') continue;
    Reflect.set(safe, name, (...args: unknown[]): void => {
      try {
        const result: unknown = Reflect.apply(Reflect.get(meter, name), meter, args);
        if (result instanceof Promise) result.catch(() => {});
      } catch {
        // The measurement is lost.
      }
    });
  }
  return safe;
}
