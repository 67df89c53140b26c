import { runDetached } from '@smalti/core-internal';
import type { KvMachine } from '@smalti/keyspace';
import { type LoggerLike, toLogger } from '@smalti/platform-node';
import { NodeMetrics } from '../metrics/node-metrics.ts';
import { broadcastEvents } from '../runtime/broadcast-events.ts';
import type { NodeDeps } from '../runtime/node-deps.ts';
import { OnlineTracker } from '../runtime/online-tracker.ts';
import { NodeServers } from '../servers/node-servers.ts';
import type { KvGroup, KvService, KvTraffic } from '../service/node-service.ts';
import { VERSION } from '../service/version.ts';
import { SETTINGS } from '../settings/schema.ts';
import { SettingsSource } from '../settings/settings-source.ts';
import type { ServerOptions } from './generated/options.ts';
import { optionSettings } from './member-options.ts';

/** A group that a program has joined, and the machine that it joined with. */
export interface JoinedGroup {
  /** The group that `node.join` returned. */
  readonly group: KvGroup;
  /** The instance that was passed to `node.join`. */
  readonly machine: KvMachine;
}

/** The options of a program's servers, and their logger. */
export interface LoggedServers extends ServerOptions {
  /** Receives the log messages of the servers. By default, warnings and errors go to stderr. */
  readonly logger?: LoggerLike;
}

/** The servers that are running in a program's process. */
export interface OpenServers {
  /** The Redis address, with the actual port if port 0 was requested; null if Redis is not served. */
  readonly redis: string | null;
  /** The HTTP address, with the actual port; null if HTTP is not served. */
  readonly http: string | null;
  /** Answers the requests in flight, and closes all connections. Call it before closing the group. */
  close(): Promise<void>;
}

/**
 * Serves a group that the program has joined itself, with the same Redis and HTTP servers that a standalone
 * node has. Backup requests are refused, because they need the checkpoints of a standalone node.
 * @throws SmaltiError `ADDRESS_IN_USE`, `BAD_OPTION`. Nothing is left open after a failure.
 */
export async function openServers(
  held: JoinedGroup,
  given: LoggedServers,
  deps: NodeDeps,
): Promise<OpenServers> {
  const source = SettingsSource.fromOptions(
    given,
    (setting) => setting.server ?? setting === SETTINGS.logger,
  );
  const settings = optionSettings(source, given);
  const logger = toLogger(given.logger);
  const service = new ExternalGroupService(held);
  try {
    const servers = await runDetached(() => NodeServers.open(service, settings, logger, deps.loadProtocols));
    const { resp: redis, http } = servers;
    service.servers = servers;
    service.addresses = { resp: redis ?? '', http: http ?? '' };
    const close = (): Promise<void> => {
      service.forget();
      return servers.close();
    };
    return { redis, http, close };
  } catch (error) {
    service.forget();
    throw error;
  }
}

/** Implements `KvService` for a group that the program opened itself. */
class ExternalGroupService implements KvService {
  readonly group: KvGroup;
  readonly machine: KvMachine;
  readonly checkpoints = null;
  readonly awaitedPeers = null;
  readonly metrics = new NodeMetrics(this);
  addresses = { resp: '', http: '' };
  servers: NodeServers | null = null;
  readonly #onlineTracker: OnlineTracker;
  readonly #closeController = new AbortController();

  constructor({ group, machine }: JoinedGroup) {
    this.group = group;
    this.machine = machine;
    this.#onlineTracker = new OnlineTracker(group, () => {});
    void broadcastEvents(group.events({ signal: this.#closeController.signal }), [this.metrics]);
  }

  /** Stops following the group's events after the servers have closed. The group may keep running. */
  forget(): void {
    this.#closeController.abort();
  }

  get node(): KvService['node'] {
    const { id, members } = this.group.status();
    const listen = members.find((member) => member.id === id)?.address ?? '';
    return { id, version: VERSION, listen, ...this.addresses };
  }

  get online(): boolean {
    return this.#onlineTracker.online;
  }

  get onlineMs(): number {
    return this.#onlineTracker.onlineMs;
  }

  get traffic(): KvTraffic | null {
    return this.servers?.traffic ?? null;
  }

  opened(): Promise<void> {
    return Promise.resolve();
  }
}
