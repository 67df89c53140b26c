import type { Logger } from '@smalti/core';
import type { ScriptEngine } from '@smalti/keyspace/internal';
import type { NodeTls } from '../network/node-tls.ts';
import type { KvService, NodeService, ServerCounts } from '../service/node-service.ts';
import type { AllSettings } from '../settings/settings.ts';
import type { Access } from './access.ts';

/** The settings that protocol servers read: addresses, credentials and limits. */
export type ServedSettings = Pick<
  AllSettings,
  | 'origin'
  | 'resp'
  | 'http'
  | 'adminToken'
  | 'passwords'
  | 'passwordFile'
  | 'protectedMode'
  | 'allowAnonymous'
  | 'allowedHosts'
  | 'allowedOrigins'
  | 'ticketKey'
  | 'ticketKeyFile'
  | 'ticketAudience'
  | 'plugins'
  | 'tls'
  | 'limits'
  | 'servers'
>;

/** A server for one client protocol. The node opens, drains and closes it. */
export interface ProtocolServer {
  readonly counts: ServerCounts;
  readonly boundTo: string;
  /** @param setting names the flag or option in errors. */
  listen(address: string, setting: string): Promise<number>;
  drain(timeoutMs: number): Promise<void>;
  close(): Promise<void>;
}

/** The node passes these dependencies to each protocol server. */
export interface ProtocolDeps {
  readonly service: NodeService;
  readonly settings: ServedSettings;
  readonly logger: Logger;
  readonly access: Access;
  readonly tls: NodeTls | null;
}

/** Creates a server for each client protocol. `@smalti/server` exports the implementation as `protocols`. */
export interface Protocols {
  resp(deps: ProtocolDeps & { readonly service: KvService }): Promise<ProtocolServer>;
  http(deps: ProtocolDeps): Promise<ProtocolServer>;
  /**
   * Loads the interpreter of Lua scripts. A leader needs the interpreter even without client ports, because
   * the leader runs the scripts of all members.
   */
  scripts?(logger: Logger): Promise<ScriptEngine>;
}

/**
 * Loads the protocol servers. The node calls it only when it opens a client port, or when it receives a
 * script as leader.
 */
export type LoadProtocols = () => Promise<Protocols>;

/** @throws Error if the program has supplied no interpreter. */
export async function loadScriptEngine(
  load: LoadProtocols | undefined,
  logger: Logger,
): Promise<ScriptEngine> {
  const protocols = await load?.();
  if (protocols?.scripts === undefined)
    throw new Error('start this node with smalti or @smalti/server, or pass loadProtocols');
  return protocols.scripts(logger);
}
