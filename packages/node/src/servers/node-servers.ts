import { type Logger, SmaltiError, type TicketValidator } from '@smalti/core';
import { isLoopback } from '../network/address.ts';
import { NodeTls } from '../network/node-tls.ts';
import type { KvTraffic } from '../service/node-service.ts';
import { type NodeService, usesKeyspace } from '../service/node-service.ts';
import { parseCertificate } from '../settings/certificates.ts';
import { checked } from '../settings/flag-values.ts';
import { decodePasswords } from '../settings/passwords.ts';
import { type SettingKey, type SettingsOrigin, settingName } from '../settings/schema.ts';
import { secretWarnings } from '../settings/secret-lines.ts';
import type { AllSettings } from '../settings/settings.ts';
import { decodeText } from '../settings/text-encoding.ts';
import { UsageError } from '../settings/usage-error.ts';
import { JwtValidator } from '../tickets/jwt-validator.ts';
import { RemoteKeySet } from '../tickets/remote-key-set.ts';
import { Access } from './access.ts';
import type { LoadProtocols, ProtocolDeps, ProtocolServer, ServedSettings } from './protocols.ts';
import { ReloadedFiles } from './reloaded-files.ts';

const EMPTY_BYTES = Buffer.alloc(0);

/**
 * The settings of the protocol servers, and those of an identity provider, which no protocol server reads.
 */
type ServerSettings = ServedSettings &
  Pick<AllSettings, 'ticketJwksUrl' | 'ticketIssuer' | 'ticketClientId'> & {
    /** The parser's warnings. They are logged here, because every entry point opens the servers. */
    readonly warnings?: readonly string[] | undefined;
  };

/**
 * The servers of a node, and their access control. A protocol's code is loaded only if that protocol is
 * served.
 */
