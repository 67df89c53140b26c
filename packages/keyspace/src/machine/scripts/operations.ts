import { FREE } from '../../operation/cost.ts';
import { boolean, type Field, list, oneOf, optional, position, text, tuple } from '../../operation/fields.ts';
import { spend } from '../../operation/ledger.ts';
import { defineCommand, defineQuery, type Sent } from '../../operation/operation.ts';
import { error, OK } from '../../operation/result.ts';
import { cachedScript, cacheScript, flushScripts } from './cache.ts';

const NOT_RUN = error(
  'ERR the script was not run, because the leader could not prepare it: it has no interpreter, or its state machine has stopped. See its log',
);
const CACHE_FULL = error('ERR the script cache is full: remove unused scripts with SCRIPT FLUSH');

/**
 * The error that is returned if a script's effects were computed for one log index and time, but logged at
 * another. Such effects change nothing.
 */
export const MISPLACED_EFFECTS = error(
  'ERR the effects of the script were computed for another log entry, and were discarded',
);

/**
 * Asks the leader to run or load a script. The leader normally logs an `effects` command in its place, so
 * this command is applied only if the leader could not run the script.
 */
const evaluate = defineCommand({
  op: 'eval',
  number: 201,
  since: 4,
  touches: () => 'all',
  batches: false,
  fields: {
    mode: oneOf(['write', 'read', 'load']),
    /** The SHA-1 hash of the source, in lower case. */
    sha: text,
    /** Null if the script must be in the cache. */
    source: optional(text),
    keys: list(text),
    args: list(text),
  },
  events: null,
  // Declaring a cost, even a zero cost, makes the gateway add limits to the command.
  cost: () => FREE,
  run: () => NOT_RUN,
});

/**
 * Returns the operation table's row for `effects`.
 * @param step encodes a command of the operation table.
 */
function effectsRow(step: Field<{ readonly op: string }>) {
  /** The effects of a script that ran on the leader. The machine replays `steps` before it calls `run`. */
  return defineCommand({
    op: 'effects',
    number: 202,
    since: 4,
    touches: () => 'all',
    grows: ({ grownBytes }) => grownBytes > 0,
    batches: false,
    fields: {
      /** The index of the log entry for which the script ran. */
      index: position,
      time: position,
      /** The writes that succeeded. */
      steps: list(step),
      /** The bytes by which the script grew the state. They are charged to the command's memory allowance. */
      grownBytes: position,
      /** The hash and source of a script to add to the cache, and whether to pin it. */
      cache: optional(tuple(text, text, boolean)),
      /**
       * If true, `reply` is the message of an error that ends the whole command. Otherwise it is a reply in
       * RESP3.
       */
      aborted: boolean,
      reply: text,
      /**
       * The kind, channel and payload of each message that a script published under machine version 4. The
       * messages follow `reply` in the result, and the node that receives the result publishes them. From
       * version 5, each message is a `publish` among the `steps`.
       */
      messages: list(tuple(oneOf(['channel', 'shard']), text, text)),
    },
    events: null,
    run(database, { grownBytes, cache, aborted, reply, messages }) {
      spend(database, { work: 0, retainedBytes: grownBytes });
      if (cache !== null) {
        const [sha, source, pinned] = cache;
        if (!cacheScript(database, sha, { source, pinned }) && pinned) return CACHE_FULL;
      }
      return aborted ? error(reply) : { kind: 'values', values: [reply, ...messages.flat()] };
    },
  });
}

const scriptflush = defineCommand({
  op: 'scriptflush',
  number: 203,
  since: 4,
  touches: () => 'all',
  batches: false,
  fields: {},
  events: null,
  run(database) {
    flushScripts(database);
    return OK;
  },
});

/** Returns an empty string for each hash that is in the cache, and null for the others. */
const scriptexists = defineQuery({
  op: 'scriptexists',
  number: 204,
  since: 4,
  touches: () => 'all',
  fields: { shas: list(text) },
  run: (database, { shas }) => ({
    kind: 'values',
    values: shas.map((sha) => (cachedScript(database, sha) === null ? null : '')),
  }),
});

export type ScriptRequest = Sent<typeof evaluate> & { readonly db?: number };
export type ScriptEffects = Sent<ReturnType<typeof effectsRow>>;

export function scriptCommands(step: Field<{ readonly op: string }>) {
  return [evaluate, effectsRow(step), scriptflush] as const;
}

export const scriptQueries = [scriptexists] as const;
