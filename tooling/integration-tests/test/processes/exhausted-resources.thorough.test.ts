import { execFileSync } from 'node:child_process';
import { closeSync, constants, mkdtempSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { RespClient } from '@smalti/config/resp-client';
import { until } from '@smalti/config/until';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { http } from '../../processes/http.ts';
import { Program, type ProgramOptions } from '../../processes/program.ts';

let directory: string;
let resp: string;
let web: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-lacking-'));
  writeFileSync(join(directory, 'key'), 'k'.repeat(32), { mode: 0o600 });
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Starts a one-node group and waits until it is ready. */
async function start(options: ProgramOptions): Promise<Program> {
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const [listen = ''] = addresses;
  [, resp = '', web = ''] = addresses;
  const flags = { id: 'n1', listen, resp, http: web, data: join(directory, 'n1'), 'log-level': 'debug' };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const program = new Program(['node', '--bootstrap', `--key-file=${directory}/key`, ...args], options);
  await until('it is ready', async () => (await http(web, '/readyz')).status === 200);
  return program;
}

/** Creates a pipe that stays full and unread while the descriptor is open. */
function fullPipe(path: string): number {
  execFileSync('mkfifo', [path]);
  const descriptor = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  try {
    for (;;) writeSync(descriptor, 'x'.repeat(4096));
  } catch {
    return descriptor;
  }
}

/** A client that connects and does nothing more. */
function idleClient(): { readonly socket: Socket; output: string } {
  const [host = '', port] = resp.split(':');
  const client = { socket: connect(Number(port), host), output: '' };
  client.socket.on('data', (data) => {
    client.output += String(data);
  });
  client.socket.on('error', () => {});
  return client;
}

describe('a node serves clients, and stops on request', needs('linux'), () => {
  it.each(['on a full disk', 'in a pipe that nobody reads'])('with its log %s', async (where) => {
    const pipe = where.includes('pipe') ? fullPipe(join(directory, 'log')) : null;
    try {
      const program = await start({ log: pipe === null ? '/dev/full' : join(directory, 'log') });
      const client = await RespClient.connect(resp);
      expect(await client.call('SET', 'a', '1')).toBe('OK');
      client.close();
      program.signal('SIGTERM');
      expect(await program.ended).toEqual({ code: 0, signal: null });
    } finally {
      if (pipe !== null) closeSync(pipe);
    }
  });

  it('with more clients than its file descriptor limit', async () => {
    const program = await start({ log: join(directory, 'log'), descriptors: 128 });
    const client = await RespClient.connect(resp);
    const idlers = Array.from({ length: 200 }, idleClient);
    const refused = '-ERR max number of clients reached\r\n';
    await until(
      'half of them are refused',
      () => idlers.filter(({ output }) => output === refused).length > 100,
    );
    expect(program.output).toContain('refusing clients');
    // Status requests and existing connections are still served.
    expect((await http(web, '/status')).status).toBe(200);
    // Write more than one log segment, so that the node must open new files.
    const value = 'v'.repeat(1_000_000);
    for (let i = 0; i < 20; i++) expect(await client.call('SET', 'a', value)).toBe('OK');
    for (const { socket } of idlers) socket.destroy();
    client.close();
    program.signal('SIGTERM');
    expect(await program.ended).toEqual({ code: 0, signal: null });
  });
});
