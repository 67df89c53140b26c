import type { CopySettings } from '../settings/copy-settings.ts';
import { copyKey, type KeyOutcome, UNKNOWN_FIELD_TTLS_TEXT } from './copy-key.ts';
import type { CopyState } from './copy-state.ts';
import { type RedisConnection, ReplyError, toLatin1 } from './redis-connection.ts';

/** The number of keys that one SCAN examines. The keys of one SCAN are copied concurrently. */
const BATCH_KEYS = 256;
/**
 * Keys above this size are copied one at a time, because a string or a page of elements is held in memory
 * whole.
 */
const LARGE_KEY_BYTES = 1024 * 1024;
/** The number of databases that a node has. */
const DATABASE_COUNT = 16;

/** The facts about a server that `INFO` gives. */
export interface ServerInfo {
  readonly runId: string;
  /**
   * Identifies the server. The value is the same for all connections to one Redis server or one Smalti
   * cluster.
   */
  readonly identity: string;
  readonly majorVersion: number;
  readonly isSmalti: boolean;
  /** True for a node of a Redis Cluster with several shards, which has only some of the keys. */
  readonly isShard: boolean;
  /** The `maxmemory-policy` of a server that deletes keys when it is full; otherwise null. */
  readonly evictionPolicy: string | null;
  /** The number of keys that the server has evicted since its start. */
  readonly evictedKeys: number;
  /** The databases that have keys, selected or not. */
  readonly allDatabases: ServerInfo['databases'];
  /** The selected databases that have keys, in ascending order. */
  readonly databases: readonly {
    readonly db: number;
    readonly keys: number;
    readonly hasFieldTtls: boolean;
  }[];
}

/** One side of a copy. */
export interface CopySide {
  readonly connection: RedisConnection;
  readonly info: ServerInfo;
}

/** A copy in progress. */
export interface CopyContext {
  readonly settings: Pick<CopySettings, 'match'>;
  readonly source: CopySide;
  readonly target: CopySide;
  readonly state: CopyState;
  readonly signal: AbortSignal;
  /** Called after each batch, when `state` describes only finished work. */
  advanced(): void;
}

/** @param only the number of the only database to include, or null for all. */
export async function fetchServerInfo(connection: RedisConnection, only: number | null): Promise<ServerInfo> {
  // A node answers INFO from its local state. DBSIZE is a linearizable read, and brings that state up to date
  // first.
  await connection.call('DBSIZE');
  const text = await connection.call<string>('INFO');
  const databases = [...text.matchAll(/^db(\d+):keys=(\d+)(.*)/gm)].map(([, db, keys, rest = '']) => ({
    db: Number(db),
    keys: Number(keys),
    hasFieldTtls: /subexpiry=[1-9]/.test(rest),
  }));
  const runId = /^run_id:(\w+)/m.exec(text)?.[1] ?? '';
  const policy = /^maxmemory_policy:(?!noeviction)(\S+)/m.exec(text)?.[1] ?? null;
  return {
    runId,
    identity: /^smalti_cluster:(\w+)/m.exec(text)?.[1] ?? runId,
    majorVersion: Number(/^redis_version:(\d+)/m.exec(text)?.[1] ?? 0),
    isSmalti: /^smalti_cluster:/m.test(text),
    isShard: /^cluster_enabled:1/m.test(text) && !(await isOnlyShard(connection)),
    evictionPolicy: /^maxmemory:0\b/m.test(text) ? null : policy,
    evictedKeys: Number(/^evicted_keys:(\d+)/m.exec(text)?.[1] ?? 0),
    allDatabases: databases,
    databases: databases.filter(({ db }) => only === null || db === only),
  };
}

async function isOnlyShard(connection: RedisConnection): Promise<boolean> {
  try {
    return /^cluster_size:1\b/m.test(await connection.call<string>('CLUSTER', 'INFO'));
  } catch (error) {
    if (error instanceof ReplyError) return false;
    throw error;
  }
}

/**
 * Copies the keys that `state` does not cover yet.
 * @throws Error if the copy cannot go on, or the signal aborts.
 */
