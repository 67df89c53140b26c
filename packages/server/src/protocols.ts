import { type ServedSettings, usesKeyspace } from '@smalti/node/internal';
import type { Protocols } from '@smalti/node/internal/types';
import type { HttpLimits } from './http/http-server.ts';
import { DEFAULT_RESP_LIMITS, type RespLimits } from './resp/protocol/limits.ts';

const DEFAULT_COMMAND_BYTES = 4 * 1024 * 1024;
const DEFAULT_HANDLE_PENDING = 1_024;
const DEFAULT_HANDLE_BYTES = 16 * 1024 * 1024;

/** Creates the Redis and HTTP servers of a node. Each protocol's code is loaded when its port is opened. */
export const protocols: Protocols = {
  async resp({ service, settings, logger, access, tls }) {
    const { RespServer } = await import('./resp/resp-server.ts');
    return new RespServer(service, logger, respLimits(settings), access, tls);
  },
  async http({ service, settings, logger, access, tls }) {
    // Keep recent changes, because a client that fails over to this node resumes its watches from a point
    // before it connected to this node.
    if (usesKeyspace(service)) service.machine.keepRecentChanges();
    const { HttpServer } = await import('./http/http-server.ts');
    return new HttpServer(service, logger, httpLimits(settings), access, tls);
  },
  async scripts(logger) {
    const { LuaEngine } = await import('./scripts/lua-engine.ts');
    return new LuaEngine(logger);
  },
};

function respLimits({ limits, servers }: ServedSettings): Partial<RespLimits> {
  const { maxCommandBytes = DEFAULT_COMMAND_BYTES } = limits;
  const { maxHandlePending = DEFAULT_HANDLE_PENDING, maxHandleBytes = DEFAULT_HANDLE_BYTES } = limits;
  const { maxRespConnections, maxClientBytes } = servers;
  const { maxOutstanding, maxOutstandingBytes } = { ...DEFAULT_RESP_LIMITS, ...servers };
  return {
    // When a connection has used up the flow-control credit of its group handle, the server pauses reading
    // instead of refusing commands.
    maxOutstanding: Math.min(maxOutstanding, maxHandlePending),
    maxOutstandingBytes: Math.min(maxOutstandingBytes, Math.ceil(maxHandleBytes / 2)),
    maxBulkBytes: maxCommandBytes,
    maxClientBytes,
    ...(maxRespConnections === undefined ? {} : { maxConnections: maxRespConnections }),
  };
}

function httpLimits({
  limits,
  servers,
  adminToken,
  allowedOrigins = [],
}: ServedSettings): Partial<HttpLimits> {
  const { maxCommandBytes = DEFAULT_COMMAND_BYTES } = limits;
  const { maxHttpConnections, maxClientBytes, ticketSharePercent } = servers;
  return {
    maxValueBytes: maxCommandBytes,
    maxClientBytes,
    adminToken,
    allowedOrigins,
    ticketSharePercent,
    ...(maxHttpConnections === undefined ? {} : { maxConnections: maxHttpConnections }),
  };
}
