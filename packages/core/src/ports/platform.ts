import type { Clock, Scheduler } from './clock.ts';
import type { Compressor } from './compressor.ts';
import type { Disk } from './disk.ts';
import type { Hasher } from './hasher.ts';
import type { Logger, Meter } from './logger.ts';
import type { Random } from './random.ts';

/**
 * The ports that a node needs from its host. `nodePlatform` of `@smalti/platform-node` implements all of them
 * for Node.js, also the optional ones.
 */
export interface Platform {
  /** Provides timers, the monotonic time for timeouts, and the wall clock for group time. */
  readonly clock: Clock;
  /** Defers work to the end of this event loop turn, or to the next turn. */
  readonly scheduler: Scheduler;
  /** Provides the randomness for ids, nonces and election timeouts. */
  readonly random: Random;
  /** Computes the hashes for ids, chunk names and handshakes. */
  readonly hasher: Hasher;
  /** Receives the node's log messages. */
  readonly logger: Logger;
  /** Receives the node's metrics. */
  readonly meter: Meter;
  /** The name of the host, which an archive shows as the writer of a history. Default: the node's id. */
  readonly host?: string | undefined;
  /** Without a compressor, the node neither sends nor receives compressed data. */
  readonly compressor?: Compressor;
  /**
   * Runs `work`. If `work` takes longer than `ms`, the watchdog terminates it and returns false. Without a
   * watchdog, a service's handler that exceeds its time limit is stopped only when it next reads the state.
   * With `onPromise`, the watchdog also reports each promise that `work` creates, and makes `process.exit`
   * throw during `work`.
   */
  readonly watchdog?:
    | ((ms: number, work: () => void, onPromise?: (promise: Promise<unknown>) => void) => boolean)
    | undefined;
  /**
   * The used bytes and the limit of the heap, both without the young generation. If they are given, a paged
   * node stops its state machine before the changes of one command exhaust the heap.
   */
  readonly heap?:
    | {
        /** The bytes in use, without the young generation. */
        readonly lasting: number;
        /** The size to which `lasting` can grow, in bytes. */
        readonly limit: number;
      }
    | undefined;
  /**
   * Opens a directory as a disk, and creates it if needed. `composeNode` refuses a platform without this port
   * with `BAD_OPTION`.
   */
  readonly openDisk?: ((directory: string) => Promise<Disk>) | undefined;
}
