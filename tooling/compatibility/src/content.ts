import { ErrorReply, type Reply, RespClient } from '@smalti/integration-tests/processes';
import type { Stored } from '../released/0.2.0/library/stored.ts';
import type { Stored as ClientStored } from '../released/0.3.0/library/stored.ts';
import type { Stored as Version5Stored } from '../released/0.4.0/library/stored.ts';
import type { Stored as Version6Stored } from '../released/0.5.0/library/stored.ts';
import type { Stored as Version7Stored } from '../released/0.6.0/library/stored.ts';

/** The value at a key. Keys and values are latin1, with one character per byte. */
export interface Item {
  /** For a collection, its type and elements as JSON. */
  readonly value: string;
  /** The approximate expiry time in milliseconds since 1970; null if there is none. */
  readonly expires: number | null;
}

/**
 * A group's whole contents, as a client sees them. A key outside database 0 has a prefix such as
 * `database 3: `.
 */
export type Content = Readonly<Record<string, Item>>;

/** The recorded facts about a release's archived data directories and backup. */
export interface StoredFacts {
  /** When these facts were recorded, in milliseconds since 1970. */
  readonly at: number;
  readonly cluster: string | null;
  /**
   * The id of a client session that has used two sequence numbers. The command with the second number
   * returned 15.
   */
  readonly session: string;
  /** The output of `smalti backup --json`. */
  readonly summary: string;
  readonly stored: Content;
  readonly backedUp: Content;
  /**
   * The data that was stored through the release's library, if the release has a library. The data in
   * `checkpoint` is part of the checkpoint and the backup. The data in `log` was written after the
   * checkpoint, so it is only in the log.
   */
  readonly library?: { readonly checkpoint: Stored; readonly log: Stored };
  /** The same for the data that was stored through the release's client, if it has one. */
  readonly client?: { readonly checkpoint: ClientStored; readonly log: ClientStored };
  /**
   * The hashes of the cached scripts. Each returns its own position in this list, and only the first is in
   * the checkpoint.
   */
  readonly scripts?: readonly string[];
  /** The same for what machine version 5 added. */
  readonly version5?: { readonly checkpoint: Version5Stored; readonly log: Version5Stored };
  /** The same for what machine version 6 added. */
  readonly version6?: { readonly checkpoint: Version6Stored; readonly log: Version6Stored };
  /** The same for what machine version 7 added. */
  readonly version7?: { readonly checkpoint: Version7Stored; readonly log: Version7Stored };
  /** A calendar time between two entries of the archived log, and the content at that time. */
  readonly point?: { readonly time: number; readonly content: Content };
}

/** All byte values, for use in keys and values. */
export const ALL_BYTES = String.fromCharCode(...Array.from({ length: 256 }, (_, i) => i));

/**
 * Calls a command.
 * @throws if the server replies with an error.
 */
export async function call(client: RespClient, ...words: readonly string[]): Promise<Reply> {
  const reply = await client.call(...words);
  if (reply instanceof ErrorReply) throw reply;
  return reply;
}

/** A process with a Redis port. */
interface RedisEndpoint {
  readonly resp: string;
}

/** Runs a function with a connection to the node. */
export async function withClient<T>(
  node: RedisEndpoint,
  run: (client: RespClient) => Promise<T>,
): Promise<T> {
  const client = await RespClient.connect(node.resp);
  try {
    return await run(client);
  } finally {
    client.close();
  }
}

/** Reads a node's whole contents with linearizable reads. */
export function readContent(node: RedisEndpoint): Promise<Content> {
  return withClient(node, async (client) => {
    const items = await readDatabase(client, '');
    // Before machine version 4 there is only database 0.
    for (let db = 1; (await client.call('SELECT', String(db))) === 'OK'; db++)
      items.push(...(await readDatabase(client, `database ${db}: `)));
    return Object.fromEntries(items);
  });
}

async function readDatabase(client: RespClient, prefix: string): Promise<[string, Item][]> {
  const keys = (await call(client, 'KEYS', '*')) as readonly string[];
  // Skip the short-lived keys of the library test program, which checks them itself.
  const items = keys
    .filter((key) => !key.endsWith(':short-lived'))
    .sort()
    .map(async (key): Promise<[string, Item]> => {
      const [value, left] = await Promise.all([readValue(client, key), call(client, 'PTTL', key)]);
      return [prefix + key, { value, expires: Number(left) < 0 ? null : Date.now() + Number(left) }];
    });
  return await Promise.all(items);
}

/** The command that reads a whole collection, with the arguments after the key. */
const READ_COMMAND_BY_TYPE: Readonly<Record<string, readonly string[]>> = {
  hash: ['HGETALL'],
  list: ['LRANGE', '0', '-1'],
  set: ['SMEMBERS'],
  zset: ['ZRANGE', '0', '-1', 'WITHSCORES'],
  stream: ['XRANGE', '-', '+'],
};

async function readValue(client: RespClient, key: string): Promise<string> {
  // GET comes first because release 0.1.0 has no TYPE.
  const value = await client.call('GET', key);
  if (!(value instanceof ErrorReply)) return String(value);
  if (value.code !== 'WRONGTYPE') throw value;
  const type = String(await call(client, 'TYPE', key));
  const [command = '', ...args] = READ_COMMAND_BY_TYPE[type] ?? [];
  const elements = await call(client, command, key, ...args);
  return JSON.stringify([
    type,
    elements,
    ...(type === 'stream' ? await readConsumerGroups(client, key) : []),
  ]);
}

/** Returns a stream's consumer groups, each with its pending entries. Idle times are left out. */
async function readConsumerGroups(client: RespClient, key: string): Promise<Reply[]> {
  const groups = (await call(client, 'XINFO', 'GROUPS', key)) as readonly (readonly Reply[])[];
  return await Promise.all(
    groups.map(async (group) => {
      const pending = await call(client, 'XPENDING', key, String(group[1]), '-', '+', '1000');
      const entries = pending as readonly (readonly Reply[])[];
      return [group, entries.map((entry) => entry.toSpliced(2, 1))];
    }),
  );
}
