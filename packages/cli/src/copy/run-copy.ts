import { UsageError } from '@smalti/node/internal';
import { findNodes } from '../requests/find-nodes.ts';
import { printFailure } from '../requests/print-failure.ts';
import { redisFailure } from '../requests/redis-socket.ts';
import type { CopySettings } from '../settings/copy-settings.ts';
import { jsonText, printable } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { withProgress } from '../terminal/progress.ts';
import { type CopySide, copyDatabases, fetchServerInfo } from './copy-databases.ts';
import { type CopyState, loadState, type Omission, removeState, saveState } from './copy-state.ts';
import { RedisConnection, type RedisEndpoint, type Reply, ReplyError } from './redis-connection.ts';

/** The state file is written this often, in milliseconds. */
const SAVE_EVERY_MS = 1_000;

const ONE_SHARD_NOTE =
  'the source is one node of a Redis Cluster: import each of its other masters with --replace';
const KEYS_ONLY_NOTE =
  'an export leaves out the jobs, queues, schedules and locks of the typed API: smalti backup includes them';
const EVICTION_ADVICE = 'set its maxmemory-policy to noeviction';

/**
 * Runs `smalti import` or `smalti export`, and returns the exit code.
 * @param signal stops the copy. Running the same command again resumes it.
 */
export async function runCopy(settings: CopySettings, output: Output, signal: AbortSignal): Promise<number> {
  const {
    direction,
    redis,
    database,
    match,
    stateFile,
    json,
    timeoutMs,
    password = null,
    tls = null,
  } = settings;
  const copy = `${direction} ${redis.address}/${database ?? '*'} ${match ?? '*'}`;
  const saved = loadState(stateFile, copy);
  const { resp, failures } =
    settings.resp === null
      ? await findNodes({ ...settings, resp: null })
      : { resp: [settings.resp], failures: [] };
  if (resp[0] === undefined && failures[0] !== undefined) return printFailure(failures[0], json, output);
  const connections: RedisConnection[] = [];
  const open = async (endpoint: RedisEndpoint): Promise<CopySide> => {
    const connection = await RedisConnection.open(endpoint);
    connections.push(connection);
    return { connection, info: await fetchServerInfo(connection, database) };
  };
  let begun: CopyState | null = null;
  try {
    const node = await open({ address: resp[0] ?? '', user: null, password, tls, timeoutMs });
    const other = await open({ ...redis, timeoutMs });
    const [source, target] = direction === 'import' ? [other, node] : [node, other];
    const resumed = saved?.target === target.info.identity ? saved : null;
    if (saved !== resumed && !json)
      output.error(`starting over: the target has restarted or changed since ${stateFile} was written\n`);
    checkTarget(source, target, settings.replace || resumed !== null);
    const start = { db: 0, cursor: '0', sourceRun: '', scanned: 0, copied: 0, omissions: [] };
    const state: CopyState = resumed ?? { copy, target: target.info.identity, ...start };
    state.evictedBefore ??= target.info.evictedKeys;
    saveState(stateFile, state);
    begun = state;
    if (resumed !== null && !json) output.error(`resuming after ${state.copied} keys, from ${stateFile}\n`);
    const total = match === null ? totalKeys(source) : 0;
    await withProgress(`${direction}ing keys`, json ? null : output, (onProgress) => {
      let savedAt = performance.now();
      const advanced = (): void => {
        onProgress(state.scanned, total, undefined, 'entries');
        if (performance.now() - savedAt < SAVE_EVERY_MS) return;
        saveState(stateFile, state);
        savedAt = performance.now();
      };
      return copyDatabases({ settings, source, target, state, signal, advanced });
    });
    state.omissions.push(...(await detectEvictions(target, state.evictedBefore)));
    // `--match` asks for certain keys only.
    if (direction === 'import' && (match ?? '*') === '*')
      state.omissions.push(...(await findOmittedLibraries(source.connection)));
    if (source.info.isShard) state.omissions.push({ db: null, key: null, reason: ONE_SHARD_NOTE });
    removeState(stateFile);
    return report(state, notesOn(settings, source, target, state), target.connection.address, json, output);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const failure = redisFailure(
      signal.aborted ? new Error('ABORTED the copy was interrupted') : (error as Error),
    );
    if (begun === null) return printFailure(failure, json, output);
    saveState(stateFile, begun);
    const message = `${failure.message}; ${begun.copied} keys were copied: run the same command again to resume`;
    return printFailure({ ...failure, message }, json, output);
  } finally {
    for (const connection of connections) connection.close();
  }
}

