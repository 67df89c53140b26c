import { connect } from 'node:net';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import type { Endpoint } from '../load/load-task.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { Child, untilServed } from './child.ts';

/** A system that accepts commands, with any number of processes. */
export interface Server {
  readonly endpoint: Endpoint;
  readonly pids: readonly number[];
  close(): Promise<void>;
}

async function isListening(port: number): Promise<boolean> {
  const socket = connect({ host: '127.0.0.1', port });
  try {
    await new Promise((resolve, reject) => {
      socket.once('connect', resolve);
      socket.once('error', reject);
    });
    return true;
  } finally {
    socket.destroy();
  }
}

async function waitForServer(port: number, child: Child, directory: string | null): Promise<Server> {
  const close = async (): Promise<void> => {
    await child.kill();
    if (directory !== null) removeScratch(directory);
  };
  try {
    await untilServed('a server', [child], () => isListening(port));
  } catch (error) {
    await close();
    throw error;
  }
  return { endpoint: { protocol: 'resp', port }, pids: [child.pid], close };
}

/** Starts a single, unreplicated Redis that fsyncs each write before it replies. */
export async function startRedis(...flags: readonly string[]): Promise<Server> {
  const [port = 0] = await freePorts(1);
  const directory = makeScratch();
  const place = ['--bind', '127.0.0.1', '--port', String(port), '--dir', directory];
  const durable = ['--appendonly', 'yes', '--appendfsync', 'always', '--save', ''];
  return waitForServer(port, new Child('redis-server', [...place, ...durable, ...flags]), directory);
}

/** Starts a process that sends a fixed reply to each request of `requestBytes`. */
export function startBareServer(requestBytes: number, reply: Buffer): Promise<Server> {
  return startServerProgram(
    join(import.meta.dirname, 'bare-server.ts'),
    String(requestBytes),
    reply.toString('latin1'),
  );
}

/** Starts a Node.js program that takes its port as the first argument. */
export async function startServerProgram(program: string, ...args: readonly string[]): Promise<Server> {
  const [port = 0] = await freePorts(1);
  return waitForServer(port, new Child(process.execPath, [program, String(port), ...args]), null);
}
