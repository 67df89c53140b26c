import type { Socket } from 'node:net';
import type { Logger } from '@smalti/core';

/** Descriptors that are kept from clients, at most, and as a share of all there are. */
const MOST = 128;
const SHARE = 1 / 4;
/** How often it is said that clients are refused, in milliseconds. */
const SAY_EVERY_MS = 60_000;

/**
 * For whom descriptors are kept: clients of the Redis protocol, who keep their connections, leave all of the reserve alone.
 * Those that are refused may have a quarter of it, for the moment in which they are told why. The next quarter is for HTTP,
 * by which an operator looks what is wrong, one more to refuse that in words, and the last for no client at all.
 */
export type ClientKind = 'redis' | 'refused redis' | 'http' | 'nobody';
const KEPT_FROM: Readonly<Record<ClientKind, number>> = {
  redis: 1,
  'refused redis': 3 / 4,
  http: 1 / 2,
  nobody: 1 / 4,
};

/**
 * What a node keeps of the descriptors of its process for itself: for its log, its checkpoints and the other members. Whoever
 * has none left cannot write.
 */
export class DescriptorReserve {
  readonly #logger: Logger;
  readonly #limit: number;
  readonly #now: () => number;
  #saidAt = Number.NEGATIVE_INFINITY;

  /** @param limit how many descriptors this process may have. */
  constructor(logger: Logger, limit: number = descriptorLimit(), now = () => performance.now()) {
    this.#logger = logger;
    this.#limit = limit;
    this.#now = now;
  }

  /** True if a connection has a descriptor that is kept from such clients. */
  isTouchedBy(socket: Socket, kind: ClientKind): boolean {
    const kept = Math.min(MOST, this.#limit * SHARE) * KEPT_FROM[kind];
    if (descriptorOf(socket) < this.#limit - kept) return false;
    this.#say();
    return true;
  }

  #say(): void {
    if (this.#now() - this.#saidAt < SAY_EVERY_MS) return;
    this.#saidAt = this.#now();
    this.#logger.warn(
      'clients are refused: this process may have no more files and connections; raise its limit (ulimit -n), or ' +
        'have fewer clients',
      { limit: this.#limit },
    );
  }
}

/** The system gives the lowest that is free: all below it are in use. -1 where there is none, as on Windows. */
function descriptorOf(socket: Socket): number {
  return (socket as { readonly _handle?: { readonly fd?: number } | null })._handle?.fd ?? -1;
}

let limit: number | null = null;

function descriptorLimit(): number {
  limit ??= readLimit(process.report);
  return limit;
}

function readLimit(report: NodeJS.ProcessReport & { excludeNetwork?: boolean }): number {
  const { excludeNetwork = false } = report;
  // Names of hosts would be looked up meanwhile.
  report.excludeNetwork = true;
  const { userLimits } = report.getReport() as { userLimits?: { open_files?: { soft?: unknown } } };
  report.excludeNetwork = excludeNetwork;
  const soft = userLimits?.open_files?.soft;
  return typeof soft === 'number' ? soft : Number.POSITIVE_INFINITY;
}
