import { ErrorReply, type Reply, RespClient } from '@smalti/config/resp-client';
import { Redis, ReplyError } from 'ioredis';

/** The outcome of a command as a client sees it: a reply, a definite failure, or unknown. */
export type Answer =
  | { readonly outcome: 'done'; readonly reply: Reply }
  | { readonly outcome: 'refused' | 'unknown'; readonly why: string };

/** A client's connection to one node. */
export interface Connection {
  readonly open: boolean;
  /**
   * Sends all commands at once. If some are unanswered at the deadline, the connection is closed, so every
   * command has an outcome by then.
   */
  run(commands: readonly (readonly string[])[], deadlineMs: number): Promise<readonly Answer[]>;
  close(): void;
}

export type Connect = (address: string) => Promise<Connection>;

/** Classifies an error reply. Throws for a reply that these servers should never send. */
export function classifyError(message: string): Answer {
  const word = message.split(' ')[0];
  if (word === 'TRYAGAIN' || word === 'LOADING') return { outcome: 'refused', why: message };
  if (word === 'UNKNOWN') return { outcome: 'unknown', why: message };
  throw new Error(`an unexpected error reply: ${message}`);
}

/** Closes the connection if any call is still pending at the deadline, which settles the calls. */
async function withDeadline<T>(calls: readonly Promise<T>[], deadlineMs: number, close: () => void) {
  const timer = setTimeout(close, deadlineMs);
  try {
    return await Promise.allSettled(calls);
  } finally {
    clearTimeout(timer);
  }
}

export const rawConnection: Connect = async (address) => {
  const client = await RespClient.connect(address);
  return {
    get open() {
      return client.open;
    },
    async run(commands, deadlineMs) {
      const calls = commands.map((words) => client.call(...words));
      const settled = await withDeadline(calls, deadlineMs, () => client.close());
      return settled.map((each): Answer => {
        if (each.status === 'rejected') return { outcome: 'unknown', why: String(each.reason) };
        if (each.value instanceof ErrorReply) return classifyError(each.value.message);
        return { outcome: 'done', reply: each.value };
      });
    },
    close: () => client.close(),
  };
};

/** Connects with ioredis, with automatic resending and reconnection disabled. */
export const ioredisConnection: Connect = async (address) => {
  const [host = '', port] = address.split(':');
  const redis = new Redis({
    host,
    port: Number(port),
    lazyConnect: true,
    connectTimeout: 1_000,
    enableReadyCheck: false,
    enableOfflineQueue: false,
    maxRetriesPerRequest: 0,
    autoResendUnfulfilledCommands: false,
    retryStrategy: () => null,
  });
  // Ignore connection errors here, because each command reports its own error.
  redis.on('error', () => {});
  await redis.connect();
  return {
    get open() {
      return redis.status === 'ready';
    },
    async run(commands, deadlineMs) {
      const calls = commands.map(([name = '', ...words]) => redis.call(name, ...words));
      const settled = await withDeadline(calls, deadlineMs, () => redis.disconnect());
      return settled.map((each): Answer => {
        if (each.status === 'fulfilled') return { outcome: 'done', reply: each.value as Reply };
        if (each.reason instanceof ReplyError) return classifyError(String((each.reason as Error).message));
        return { outcome: 'unknown', why: String(each.reason) };
      });
    },
    close: () => redis.disconnect(),
  };
};
