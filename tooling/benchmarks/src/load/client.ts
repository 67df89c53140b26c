import type { LoadTask } from './load-task.ts';
import type { PreparedRequest } from './prepared.ts';

/** The part of the load generator's settings that a connection needs. */
export type ClientTask = Pick<LoadTask, 'endpoint' | 'operation' | 'depth' | 'together' | 'bytes'>;

/** A connection that sends a pipeline of commands and calls back when all are answered. */
export interface Client {
  /** The next request. It may be modified whenever none is in flight. */
  readonly prepared: PreparedRequest;
  /** @param answered called once, when all commands are answered. */
  send(answered: () => void): void;
  close(): void;
}

/** Called when a response is wrong or missing. */
export type OnFailure = (error: Error) => void;
