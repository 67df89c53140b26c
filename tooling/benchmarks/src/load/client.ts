import type { LoadTask } from './load-task.ts';
import type { Prepared } from './prepared.ts';

/** What a connection has to know of a load. */
export type ClientTask = Pick<LoadTask, 'endpoint' | 'operation' | 'depth' | 'together' | 'bytes'>;

/** A connection that sends some commands at once, and says when all are answered. */
export interface Client {
  /** What is sent next. It may be changed whenever nothing is under way. */
  readonly prepared: Prepared;
  /** @param answered is called once, when all are answered. */
  send(answered: () => void): void;
  close(): void;
}

/** The answer is not what it should be, or there is none. */
export type Failed = (error: Error) => void;
