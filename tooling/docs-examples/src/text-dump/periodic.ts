import { asyncSession } from '@smalti/sync-kit';
import { appendEntries, catchUp, installCheckpoint, textDump } from './strategy.ts';

export const periodicSnapshots = (everyMs = 60_000): ReturnType<typeof textDump> => ({
  ...textDump(),

  createProvider(context) {
    // This provider serves checkpoints and entries, and allows compaction up to the newest checkpoint.
    const server = textDump().createProvider(context);
    let dueAt = context.clock.now() + everyMs;
    return {
      ...server,
      poll(cx) {
        const now = cx.clock.now();
        if (now >= dueAt) {
          dueAt = now + everyMs;
          // 1. Every node snapshots its machine at one log position, and a majority agrees on the result.
          if (cx.isLeader()) cx.start(async (signal) => cx.requestCheckpoint?.(signal), 'checkpoint');
        }
        cx.wakeAfter(dueAt - now);
        return server.poll?.(cx) ?? 'pending';
      },
    };
  },

  createSession: () =>
    asyncSession((cx) =>
      catchUp(cx, async (peer) => {
        // 2. Fetch and install the agreed checkpoint. That moves the machine and the log in one step.
        const isAhead = cx.anchor !== null && cx.anchor.at.index > cx.verified.index;
        if (isAhead || cx.mustInstall) await installCheckpoint(cx, peer);
        // 3. Replay the entries after it.
        while (!cx.mustInstall && cx.verified.index < cx.position.index) await appendEntries(cx, peer);
      }),
    ),
});
