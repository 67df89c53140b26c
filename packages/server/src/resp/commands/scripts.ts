import { parseInteger } from '@smalti/keyspace/internal';
import { NOT_AN_INTEGER } from '../arguments/integers.ts';
import { type Call, type RespCommand, word } from '../context/command.ts';
import { ask } from '../execution/reads.ts';
import { sendScript, sha1Hex } from '../execution/script-calls.ts';
import { subcommands } from '../execution/subcommands.ts';
import { submit } from '../execution/writes.ts';
import { array, failure, integer } from '../protocol/reply.ts';

const SHA_LENGTH = 40;
const NO_SCRIPT = failure('NOSCRIPT No matching script. Please use EVAL.');

const commonSpec = { keys: [0, 0, 0], group: 'scripting' } as const;
const evalSpec = { ...commonSpec, arity: -3, differs: 'See [scripts](#lua-scripts).' } as const;
const flags = ['noscript', 'stale', 'skip_monitor', 'no_mandatory_keys', 'movablekeys'];

/**
 * The commands of Lua scripts. The leader runs a script, and the log holds its effects: see `src/scripts`.
 */
export const scriptCommands: readonly RespCommand[] = [
  {
    ...evalSpec,
    name: 'eval',
    flags,
    summary: 'Runs a Lua script.',
    run: (call) => evaluate(call, 'write', 'source'),
  },
  {
    ...evalSpec,
    name: 'evalsha',
    flags,
    summary: 'Runs a cached Lua script.',
    run: (call) => evaluate(call, 'write', 'sha'),
  },
  {
    ...evalSpec,
    name: 'eval_ro',
    flags: ['readonly', ...flags],
    summary: 'Runs a Lua script that does not write.',
    run: (call) => evaluate(call, 'read', 'source'),
  },
  {
    ...evalSpec,
    name: 'evalsha_ro',
    flags: ['readonly', ...flags],
    summary: 'Runs a cached Lua script that does not write.',
    run: (call) => evaluate(call, 'read', 'sha'),
  },
  {
    ...commonSpec,
    name: 'script',
    arity: -2,
    flags: ['noscript'],
    summary: 'Manages the script cache.',
    differs: 'Supports `LOAD`, `EXISTS`, `FLUSH` and `KILL`. The cache is replicated, and survives restarts.',
    hasSubcommands: true,
    run: subcommands({
      load: { arity: 3, help: '<script>: Add a script to the cache without running it.', run: load },
      exists: {
        arity: -3,
        help: '<sha1> ...: Return for each hash whether its script is in the cache.',
        run: exists,
      },
      flush: { arity: -2, help: '[ASYNC|SYNC]: Remove all scripts from the cache.', run: flush },
      kill: {
        arity: 2,
        help: 'Return NOTBUSY: a script that runs for too long is stopped without it.',
        run: () => failure('NOTBUSY No scripts in execution right now.'),
      },
      debug: {
        arity: -2,
        help: 'Not supported.',
        run: () => failure('ERR SCRIPT DEBUG is not supported: debug the script on a redis-server'),
      },
    }),
  },
];

function evaluate(call: Call, mode: 'write' | 'read', by: 'source' | 'sha'): string | null {
  const { words } = call;
  const script = word(call, 1);
  if (by === 'sha' && script.length !== SHA_LENGTH) return NO_SCRIPT;
  const count = parseInteger(word(call, 2));
  if (count === null) return NOT_AN_INTEGER;
  if (count > words.length - 3) return failure("ERR Number of keys can't be greater than number of args");
  if (count < 0) return failure("ERR Number of keys can't be negative");
  const [sha, source] = by === 'sha' ? [script.toLowerCase(), null] : [sha1Hex(script), script];
  const end = 3 + Number(count);
  return sendScript(call, {
    op: 'eval',
    mode,
    sha,
    source,
    keys: words.slice(3, end),
    args: words.slice(end),
  });
}

function load(call: Call): string | null {
  const source = word(call, 2);
  return sendScript(call, { op: 'eval', mode: 'load', sha: sha1Hex(source), source, keys: [], args: [] });
}

function exists(call: Call): string | null {
  const shas = call.words.slice(2).map((sha) => sha.toLowerCase());
  const { uncachedScripts } = call.connection.server;
  // The scripts of later requests must not count, nor those of earlier ones that turn out not to compile.
  const kept = new Set(shas.filter((sha) => uncachedScripts.has(sha)));
  const isKept = (sha: string): boolean => kept.has(sha) && uncachedScripts.has(sha);
  return ask(call, { op: 'scriptexists', shas }, (result, plain) =>
    result.kind === 'values'
      ? array(shas.map((sha, at) => integer(result.values[at] !== null || isKept(sha) ? 1 : 0)))
      : plain(result),
  );
}

function flush(call: Call): string | null {
  if (call.words.length > 3 || !/^a?sync$/i.test(call.words[2] ?? 'sync'))
    return failure('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
  return submit(call, { op: 'scriptflush' });
}
