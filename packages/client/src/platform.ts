import type { Clock, Logger, Random } from '@smalti/core';

/** A connection that carries binary messages. */
export interface ClientSocket {
  send(frame: Uint8Array): void;
  close(): void;
}

/** The callbacks of a socket. The socket calls them in later event loop turns, never synchronously. */
export interface SocketEvents {
  opened(): void;
  received(frame: Uint8Array): void;
  closed(): void;
}

/** The services that a client needs from its host. The simulator supplies its own. */
export interface ClientPlatform {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  dial(url: string, events: SocketEvents): ClientSocket;
}
