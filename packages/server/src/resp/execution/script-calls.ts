import { createHash } from 'node:crypto';
import type { KvService } from '@smalti/node/internal';
import type { Call } from '../context/command.ts';
import { bulk } from '../protocol/reply.ts';
import { submit } from './writes.ts';

const PCALL_SCRIPT = 'return redis.pcall(unpack(ARGV))';
const PCALL_SCRIPT_SHA = sha1Hex(PCALL_SCRIPT);

/**
 * Sends a read as a script that calls it. The leader computes the reply, so the replicas need neither the
 * time nor the same result.
 */
export function readOnLeader(call: Call): string | null {
  return sendScript(call, {
    op: 'eval',
    mode: 'read',
    sha: PCALL_SCRIPT_SHA,
    source: PCALL_SCRIPT,
    keys: [],
    args: call.words,
  });
}

/** Sends a script to the group, and converts its reply to the connection's protocol. */
export function sendScript(
  call: Call,
  request: Extract<Parameters<typeof submit>[1], { op: 'eval' }>,
): string | null {
  const { protocol } = call.connection;
  return submit(call, request, (result, plain) => {
    if (result.kind !== 'values') return plain(result);
    const reply = result.values[0] ?? '';
    return protocol === 3 ? reply : toResp2(reply);
  });
}

/** Returns true if this node's replica of the script cache has the script. */
export function isScriptCached(service: KvService, sha: string): boolean {
  try {
    const result = service.machine.query({ op: 'scriptexists', shas: [sha] });
    return result.kind === 'values' && result.values[0] !== null;
  } catch {
    // The state is not open yet, or has a damaged chunk.
    return false;
  }
}

/**
 * Keeps the source of an `EVAL` that was refused or queued, and so may never be sent. It ignores any other
 * request.
 */
export function keepUnsentScript({ connection, words }: Call, name: string): void {
  const source = words[1];
  if ((name === 'eval' || name === 'eval_ro') && source !== undefined && connection.authenticated)
    connection.server.uncachedScripts.add(sha1Hex(source), source);
}

export function sha1Hex(source: string): string {
  return createHash('sha1').update(source, 'latin1').digest('hex');
}

/** Converts a well-formed RESP3 reply to RESP2, as Redis does for the result of a script. */
function toResp2(reply: string): string {
  let converted = '';
  for (let at = 0; at < reply.length;) {
    const type = reply.charAt(at);
    const end = reply.indexOf('\r\n', at);
    const line = reply.slice(at + 1, end);
    at = end + 2;
    if (type === '_' || (line === '-1' && (type === '$' || type === '*'))) converted += '$-1\r\n';
    else if (type === '$' || type === '=') {
      const text = reply.slice(at, at + Number(line));
      converted += bulk(type === '=' ? text.slice(4) : text);
      at += Number(line) + 2;
    } else if (type === ',' || type === '(') converted += bulk(line);
    else if (type === '#') converted += line === 't' ? ':1\r\n' : ':0\r\n';
    else if (type === '%') converted += `*${2 * Number(line)}\r\n`;
    else converted += `${type === '~' ? '*' : type}${line}\r\n`;
  }
  return converted;
}
