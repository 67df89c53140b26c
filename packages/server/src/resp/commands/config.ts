import type { KvPlainCommand } from '@smalti/keyspace';
import { normalizeEventFlags } from '@smalti/keyspace/internal';
import { matchesGlob } from '@smalti/node/internal';
import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { type Call, OVER_LIMIT_BYTES, type RespCommand, word } from '../context/command.ts';
import type { ConnectionState } from '../context/connection-state.ts';
import { MAX_SLOW_LOG_LENGTH } from '../context/slow-log.ts';
import { subcommands } from '../execution/subcommands.ts';
import { submit } from '../execution/writes.ts';
import { bulk, failure, map, OK } from '../protocol/reply.ts';

/** A Redis setting. */
interface Parameter {
  get(connection: ConnectionState): string | number;
  /**
   * Returns a function that stores the value, or the reason why the value is invalid. If absent, the setting
   * cannot be changed.
   */
  parse?(value: string, connection: ConnectionState): (() => void) | string;
  /**
   * Replaces `parse` for a setting of the whole cluster. Returns the command that stores the value, or the
   * reason why the value is invalid.
   */
  replicate?(value: string): KvPlainCommand | string;
}

const IMMUTABLE_ERROR = "can't set immutable config";

const fixedParameter = (value: string | number): Parameter => ({ get: () => value });

/**
 * The Redis settings that describe this node. For example, every write is on disk before it is acknowledged.
 */
const PARAMETERS: ReadonlyMap<string, Parameter> = new Map(
  Object.entries<Parameter>({
    appendfsync: fixedParameter('always'),
    appendonly: fixedParameter('yes'),
    bind: { get: ({ service: { node } }) => node.resp.slice(0, node.resp.lastIndexOf(':')) },
    databases: fixedParameter(16),
    maxclients: { get: ({ server }) => server.maxConnections },
    maxmemory: {
      get: ({ service }) => service.memory?.use.limit ?? 0,
      parse(text, { service: { memory } }) {
        const bytes = parseMemory(text);
        if (bytes === null) return 'argument must be a memory value';
        return memory?.setLimit === undefined ? IMMUTABLE_ERROR : () => memory.setLimit?.(bytes || null);
      },
    },
    'maxmemory-policy': fixedParameter('noeviction'),
    'notify-keyspace-events': {
      get: ({ service }) => service.machine.eventFlags ?? service.notifyKeyspaceEvents ?? '',
      replicate(value) {
        const flags = normalizeEventFlags(value);
        return flags === null
          ? "Invalid event class character. Use 'Ag$lshzxeKEtmdn'."
          : { op: 'notify', flags };
      },
    },
    port: { get: ({ service: { node } }) => node.resp.slice(node.resp.lastIndexOf(':') + 1) },
    save: fixedParameter(''),
    'slowlog-log-slower-than': slowLogParameter('thresholdUs', -1, Number.MAX_SAFE_INTEGER),
    'slowlog-max-len': slowLogParameter('maxLength', 0, MAX_SLOW_LOG_LENGTH),
    timeout: fixedParameter(0),
  }),
);

export const configCommand: RespCommand = {
  name: 'config',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  keys: [0, 0, 0],
  group: 'server',
  summary: 'Returns the settings that Redis clients commonly read, and resets the statistics.',
  differs:
    'Supports `GET`, `RESETSTAT`, and `SET` of `maxmemory`, `slowlog-log-slower-than` and `slowlog-max-len`, whose new values apply only to this node, until it restarts. `SET notify-keyspace-events` applies to all nodes, and survives restarts.',
  inTransaction: 'after',
  isStep: (words) => words[1]?.toLowerCase() === 'set' && words.some(isReplicated),
  hasSubcommands: true,
  run: subcommands({
    get: { arity: -3, help: '<pattern> ...: Return the matching settings.', run: getConfig },
    set: { arity: -4, help: '<name> <value> ...: Change settings.', run: setConfig },
    resetstat: {
      arity: 2,
      help: 'Reset the statistics that INFO reports.',
      run({ connection }) {
        connection.server.resetStats();
        return OK;
      },
    },
  }),
};

function isReplicated(name: string): boolean {
  return PARAMETERS.get(name.toLowerCase())?.replicate !== undefined;
}

function slowLogParameter(field: 'thresholdUs' | 'maxLength', min: number, max: number): Parameter {
  return {
    get: ({ server }) => server.slowLog[field],
    parse(text, { server }) {
      if (!/^-?\d+$/.test(text)) return "argument couldn't be parsed into an integer";
      if (Number(text) < min || Number(text) > max)
        return `argument must be between ${min} and ${max} inclusive`;
      return () => {
        server.slowLog[field] = Number(text);
      };
    },
  };
}

/** Parses a size such as `100mb`. As in Redis, `kb` is 1,024 bytes and `k` is 1,000. */
function parseMemory(text: string): number | null {
  const [, digits, unit, binary] = /^(\d+)([kmg])?(b)?$/.exec(text.toLowerCase()) ?? [];
  const bytes = Number(digits) * (binary ? 1_024 : 1_000) ** (unit ? 'kmg'.indexOf(unit) + 1 : 0);
  return Number.isSafeInteger(bytes) ? bytes : null;
}

function getConfig({ words, connection }: Call): string {
  const patterns = words.slice(2).map((pattern) => pattern.toLowerCase());
  const found = [...PARAMETERS].filter(([name]) => patterns.some((pattern) => matchesGlob(pattern, name)));
  return map(
    found.map(([name, parameter]) => [bulk(name), bulk(String(parameter.get(connection)))]),
    connection.protocol,
  );
}

/** Changes all of the settings, or none. A setting that cannot be changed still accepts its current value. */
function setConfig(call: Call): string | null {
  const { words, connection } = call;
  if (words.length % 2 === 1) return SYNTAX_ERROR;
  const changes: (() => void)[] = [];
  let replicated: KvPlainCommand | null = null;
  for (let at = 2; at < words.length; at += 2) {
    const [name, value] = [word(call, at).slice(0, 128), word(call, at + 1)];
    const parameter = PARAMETERS.get(name.toLowerCase());
    if (parameter === undefined)
      return failure(`ERR Unknown option or number of arguments for CONFIG SET - '${name}'`);
    // A replicated setting is never skipped as unchanged, because this node's copy of it may be stale.
    if (parameter.replicate === undefined && String(parameter.get(connection)) === value) continue;
    const change = parameter.replicate?.(value) ?? parameter.parse?.(value, connection) ?? IMMUTABLE_ERROR;
    if (typeof change === 'string')
      return failure(`ERR CONFIG SET failed (possibly related to argument '${name}') - ${change}`);
    if (typeof change === 'function') changes.push(change);
    else replicated = change;
  }
  const finish = (): string => {
    for (const change of changes) change();
    return OK;
  };
  if (replicated === null) return finish();
  // Hold later requests back, because a later CONFIG GET reads this node's state.
  call.weigh(OVER_LIMIT_BYTES);
  return submit(call, replicated, (result, plain) => (result.kind === 'error' ? plain(result) : finish()));
}
