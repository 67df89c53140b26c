import type { Socket } from 'node:net';
import type { KvGroup, KvHandle, KvService } from '@smalti/node/internal';
import type { Context } from 'hono';
import { notReady } from './http-error.ts';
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

/** Waits for the log to be open. @throws HttpError `NOT_READY` if that takes too long. */
export async function awaitGroup(service: KvService): Promise<KvGroup> {
  if (service.group === null) await service.opened();
  const { group } = service;
  if (group === null) throw notReady('not-applied');
  return group;
}

/** Throws unless this node may serve weak reads. The caller then reads the local state. */
export async function checkWeakRead(context: Context<HttpEnv>, service: KvService): Promise<void> {
  await handleOf(context, await awaitGroup(service)).query({ op: 'dbsize' }, 'weak');
}
