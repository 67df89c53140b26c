import { inspect } from 'node:util';
import { printable } from '@smalti/node/internal';

/** The number of the level `warn` in a log line. */
const WARN_LEVEL = 40;
/** Matches the frames of Smalti and Node.js, which would hide the application's few. */
const INTERNAL_FRAME_PATTERN = /\n +at .*(?:[\\/]node_modules[\\/]@?smalti[\\/]|[( ]node:|evalmachine\.).*/g;

/**
 * Formats a line of a node's output for `smalti start --watch`, or returns null to omit the line. The
 * application's output is always printed. Of the node's log, only warnings and errors are printed, which
 * include the handlers' exceptions.
 * @param isStopping true if all nodes are stopping. Their warnings about each other are expected then.
 */
export function formatNodeOutput(id: string, line: string, isStopping: boolean): string | null {
  // The supervisor prints a fatal error as the reason for the node's exit.
  if (/^smalti: [A-Z_]+ /.test(line)) return null;
  const { node, level, time: _, msg, ...fields } = parseObject(line);
  if (node !== id || typeof level !== 'number') return `${id}  ${line}\n`;
  if (level < WARN_LEVEL || (level === WARN_LEVEL && isStopping)) return null;
  let text = `${level === WARN_LEVEL ? 'warning' : 'error'}: ${printable(String(msg))}`;
  let stacks = '';
  for (const [name, value] of Object.entries(fields)) {
    const stack: unknown = name === 'stack' ? value : Object(value).stack;
    if (typeof stack === 'string') stacks += `\n${stack.replace(INTERNAL_FRAME_PATTERN, '')}`;
    else text += ` ${name}=${inspect(value, { breakLength: Number.POSITIVE_INFINITY })}`;
  }
  // A stack starts with its error's message, which the log message may be too.
  text += stacks.replace(`\n${String(msg)}\n`, '\n');
  return text
    .split('\n')
    .map((each) => `${id}  ${printable(each)}\n`)
    .join('');
}

function parseObject(line: string): Record<string, unknown> {
  try {
    return line.startsWith('{') ? JSON.parse(line) : {};
  } catch {
    return {};
  }
}
