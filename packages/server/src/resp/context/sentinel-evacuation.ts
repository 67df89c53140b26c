import type { Clock, Timer } from '@smalti/core';
import { type KvService, whyNotServing } from '@smalti/node/internal';
import type { TopologySource } from './sentinel-topology.ts';

const CHECK_INTERVAL_MS = 1_000;
/**
 * This many checks in a row must find a better node. An election passes sooner, and so does a peer's outdated
 * report.
 */
const CHECKS_TO_EVACUATE = 3;
/** A transaction that is still unfinished after this many checks was abandoned, probably after a timeout. */
const CHECKS_TO_CLOSE = 33;

export interface EvacuationDeps {
  readonly service: KvService;
  readonly source: TopologySource;
  readonly clock: Pick<Clock, 'setTimer'>;
  /** Returns true if any Sentinel has named this node as the master. */
  readonly wasNamed: () => boolean;
  /** Closes the connections that need a node that can serve, each after its transaction, and returns them. */
  readonly evacuate: (why: string) => readonly { close(): void }[];
}

/**
 * Makes Sentinel clients leave a node that cannot serve. Most of them ask for the master again only when
 * their connection closes. That connection looks like any other, so all are closed, but only once in each
 * outage: a client that returns has no other node.
 */
export class Evacuation {
  readonly #deps: EvacuationDeps;
  #timer: Timer | null = null;
  #consecutiveChecks = 0;
  #evacuatedConnections: ReturnType<EvacuationDeps['evacuate']> = [];

  constructor(deps: EvacuationDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#timer ??= this.#deps.clock.setTimer(CHECK_INTERVAL_MS, () => {
      this.#timer = null;
      this.start();
      this.#check();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #check(): void {
    const { service, source, wasNamed, evacuate } = this.#deps;
    if (service.group === null || !wasNamed()) return;
    const status = service.group.status();
    const why = whyNotServing(service.online, status.stall);
    if (why === null) {
      this.#consecutiveChecks = 0;
      this.#evacuatedConnections = [];
      return;
    }
    this.#consecutiveChecks =
      this.#consecutiveChecks >= CHECKS_TO_EVACUATE || source.hasAlternative(status)
        ? this.#consecutiveChecks + 1
        : 0;
    if (this.#consecutiveChecks === CHECKS_TO_EVACUATE) this.#evacuatedConnections = evacuate(why);
    if (this.#consecutiveChecks === CHECKS_TO_CLOSE)
      for (const connection of this.#evacuatedConnections) connection.close();
    // The next check uses these reports. The request fails only if the node is stopping.
    if (this.#consecutiveChecks < CHECKS_TO_EVACUATE) source.refresh().catch(() => {});
  }
}
