import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';

/**
 * An idle socket gets a WebSocket ping at this interval, because proxies close it after 30 to 60 seconds. A browser answers the ping even
 * in a hidden tab, whose timers may run only once a minute.
 */
const PING_MS = 15_000;
/** A socket is destroyed when this many pings in a row have had no answer. */
const MAX_UNANSWERED_PINGS = 9;
/** While a client's frame arrives slowly, the node sends a frame at this interval, because the client's ping is stuck behind its frame. */
const PROGRESS_MS = 250;

/** Pings an idle socket, destroys a dead one, and calls `progressed` while a frame arrives slowly. */
export function keepAlive(socket: WebSocket, raw: Socket, progressed: () => void): void {
  let unanswered = 0;
  /** When the incoming frame began, or `progressed` was last called for it; null between frames. */
  let reportedAt: number | null = null;
  const ended = (): void => {
    reportedAt = null;
  };
  socket.on('message', ended).on('pong', ended).on('ping', ended);
  raw.prependListener('data', () => {
    const now = performance.now();
    unanswered = 0;
    reportedAt ??= now;
    if (now - reportedAt < PROGRESS_MS) return;
    reportedAt = now;
    progressed();
  });
  raw.setTimeout(PING_MS).on('timeout', () => {
    if (unanswered++ === MAX_UNANSWERED_PINGS) return socket.terminate();
    socket.ping();
    raw.setTimeout(PING_MS);
  });
}
