import type { Connect, Link, LinkEvents } from '../../../contracts/transport/link.ts';
import type {
  BondCredentials,
  BondEvents,
  Refusal,
  TransportGroup,
} from '../../../contracts/transport/transport.ts';
import type { Clock, Scheduler } from '../../../ports/clock.ts';
import type { Hasher } from '../../../ports/hasher.ts';
import type { Logger } from '../../../ports/logger.ts';
import type { Random } from '../../../ports/random.ts';
import { AttachedGroup } from './attached-group.ts';
import type { Dial } from './dial.ts';
import type { BondLimits } from './limits.ts';
import { LinkSession } from './link-session.ts';
import { RefusalReporter } from './refusal-reporter.ts';

/** The dependencies of a {@link Switchboard}. */
export interface SwitchboardDeps {
  /** Provides the time and the timers. */
  readonly clock: Clock;
  /** Defers work to the end of this event loop turn, or to the next turn. */
  readonly scheduler: Scheduler;
  /** Provides the randomness for nonces and retry delays. */
  readonly random: Random;
  /** Computes the proofs of handshakes. */
  readonly hasher: Hasher;
  /** Receives the transport's log messages. */
  readonly logger: Logger;
  /** The limits that apply to the bonds. */
  readonly limits: BondLimits;
  /** Opens a connection to an address. */
  readonly connect: Connect;
}

/**
 * Implements the parts of a transport that do not depend on how bytes travel: routing to groups, handshakes,
 * bonds, redialling, and resolving simultaneous dials. A transport only has to supply links.
 */
export class Switchboard {
  /** The dependencies that were passed to the constructor. */
  readonly parts: SwitchboardDeps;
  /** Reports the connections and bonds that were refused. */
  readonly refusals: RefusalReporter;
  readonly #groups = new Set<AttachedGroup>();
  readonly #sessions = new Set<LinkSession>();
  readonly #outgoingSessions = new Map<string, LinkSession>();

  constructor(deps: SwitchboardDeps) {
    this.parts = deps;
    this.refusals = new RefusalReporter(deps.clock, deps.logger, this.#groups);
  }

  /** The groups that are open, in the order in which they were opened. */
  get groups(): Iterable<AttachedGroup> {
    return this.#groups;
  }

  /** Attaches a group. This implements `Transport.attach`. */
  attach(credentials: BondCredentials, events: BondEvents): TransportGroup {
    const group = new AttachedGroup(this, credentials, events);
    this.#groups.add(group);
    return group;
  }

  /** Accepts an incoming link. The transport must report the link's events to the returned object. */
  accept(link: Link): LinkEvents {
    const session = new LinkSession(this, link.address, false);
    this.#sessions.add(session);
    session.begin(link);
    return session;
  }

  /** Reports an incoming connection that was refused before it became a link. */
  turnedAway(code: Refusal['code'], detail: string, address: string): void {
    this.refusals.came(null, { code, detail, address, claimed: null });
  }

  /** Starts a group's handshake with the node at an address. Called by the group's dials. */
  open(group: AttachedGroup, dial: Dial): void {
    let session = this.#outgoingSessions.get(dial.address);
    if (!session?.takesMore) {
      session = new LinkSession(this, dial.address, true);
      this.#sessions.add(session);
      this.#outgoingSessions.set(dial.address, session);
      session.begin(this.parts.connect(dial.address, session));
    }
    session.open(group, dial);
  }

  /** Removes a group that has closed. */
  left(group: AttachedGroup): void {
    this.#groups.delete(group);
  }

  /** Stops opening bonds on a link, and removes the link if it has ended. */
  forget(session: LinkSession, ended: boolean): void {
    if (this.#outgoingSessions.get(session.address) === session)
      this.#outgoingSessions.delete(session.address);
    if (ended) this.#sessions.delete(session);
  }

  /** Closes all groups and notifies all peers. Each link closes itself after sending that notice. */
  close(): void {
    for (const group of [...this.#groups]) group.close();
    for (const session of [...this.#sessions]) session.end('DEPARTED', 'the node is shutting down');
  }

  /** Simulates a killed process: stops all activity without notifying peers. */
  vanish(): void {
    for (const session of [...this.#sessions]) session.vanish();
    for (const group of [...this.#groups]) group.close();
  }
}
