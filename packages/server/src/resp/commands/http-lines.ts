import { failure } from '../protocol/reply.ts';
import type { Call } from '../state/command.ts';

/**
 * An HTTP request, including its body, would be parsed as inline commands, so a web page could send commands to any node that the
 * browser can reach. Every request that a page can make starts with `POST` or has a `Host:` header before any line that the page
 * controls.
 */
const HTTP: ReadonlySet<string> = new Set(['post', 'host:']);

/** Closes the connection if the request is a line of HTTP, as Redis does. Returns the error reply, or null for other requests. */
export function refuseHttp(call: Call, name: string): string | null {
  if (!HTTP.has(name)) return null;
  const { server, client, service } = call.connection;
  server.httpWarning.report(client);
  call.hangUp();
  // Keep this wording: the CLI of every release extracts the HTTP address from this message.
  return failure(
    `ERR this port speaks the Redis protocol, and no HTTP: that is spoken at ${service.node.http}`,
  );
}