function totalKeys({ info }: CopySide): number {
  return info.databases.reduce((sum, { keys }) => sum + keys, 0);
}

/**
 * @throws UsageError if the copy would overwrite data without permission, or if the target is the source
 * itself.
 */
function checkTarget(source: CopySide, target: CopySide, mayReplace: boolean): void {
  const { address } = target.connection;
  if (source.info.identity !== '' && source.info.identity === target.info.identity)
    throw new UsageError(
      'URL',
      undefined,
      'names the same cluster as the node: copying a key onto itself would delete it',
    );
  if (!mayReplace && totalKeys(target) > 0) {
    const advice = 'add --replace to overwrite keys that have the same names';
    throw new UsageError('the target', address, `already has ${totalKeys(target)} keys: ${advice}`);
  }
}

async function findOmittedLibraries(source: RedisConnection): Promise<readonly Omission[]> {
  const libraries = await source.call<Reply[][]>('FUNCTION', 'LIST').catch((error: unknown) => {
    // The server is older than Redis 7.0, or does not permit the command.
    if (error instanceof ReplyError) return [];
    throw error;
  });
  return libraries.map(([, name]) => ({
    db: null,
    key: null,
    reason: `the function library ${name} was not copied: Smalti does not support functions`,
  }));
}

/** A server that evicts accepts every write, so only its counter shows the loss. */
async function detectEvictions({ connection, info }: CopySide, before: number): Promise<readonly Omission[]> {
  if (info.isSmalti) return [];
  const { evictedKeys } = await fetchServerInfo(connection, null);
  // CONFIG RESETSTAT resets the counter.
  const evicted = evictedKeys < before ? evictedKeys : evictedKeys - before;
  if (evicted === 0) return [];
  const reason = `the target evicted ${evicted} keys during the copy, so copied keys or its own are missing: raise its maxmemory, ${EVICTION_ADVICE}, and export again with --replace`;
  return [{ db: null, key: null, reason }];
}

/** Returns the remarks on a finished copy that do not make it fail. */
function notesOn(
  settings: CopySettings,
  source: CopySide,
  target: CopySide,
  { copied }: CopyState,
): string[] {
  const notes = copied === 0 ? [describeSourceKeys(settings, source)] : [];
  const { evictionPolicy } = target.info;
  if (evictionPolicy !== null)
    notes.push(
      `the target evicts keys when it is full (${evictionPolicy}): to keep all keys, ${EVICTION_ADVICE}`,
    );
  if (settings.direction === 'export') notes.push(KEYS_ONLY_NOTE);
  return notes;
}

function describeSourceKeys({ database, match }: CopySettings, { connection, info }: CopySide): string {
  const source = `the source ${connection.address}`;
  if (info.allDatabases.length === 0) return `${source} reports no keys in any database`;
  const places = info.allDatabases.map(({ db, keys }) => `${keys} keys in database ${db}`);
  const facts = [`${source} has ${places.join(', ')}`];
  if (database !== null) facts.push(`the URL selects only database ${database}, on both sides`);
  if (match !== null) facts.push(`--match selects only ${JSON.stringify(match)}`);
  return facts.join('; ');
}

function report(
  { copied, omissions }: CopyState,
  notes: readonly string[],
  target: string,
  json: boolean,
  output: Output,
): number {
  // Redis's SCAN can return a key more than once.
  const distinct = new Map(omissions.map((each) => [JSON.stringify(each), each]));
  const problems = [...distinct.values()].map((each) => ({
    ...each,
    key: each.key && Buffer.from(each.key, 'latin1').toString(),
  }));
  if (json) {
    output.out(jsonText({ copied, problems, notes }));
  } else {
    output.out(`copied ${copied} keys to ${target}${problems.length > 0 ? ', with these problems:' : ''}\n`);
    for (const { db, key, reason } of problems) {
      const place = (db === null ? '' : `db ${db}`) + (key === null ? '' : `, key ${JSON.stringify(key)}`);
      output.out(`  ${printable(place === '' ? reason : `${place}: ${reason}`)}\n`);
    }
    for (const note of notes) output.error(`note: ${note}\n`);
  }
  return problems.length === 0 ? ExitCode.done : ExitCode.failed;
}
