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
  /** Called for each part of a frame except the last, by sockets that can observe the parts. */
  receiving?(): void;
  /** @param error why the connection failed, if the socket knows. */
  closed(error?: Error): void;
}

export type Dial = (url: string, events: SocketEvents) => ClientSocket;

/** The services that a client needs from its host. The simulator supplies its own. */
export interface ClientPlatform {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly dial: Dial;
}