export async function copyDatabases(copy: CopyContext): Promise<void> {
  const { source, target, state } = copy;
  if (state.sourceRun !== source.info.runId) {
    // The database is copied again, so its earlier problems are either found again or gone.
    state.cursor = '0';
    state.omissions = state.omissions.filter(({ db }) => db !== state.db);
  }
  state.sourceRun = source.info.runId;
  for (const { db, hasFieldTtls } of source.info.databases) {
    if (db < state.db) continue;
    if (db > state.db) [state.db, state.cursor] = [db, '0'];
    const refusal =
      db < DATABASE_COUNT
        ? await selectDatabase(target.connection, db)
        : `Smalti has databases 0 to ${DATABASE_COUNT - 1}`;
    await source.connection.call('SELECT', String(db));
    if (refusal === null) await copyDatabase(copy, db, hasFieldTtls);
    else {
      const keys = await countKeys(copy);
      if (keys > 0)
        state.omissions.push({ db, key: null, reason: `${keys} keys were not copied: ${refusal}` });
    }
    [state.db, state.cursor] = [db + 1, '0'];
  }
}

/** Returns the server's reason if it does not have the database, and otherwise null. */
async function selectDatabase(connection: RedisConnection, db: number): Promise<string | null> {
  try {
    await connection.call('SELECT', String(db));
    return null;
  } catch (error) {
    if (error instanceof ReplyError && /out of range|cluster mode/.test(error.message)) return error.message;
    throw error;
  }
}

/** Returns the next cursor, and the keys of one batch that `--match` selects. */
function scanKeys({ settings, source, signal }: CopyContext, cursor: string): Promise<[string, string[]]> {
  signal.throwIfAborted();
  const match = settings.match === null ? [] : ['MATCH', toLatin1(settings.match)];
  return source.connection.call('SCAN', cursor, 'COUNT', String(BATCH_KEYS), ...match);
}

async function countKeys(copy: CopyContext): Promise<number> {
  let [cursor, count] = ['0', 0];
  do {
    const [next, keys] = await scanKeys(copy, cursor);
    [cursor, count] = [next, count + keys.length];
  } while (cursor !== '0');
  return count;
}

async function copyDatabase(copy: CopyContext, db: number, reportsFieldTtls: boolean): Promise<void> {
  const { source: from, target: to, state, signal, advanced } = copy;
  const [source, target] = [from.connection, to.connection];
  const facts = {
    hasStreamCounters: to.info.majorVersion >= 7,
    isFromSmalti: from.info.isSmalti,
    isToSmalti: to.info.isSmalti,
    reportsFieldTtls,
    learned: { lacksHpttl: false },
  };
  let hasUnknownTtls = false;
  do {
    const [cursor, found] = await scanKeys(copy, state.cursor);
    // Remove duplicates, because two concurrent copies of one key would mix their elements.
    const keys = [...new Set(found)];
    const sizes = await Promise.all(keys.map((key) => fetchKeySize(source, key)));
    let lastLarge: Promise<unknown> = Promise.resolve();
    const outcomes = await awaitAllKeys(
      keys.map((key, at) => {
        const start = (): Promise<KeyOutcome> => copyKey({ source, target, key, signal, ...facts });
        if ((sizes[at] ?? 0) <= LARGE_KEY_BYTES) return start();
        const outcome = lastLarge.then(start);
        lastLarge = outcome;
        return outcome;
      }),
    );
    for (const [at, { copied, problem }] of outcomes.entries()) {
      if (copied) state.copied++;
      if (problem === null) continue;
      // Every hash of the database has this problem, so it is recorded once.
      const isUnknown = problem === UNKNOWN_FIELD_TTLS_TEXT;
      if (isUnknown && hasUnknownTtls) continue;
      hasUnknownTtls ||= isUnknown;
      state.omissions.push({ db, key: isUnknown ? null : (keys[at] ?? ''), reason: problem });
    }
    state.scanned += keys.length;
    // The cursor 0 also means the start, so the end of a database is recorded as the start of the next.
    [state.db, state.cursor] = [cursor === '0' ? db + 1 : db, cursor];
    advanced();
  } while (state.db === db);
}

/** Returns the approximate size of a key in bytes, or 0 if the server does not report the size. */
async function fetchKeySize(source: RedisConnection, key: string): Promise<number> {
  try {
    return (await source.call<number | null>('MEMORY', 'USAGE', key)) ?? 0;
  } catch (error) {
    if (error instanceof ReplyError) return 0;
    throw error;
  }
}

/**
 * Like `Promise.all`, but if one key fails, this function rejects only after every other key has been either
 * completely copied or deleted.
 */
async function awaitAllKeys(copies: readonly Promise<KeyOutcome>[]): Promise<KeyOutcome[]> {
  await Promise.allSettled(copies);
  return Promise.all(copies);
}
