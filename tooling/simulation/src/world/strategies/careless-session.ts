import type { AnyStateMachine, Cursor, Index, SyncSession } from '@smalti/core';
import { type AsyncSessionContext, asyncSession } from '@smalti/sync-kit';

type Context = AsyncSessionContext<AnyStateMachine, unknown>;

/**
 * A carelessly written async sync session. It does not await its promises, it uses them after the session has
 * ended, and it has a bug.
 */
export function carelessSession(): SyncSession<AnyStateMachine, unknown> {
  return asyncSession(runCarelessly, { maxQueued: 4 });
}

async function runCarelessly(cx: Context, signal: AbortSignal): Promise<Cursor> {
  const { index } = cx.log.last;
  const refused = [cx.append([]), cx.read(2 as Index, 1 as Index, 0), cx.read(index, index, 0)];
  signal.addEventListener('abort', () => void cx.sleep(1).catch(() => {}));
  // Both sleeps resolve in the same poll.
  await Promise.all([cx.sleep(2), cx.sleep(1)]);
  await Promise.allSettled(refused);
  await cx.receive(cx.timing.heartbeatMs);
  await cx.receive(1);
  const planted: unknown = cx.random.next() < 0.5 ? new Error('planted') : 'planted';
  throw planted;
}
