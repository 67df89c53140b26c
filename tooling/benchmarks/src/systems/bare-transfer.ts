/**
 * The upper bound for moving a state: a program that receives bytes, hashes them with SHA-256, writes them
 * and syncs them. This module acts as that program when it is run with a port and a file as arguments.
 */
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import type { Measured } from '../rows/row.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { Worker } from './child.ts';

const BATCH_BYTES = 4 * 1024 * 1024;

interface Figures {
  readonly ms: number;
  readonly cpuUs: number;
}

/**
 * Sends `bytes` to each of `receivers` processes at once, and returns the time of the slowest receiver,
 * excluding its startup.
 */
export async function bareTransfer(bytes: number, operations: number, receivers = 1): Promise<Measured> {
  const directory = makeScratch();
  const batch = randomBytes(BATCH_BYTES);
  const send = async (socket: Socket): Promise<void> => {
    for (let left = bytes; left > 0; left -= BATCH_BYTES) {
      if (!socket.write(batch.subarray(0, left))) await once(socket, 'drain');
    }
    socket.end();
  };
  const server = createServer((socket) => void send(socket).catch(() => socket.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const port = String((server.address() as AddressInfo).port);
  const workers = Array.from(
    { length: receivers },
    (_, i) => new Worker(process.execPath, [import.meta.filename, port, join(directory, String(i))]),
  );
  try {
    const all = await Promise.all(workers.map((worker) => worker.next<Figures>()));
    const cpuUs = all.reduce((sum, each) => sum + each.cpuUs, 0) / operations;
    return { value: Math.max(...all.map(({ ms }) => ms)), latency: null, cpuUs, loadUs: null };
  } finally {
    await Promise.all(workers.map((worker) => worker.kill()));
    server.close();
    removeScratch(directory);
  }
}

/** Receives and hashes one batch while the previous one is written and synced. */
async function receive(port: number, path: string): Promise<Figures> {
  const file = await open(path, 'w');
  const [began, cpuBefore] = [performance.now(), process.cpuUsage()];
  const hash = createHash('sha256');
  let written: Promise<void> = Promise.resolve();
  let [batch, bytes]: [Buffer[], number] = [[], 0];
  const write = async (): Promise<void> => {
    await written;
    written = file.writev(batch).then(() => file.datasync());
    [batch, bytes] = [[], 0];
  };
  for await (const chunk of connect(port, '127.0.0.1') as AsyncIterable<Buffer>) {
    hash.update(chunk);
    batch.push(chunk);
    bytes += chunk.length;
    if (bytes >= BATCH_BYTES) await write();
  }
  if (bytes > 0) await write();
  hash.digest();
  await written;
  const { user, system } = process.cpuUsage(cpuBefore);
  const ms = performance.now() - began;
  await file.close();
  return { ms, cpuUs: user + system };
}

if (process.argv[1] === import.meta.filename) {
  const figures = await receive(Number(process.argv[2]), process.argv[3] ?? '');
  process.stdout.write(`${JSON.stringify(figures)}\n`);
}