export class NodeServers {
  /** The listening addresses, with their actual ports; null for a protocol that is not served. */
  resp: string | null = null;
  http: string | null = null;
  /** The TLS configuration, which the peer port uses too. */
  tls: NodeTls | null = null;
  /** Verifies the tickets of clients and of joining processes; null if the node accepts none. */
  tickets: TicketValidator | null = null;
  readonly #fileReloader: ReloadedFiles;
  #keySet: RemoteKeySet | undefined;
  readonly #servers: ProtocolServer[] = [];
  readonly #serverByProtocol: { redis: ProtocolServer | null; http: ProtocolServer | null } = {
    redis: null,
    http: null,
  };
  /** The settings, with their values, of the ports that serve other machines without a password. */
  readonly #anonymousPorts: string[] = [];

  private constructor(logger: Logger) {
    this.#fileReloader = new ReloadedFiles(logger);
  }

  /** @throws SmaltiError `ADDRESS_IN_USE`, `BAD_OPTION`. Nothing is left open after a failure. */
  static async open(
    service: NodeService,
    settings: ServerSettings,
    logger: Logger,
    load?: LoadProtocols,
  ): Promise<NodeServers> {
    const servers = new NodeServers(logger);
    try {
      await servers.#open(service, settings, logger, load ?? throwMissingProtocols);
      return servers;
    } catch (error) {
      await servers.close();
      throw error;
    }
  }

  /** The connection and request counts of the servers. */
  get traffic(): KvTraffic {
    const { redis, http } = this.#serverByProtocol;
    return { redis: redis?.counts ?? null, http: http?.counts ?? null };
  }

  /** Names the ports that serve other machines without a password; null if there are none. */
  get exposed(): string | null {
    if (this.#anonymousPorts.length === 0) return null;
    return `anyone who can reach ${this.#anonymousPorts.join(' or ')} can read and change all data`;
  }

  /** True if any files are reloaded while the servers run. */
  get hasLiveFiles(): boolean {
    return !this.#fileReloader.isEmpty;
  }

  /**
   * Reloads the servers' reloadable files now. This also happens automatically, a few seconds after they
   * change. Never rejects.
   */
  async readFilesAgain(): Promise<void> {
    await this.#fileReloader.poll(true);
  }

  /**
   * Stops accepting clients, and serves the connected ones until they are disconnected, for at most `maxMs`.
   */
  async drain(maxMs: number): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.drain(maxMs)));
  }

  async close(): Promise<void> {
    this.#fileReloader.close();
    this.#keySet?.close();
    await Promise.all(this.#servers.map((server) => server.close()));
  }

  async #open(
    service: NodeService,
    settings: ServerSettings,
    logger: Logger,
    load: LoadProtocols,
  ): Promise<void> {
    for (const warning of settings.warnings ?? []) logger.warn(warning);
    const access = await createAccess(settings, this.#fileReloader, logger);
    if (settings.ticketJwksUrl !== undefined) {
      const { clock } = service.ports;
      this.#keySet = new RemoteKeySet(settings.ticketJwksUrl, { clock, fetch, logger });
    }
    this.tickets = await createTicketValidator(settings, this.#fileReloader, this.#keySet, logger);
    access.tickets = this.tickets;
    if (this.tickets !== null && !access.needsPassword && (settings.resp ?? settings.http) !== null) {
      const rule =
        'is missing: a node that accepts tickets needs a password; otherwise clients without a ticket would have full access';
      throw new UsageError(settingName(settings, 'passwordFile'), undefined, rule);
    }
    this.tls = await loadTls(settings, this.#fileReloader, logger);
    const deps = { service, settings, logger, access, tls: this.tls };
    if (settings.resp !== null) {
      if (!usesKeyspace(service)) {
        const rule = `needs the built-in keyspace, but this node runs the state machine ${service.machine.descriptor.name}: remove this setting`;
        throw new UsageError(settingName(settings, 'resp'), settings.resp, rule);
      }
      const resp = await (await load()).resp({ ...deps, service });
      this.resp = await this.#listen(resp, settingName(settings, 'resp'), settings.resp, deps);
      this.#serverByProtocol.redis = resp;
    }
    if (settings.http !== null) {
      const http = await (await load()).http(deps);
      this.http = await this.#listen(http, settingName(settings, 'http'), settings.http, deps);
      this.#serverByProtocol.http = http;
    }
  }

  /**
   * Only the bound address shows where a host name leads. A refused port closes before the event loop can
   * accept a connection on it.
   */
  async #listen(
    server: ProtocolServer,
    flag: string,
    given: string,
    { access, settings }: ProtocolDeps,
  ): Promise<string> {
    const port = await server.listen(given, flag);
    this.#servers.push(server);
    if (!access.needsPassword && !access.protectedMode && !isLoopback(server.boundTo)) {
      if (!settings.allowAnonymous) throw new UsageError(flag, given, missingPasswordRule(settings));
      this.#anonymousPorts.push(`${flag} ${given}`);
    }
    return `${given.slice(0, given.lastIndexOf(':'))}:${port}`;
  }
}

function missingPasswordRule(origin: SettingsOrigin): string {
  const name = (key: SettingKey): string => settingName(origin, key);
  return (
    `needs a password, because it is not a loopback address: set ${name('passwordFile')} or ${name('password')}. ` +
    `Otherwise set ${name('protectedMode')} to serve only local clients, or ${name('allowAnonymous')} to let ` +
    'anyone who can reach the port read and change all data'
  );
}

function throwMissingProtocols(): never {
  throw new SmaltiError(
    'BAD_OPTION',
    'cannot open a Redis or HTTP port without protocol servers: pass loadProtocols, or use @smalti/server',
  );
}

async function createAccess(settings: ServedSettings, files: ReloadedFiles, logger: Logger): Promise<Access> {
  const {
    passwords = [],
    passwordFile: file = null,
    protectedMode = false,
    allowedHosts = [],
    http,
  } = settings;
  // The operator has also named the host of the HTTP port itself.
  const hosts = [...allowedHosts, ...(http === null ? [] : [http])];
  const access = new Access(passwords, protectedMode, hosts, settings.allowAnonymous);
  if (file !== null) {
    const flag = settingName(settings, 'passwordFile');
    await files.add([{ flag, file }], ([bytes = EMPTY_BYTES]) => {
      access.accept(decodePasswords(file, bytes, flag));
      for (const warning of secretWarnings(decodeText(bytes), 'password'))
        logger.warn(`${flag}: ${warning}`, { file });
    });
  }
  return access;
}

async function createTicketValidator(
  settings: ServerSettings,
  files: ReloadedFiles,
  keySet: RemoteKeySet | undefined,
  logger: Logger,
): Promise<TicketValidator | null> {
  const {
    ticketKey,
    ticketKeyFile: file,
    ticketAudience: audience,
    ticketClientId: clientId,
    ticketIssuer: issuer,
    plugins,
  } = settings;
  if (plugins?.ticketValidator !== undefined) return withFailureLog(plugins.ticketValidator, logger);
  const validator = new JwtValidator({ audience, clientId, issuer, keySet });
  if (file !== undefined) {
    const flag = settingName(settings, 'ticketKeyFile');
    await files.add([{ flag, file }], ([bytes = EMPTY_BYTES]) => {
      checked(flag, file, () =>
        validator.accept(decodeText(bytes), (warning) => logger.warn(`${flag}: ${warning}`, { file })),
      );
    });
    return validator;
  }
  if (ticketKey === undefined) return keySet === undefined ? null : validator;
  const where = settingName(settings, 'ticketKey');
  return checked(where, undefined, () =>
    validator.accept(ticketKey, (warning) => logger.warn(`${where}: ${warning}`)),
  );
}

/**
 * Wraps a ticket validator to log its failures, not counting denied tickets. Only the first failure of a
 * series is logged. Clients retry, so logging each one would flood the log.
 */
function withFailureLog(validator: TicketValidator, logger: Logger): TicketValidator {
  let isFailing = false;
  return {
    descriptor: validator.descriptor,
    async validate(ticket, now) {
      try {
        const claims = await validator.validate(ticket, now);
        isFailing = false;
        return claims;
      } catch (error) {
        if (error instanceof SmaltiError && error.code === 'DENIED') throw error;
        if (!isFailing) logger.warn('the ticket validator failed', { error });
        isFailing = true;
        throw error;
      }
    },
  };
}

async function loadTls(
  settings: ServedSettings,
  files: ReloadedFiles,
  logger: Logger,
): Promise<NodeTls | null> {
  const { tls: named = null } = settings;
  if (named === null) return null;
  const { certFile, keyFile, optional } = named;
  const made: NodeTls[] = [];
  const both = [
    { flag: settingName(settings, 'tlsCertFile'), file: certFile },
    { flag: settingName(settings, 'tlsKeyFile'), file: keyFile },
  ];
  await files.add(both, ([cert = EMPTY_BYTES, key = EMPTY_BYTES]) => {
    const certificate = parseCertificate(named, cert, key, settings);
    const until = certificate.until.toISOString();
    if (certificate.until.getTime() < Date.now())
      logger.warn('the certificate has expired: clients will reject it', { certFile, until });
    const [tls] = made;
    if (tls === undefined) made.push(new NodeTls(certificate, optional));
    else tls.renew(certificate);
  });
  return made[0] ?? null;
}
