import type { Socket } from 'node:net';
import type { Cursor } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import { READ_BARRIER } from '@smalti/keyspace/internal';
import {
  type Gateway,
  guardedHandle,
  type KvHandle,
  type KvService,
  type NodeService,
} from '@smalti/node/internal';
import { type CallOptions, type Group, GroupError, type GroupHandle } from '@smalti/raft';
import type { Context } from 'hono';
import { notReady } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';
import { setHeader } from './responses.ts';

const handles = new WeakMap<Socket, { readonly group: object; readonly handle: object }>();

/**
 * Returns the group handle of the request's connection. Each connection has its own flow-control credit and
 * its own client session. All requests on the connection share them.
 */
export function handleOf<C, Q, R>(context: Context<HttpEnv>, group: Group<C, Q, R>): GroupHandle<C, Q, R> {
  const { socket } = context.env.incoming;
  const known = handles.get(socket);
  if (known?.group === group) return known.handle as GroupHandle<C, Q, R>;
  const handle = group.handle();
  handles.set(socket, { group, handle });
  const close = (): void => void handle.close().catch(() => {});
  if (socket.destroyed) close();
  else socket.once('close', close);
  return handle;
}

/**
 * Waits for the log to be open.
 * @throws HttpError `NOT_READY` if that takes too long.
 */
export async function awaitGroup<Service extends NodeService>(
  service: Service,
): Promise<NonNullable<Service['group']>> {
  if (service.group === null) await service.opened();
  const { group } = service;
  if (group === null) throw notReady('not-applied');
  return group;
}

/**
 * Returns the handle for a request's writes to the keyspace. A node that has not caught up knows only an old
 * machine version, for which the gateway would refuse them, so this function first waits for a read barrier.
 */
export async function awaitWriteHandle(
  context: Context<HttpEnv>,
  service: KvService,
  options: CallOptions = {},
): Promise<KvHandle> {
  const handle = handleOf(context, await awaitGroup(service));
  const { gateway } = service;
  if (gateway.isActivating) {
    await handle.query(READ_BARRIER, 'strong', options).catch(({ code, message, retryable, details }) => {
      throw new GroupError(code, message, { outcome: 'not-applied', retryable, details });
    });
  }
  return guardedHandle(handle, gateway);
}

/** Waits while a request's command lacks memory only until a checkpoint has ended. */
export function awaitCheckpoint<Command>(
  context: Context<HttpEnv>,
  gateway: Gateway<Command>,
  command: Command,
  timeoutMs = DEFAULT_CALL_TIMEOUT_MS,
): Promise<void> {
  const isLimited = context.get('tenant')?.isLimited === true;
  return new Promise((resolve) => gateway.afterCheckpoint(command, isLimited, timeoutMs, resolve));
}

/** Throws unless this node may serve weak reads. The caller then reads the local state. */
export async function checkWeakRead(context: Context<HttpEnv>, service: KvService): Promise<void> {
  await handleOf(context, await awaitGroup(service)).query({ op: 'dbsize' }, 'weak');
}

/** Returns the messages that explain why this node's local state may be stale. */
export function staleStateNotices({ node, online, group }: NodeService): string[] {
  const reason = !online ? 'offline' : group?.status().stall != null ? 'stalled' : null;
  return reason === null ? [] : [`${node.id} is ${reason}, so its state may be out of date.`];
}

/** Runs a call of the group in a span, if the node has a tracer. */
export function withTracing<Answer extends { readonly at: Cursor }>(
  context: Context<HttpEnv>,
  { tracer }: NodeService,
  operation: string,
  work: () => Promise<Answer>,
): Promise<Answer> {
  return tracer === null ? work() : tracer.ofRequest(operation, context.req.header('traceparent'), work);
}

/** Sets the headers with the log position of the response. */
export function setPositionHeaders(context: Context<HttpEnv>, at: Cursor): void {
  setHeader(context, 'smalti-index', String(at.index));
  setHeader(context, 'smalti-term', String(at.term));
}
