import type { Socket } from 'node:net';
import { clearTimeout, setTimeout } from '@smalti/platform-node/internal';

/** How long a client has to read its refusal, in milliseconds. */
const CLOSE_DELAY_MS = 200;

/**
 * Sends a refusal in the client's protocol, and closes the connection.
 *
 * @param atOnce is true if the descriptor is needed immediately. A client that has already sent data may then
 * miss the refusal.
 */
export function refuseConnection(socket: Socket, words: string, atOnce: boolean): void {
  socket.on('error', () => {});
  if (atOnce) {
    socket.end(words, () => socket.destroy());
    return;
  }
  socket.end(words);
  // Discard the client's input, because closing with unread data sends a reset, which can drop the refusal.
  socket.resume();
  const timer = setTimeout(() => socket.destroy(), CLOSE_DELAY_MS);
  socket.once('close', () => clearTimeout(timer));
}
