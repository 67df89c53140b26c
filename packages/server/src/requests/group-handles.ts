import type { Socket } from 'node:net';
import type { KvGroup, KvHandle } from '@smalti/node/internal';
import type { Context } from 'hono';
import type { HttpEnv } from './raw-path.ts';

const handles = new WeakMap<Socket, { readonly group: KvGroup; readonly handle: KvHandle }>();

/**
 * Returns the group handle of the request's connection. Each connection has its own flow-control credit and its own client session. All
 * requests on the connection share them.
 */
export function handleOf(context: Context<HttpEnv>, group: KvGroup): KvHandle {
  const { socket } = context.env.incoming;
  const known = handles.get(socket);
  if (known?.group === group) return known.handle;
  const handle = group.handle();
  handles.set(socket, { group, handle });
  const close = (): void => void handle.close().catch(() => {});
  if (socket.destroyed) close();
  else socket.once('close', close);
  return handle;
}
