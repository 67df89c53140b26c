import { calendarTimeOf } from '@smalti/node/internal';
import type { Call, RespCommand } from '../context/command.ts';
import { redact } from '../context/redact.ts';
import type { SlowCommand } from '../context/slow-log.ts';
import { subcommands } from '../execution/subcommands.ts';
import { array, bulk, failure, integer, OK, simple } from '../protocol/reply.ts';

/**
 * A line of `MONITOR` shows about this many bytes of a request, so that a large one cannot stall the node.
 */
const MAX_SHOWN_BYTES = 16 * 1024;
const DEFAULT_SLOW_COUNT = 10;
const ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\x07': '\\a',
  '\b': '\\b',
};

const keylessSpec = {
  keys: [0, 0, 0],
  group: 'server',
  flags: ['admin', 'noscript', 'loading', 'stale'],
} as const;

/** The commands that show what this node's clients send. */
export const monitorCommands: readonly RespCommand[] = [
  {
    ...keylessSpec,
    name: 'monitor',
    arity: 1,
    summary: "Streams the commands of this node's clients.",
    differs:
      'It shows the first 16 KiB of each request as it arrives, without passwords and without the commands that scripts call. A monitor that falls 32 MiB behind is disconnected.',
    run({ connection, collect }) {
      if (collect !== undefined) return failure("ERR MONITOR isn't allowed for DENY BLOCKING client");
      connection.server.monitors.add(connection);
      return OK;
    },
  },
  {
    ...keylessSpec,
    name: 'slowlog',
    arity: -2,
    summary: 'Returns or clears the commands whose replies took long on this node.',
    differs:
      '[Durations](#inspecting-a-node) include replication, so `slowlog-log-slower-than` is 100,000 µs by default. Passwords and the names of client sessions show as `(redacted)`.',
    inTransaction: 'after',
    hasSubcommands: true,
    run: subcommands({
      get: {
        arity: -2,
        help: '[<count>]: Return the newest entries: 10 by default, all for -1.',
        run: getSlowLog,
      },
      len: {
        arity: 2,
        help: 'Return the number of entries.',
        run: ({ connection }) => integer(connection.server.slowLog.entries.length),
      },
      reset: {
        arity: 2,
        help: 'Remove all entries.',
        run({ connection }) {
          connection.server.slowLog.reset();
          return OK;
        },
      },
    }),
  },
];

/**
 * Sends a request to the clients that have called `MONITOR`. As in Redis, administrative commands are left
 * out.
 */
export function feedMonitors({ words, connection }: Call, { name, flags }: RespCommand): void {
  if (flags.includes('admin')) return;
  const seconds = (calendarTimeOf(connection.service) / 1_000).toFixed(3);
  const line = simple(`${seconds}000 [${connection.db} ${connection.address}]${quote(redact(name, words))}`);
  for (const monitor of connection.server.monitors) monitor.link.push(line);
}

function quote(words: readonly string[]): string {
  let text = '';
  for (const [at, word] of words.entries()) {
    const bytesLeft = MAX_SHOWN_BYTES - text.length;
    if (bytesLeft <= 0) return `${text} "... (${words.length - at} more arguments)"`;
    const shown = word
      .slice(0, bytesLeft)
      .replace(
        /[^ -~]|["\\]/g,
        (char) => ESCAPES[char] ?? `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`,
      );
    text += ` "${shown}${word.length > bytesLeft ? `... (${word.length - bytesLeft} more bytes)` : ''}"`;
  }
  return text;
}

function getSlowLog({ words, connection }: Call): string {
  const [, , given = String(DEFAULT_SLOW_COUNT), ...more] = words;
  if (more.length > 0)
    return failure(
      `ERR unknown subcommand or wrong number of arguments for '${words[1]}'. Try SLOWLOG HELP.`,
    );
  if (!/^(?:-1|\d{1,18})$/.test(given)) return failure('ERR count should be greater than or equal to -1');
  const { entries } = connection.server.slowLog;
  return array(entries.slice(0, given === '-1' ? undefined : Number(given)).map(encodeSlowLogEntry));
}

function encodeSlowLogEntry({ id, time, ms, words, address, clientName }: SlowCommand): string {
  return array([
    integer(id),
    integer(Math.floor(time / 1_000)),
    integer(Math.round(ms * 1_000)),
    array((JSON.parse(words) as string[]).map(bulk)),
    bulk(address),
    bulk(clientName),
  ]);
}
