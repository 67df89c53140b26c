import type { Socket } from 'node:net';
import type { Logger } from '@smalti/core';
import { performance, readSoftLimit } from '@smalti/platform-node/internal';

/**
 * The size of the reserve: at most `MAX_RESERVED_DESCRIPTORS` descriptors, and at most `RESERVED_SHARE` of
 * the process's limit.
 */
const MAX_RESERVED_DESCRIPTORS = 128;
const RESERVED_SHARE = 1 / 4;
/** The minimum interval between warnings about refused clients, in milliseconds. */
const WARNING_INTERVAL_MS = 60_000;

/**
 * Determines how much of the descriptor reserve a connection may use. Redis clients, whose connections are
 * long-lived, get none of it. The first quarter of the reserve is for sending refusals to Redis clients. The
 * second is for HTTP, so that an operator can still inspect the node. The third is for refusing HTTP clients
 * with an error. No client gets the last quarter.
 */
export type ClientKind = 'redis' | 'refused redis' | 'http' | 'refused http';
const OFF_LIMITS_SHARE: Readonly<Record<ClientKind, number>> = {
  redis: 1,
  'refused redis': 3 / 4,
  http: 1 / 2,
  'refused http': 1 / 4,
};

/**
 * Reserves file descriptors for the node's log, checkpoints and peers. A node without free descriptors cannot
 * write.
 */
export class DescriptorReserve {
  readonly #logger: Logger;
  readonly #limit: number;
  readonly #now: () => number;
  #warnedAt = Number.NEGATIVE_INFINITY;

  /** @param limit the process's limit on open descriptors. */
  constructor(logger: Logger, limit: number = descriptorLimit(), now = () => performance.now()) {
    this.#logger = logger;
    this.#limit = limit;
    this.#now = now;
  }

  /**
   * Returns true if the socket's descriptor is in the part of the reserve that this kind of client may not
   * use.
   */
  isTouchedBy(socket: Socket, kind: ClientKind): boolean {
    const kept = Math.min(MAX_RESERVED_DESCRIPTORS, this.#limit * RESERVED_SHARE) * OFF_LIMITS_SHARE[kind];
    if (descriptorOf(socket) < this.#limit - kept) return false;
    this.#warn();
    return true;
  }

  #warn(): void {
    if (this.#now() - this.#warnedAt < WARNING_INTERVAL_MS) return;
    this.#warnedAt = this.#now();
    this.#logger.warn(
      'refusing clients: this process is out of file descriptors; raise its limit (ulimit -n), or reduce the number of clients',
      { limit: this.#limit },
    );
  }
}

/**
 * Returns the socket's descriptor, or -1 if it has none, as on Windows. The OS assigns the lowest free
 * descriptor, so all lower ones are in use.
 */
function descriptorOf(socket: Socket): number {
  return (socket as { readonly _handle?: { readonly fd?: number } | null })._handle?.fd ?? -1;
}

let cachedLimit: number | null = null;

function descriptorLimit(): number {
  cachedLimit ??= readLimit();
  return cachedLimit;
}

function readLimit(): number {
  // A diagnostic report is the last resort, because it waits for every worker thread and walks its stack.
  const limit = readSoftLimit('open files');
  return Number.isFinite(limit) || process.platform === 'win32' ? limit : readReportedLimit(process.report);
}

function readReportedLimit(report: NodeJS.ProcessReport & { excludeNetwork?: boolean }): number {
  const { excludeNetwork = false } = report;
  // Node's diagnostic report would otherwise do DNS lookups.
  report.excludeNetwork = true;
  const { userLimits } = report.getReport() as { userLimits?: { open_files?: { soft?: unknown } } };
  report.excludeNetwork = excludeNetwork;
  const soft = userLimits?.open_files?.soft;
  return typeof soft === 'number' ? soft : Number.POSITIVE_INFINITY;
}
