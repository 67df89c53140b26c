import type { Socket } from 'node:net';

/** How long a client has to read why it is refused, in milliseconds. */
const READ_MS = 200;

/**
 * Ends a connection that is not served, with words in its protocol.
 *
 * @param atOnce its descriptor is needed: a client that has sent something already may miss the words.
 */
export function turnAway(socket: Socket, words: string, atOnce: boolean): void {
  socket.on('error', () => {});
  if (atOnce) {
    socket.end(words, () => socket.destroy());
    return;
  }
  socket.end(words);
  // What it sends is read, and is no matter: an end that leaves something unread takes the words back.
  socket.resume();
  const timer = setTimeout(() => socket.destroy(), READ_MS);
  socket.once('close', () => clearTimeout(timer));
}
