import type { KvMachine } from '@smalti/keyspace';
import { type LoggerLike, toLogger } from '@smalti/platform-node';
import { NodeMetrics } from '../metrics/index.ts';
import { type NodeParts, NodeServers, OnlineTracker, tellAll } from '../node/index.ts';
import type { KvGroup, KvService, KvTraffic } from '../service/index.ts';
import { SETTINGS } from '../settings/schema.ts';
import { SettingsSource } from '../settings/settings-source.ts';
import { VERSION } from '../version.ts';
import type { ServerOptions } from './generated/options.ts';
import { optionSettings } from './member-options.ts';

/** A group that a program holds, and the machine that it has joined it with. */
export interface HeldGroup {
  readonly group: KvGroup;
  readonly machine: KvMachine;
}

/** The servers of a program, and who is told what they do. */
export interface LoggedServers extends ServerOptions {
  readonly logger?: LoggerLike;
}

/** Servers on the process of a program. */
export interface OpenServers {
  /** Where Redis clients are served, with the port that was free if any was asked for; null for nowhere. */
  readonly redis: string | null;
  /** The same of HTTP. */
  readonly http: string | null;
  /** Answers what is under way, and ends all connections. To be called before the group is closed. */
  close(): Promise<void>;
}

/**
 * Opens servers on this process, for clients of a group that it holds: the Redis protocol and HTTP, as nodes of the reference
 * cluster have them. Backups need the checkpoints of such a node, and are refused.
 *
 * @throws SmaltiError `ADDRESS_IN_USE`, `BAD_OPTION`. Nothing is left open then.
 */
export async function openServers(
  held: HeldGroup,
  given: LoggedServers,
  parts: NodeParts,
): Promise<OpenServers> {
  const source = SettingsSource.ofOptions(given, (setting) => setting.server ?? setting === SETTINGS.logger);
  const settings = optionSettings(source, given);
  const logger = toLogger(given.logger);
  const service = new HeldService(held);
  try {
    const servers = await NodeServers.open(service, settings, logger, parts.loadProtocols);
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

/** What the servers of a node stand on, of a group that was opened by somebody else. */
class HeldService implements KvService {
  readonly group: KvGroup;
  readonly machine: KvMachine;
  readonly checkpoints = null;
  readonly awaitedPeers = null;
  readonly metrics = new NodeMetrics(this);
  addresses = { resp: '', http: '' };
  servers: NodeServers | null = null;
  readonly #online: OnlineTracker;
  readonly #over = new AbortController();

  constructor({ group, machine }: HeldGroup) {
    this.group = group;
    this.machine = machine;
    this.#online = new OnlineTracker(group, () => {});
    void tellAll(group.events({ signal: this.#over.signal }), [this.metrics]);
  }

  /** The servers have ended, and the group may go on. */
  forget(): void {
    this.#over.abort();
  }

  get node(): KvService['node'] {
    const { id, members } = this.group.status();
    const listen = members.find((member) => member.id === id)?.address ?? '';
    return { id, version: VERSION, listen, ...this.addresses };
  }

  get online(): boolean {
    return this.#online.online;
  }

  get traffic(): KvTraffic | null {
    return this.servers?.traffic ?? null;
  }

  opened(): Promise<void> {
    return Promise.resolve();
  }
}
