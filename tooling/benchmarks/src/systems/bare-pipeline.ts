/**
 * `node bare-pipeline.ts PLACE` runs one of three processes that replicate without a consensus protocol. The
 * first process always leads: it writes requests to its disk, sends them to the others, and responds once two
 * disks have them. Failures are not detected. This is an upper bound for a replicated log in Node.js.
 */
import { closeSync, constants, mkdirSync, openSync, write, writeSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EmbeddedOptions } from './embedded.ts';
import { serveLoads } from './embedded-load.ts';

/** The file is overwritten cyclically and never read. */
const FILE_BYTES = 64 * 1024 * 1024;
const HEAD_BYTES = 4;
/** The size of a follower's acknowledgement, in bytes. */
const ACK_BYTES = 8;

const { index, ports, directory } = JSON.parse(process.argv[2] ?? '{}') as EmbeddedOptions;
mkdirSync(directory, { recursive: true });
const logPath = join(directory, 'log');
// Preallocate the file, so that writes change no metadata.
const createdFd = openSync(logPath, 'w');
writeSync(createdFd, Buffer.alloc(FILE_BYTES));
closeSync(createdFd);
const logFd = openSync(logPath, constants.O_RDWR | constants.O_DSYNC);

/** Persists bytes one write at a time. Data that arrives during a write is batched into the next. */
class BatchingWriter {
  readonly #onDurable: (bytes: number) => void;
  #waiting: Buffer[] = [];
  #isWriting = false;
  #offset = 0;
  #writtenBytes = 0;

  /** @param done receives the total number of bytes persisted so far. */
  constructor(done: (bytes: number) => void) {
    this.#onDurable = done;
  }

  append(bytes: Buffer): void {
    this.#waiting.push(bytes);
    if (!this.#isWriting) this.#writeNext();
  }

  #writeNext(): void {
    const bytes = this.#waiting.length === 1 ? (this.#waiting[0] as Buffer) : Buffer.concat(this.#waiting);
    this.#waiting = [];
    if (this.#offset + bytes.length > FILE_BYTES) this.#offset = 0;
    this.#isWriting = true;
    write(logFd, bytes, 0, bytes.length, this.#offset, (error) => {
      if (error !== null) throw error;
      this.#offset += bytes.length;
      this.#writtenBytes += bytes.length;
      this.#isWriting = false;
      if (this.#waiting.length > 0) this.#writeNext();
      this.#onDurable(this.#writtenBytes);
    });
  }
}

/** Persists what the leader sends, and acknowledges the number of durable bytes. */
function runFollower(): void {
  createServer((socket) => {
    socket.setNoDelay(true);
    const disk = new BatchingWriter((bytes) => {
      const word = Buffer.alloc(ACK_BYTES);
      word.writeDoubleLE(bytes);
      socket.write(word);
    });
    socket.on('data', (chunk: Buffer) => disk.append(chunk));
  }).listen(ports[index], '127.0.0.1');
  serveLoads(false, () => Promise.reject(new Error('this node is not the leader')));
}

async function connectWithRetry(port: number): Promise<Socket> {
  for (;;) {
    const socket = connect({ host: '127.0.0.1', port });
    const reached = await new Promise<boolean>((resolve) => {
      socket.once('connect', () => resolve(true));
      socket.once('error', () => resolve(false));
    });
    if (reached) return socket.setNoDelay(true);
    await sleep(10);
  }
}

/** A batch that is waiting to become durable on a second disk. */
interface Batch {
  readonly end: number;
  readonly answers: readonly (() => void)[];
}

async function runLeader(): Promise<void> {
  /** The durable bytes on each of the three disks. */
  const held = [0, 0, 0];
  const batches: Batch[] = [];
  const count = (disk: number, bytes: number): void => {
    held[disk] = bytes;
    const majority = held.toSorted((a, b) => a - b)[1] ?? 0;
    while (batches.length > 0 && (batches[0] as Batch).end <= majority) {
      for (const answer of (batches.shift() as Batch).answers) answer();
    }
  };
  const disk = new BatchingWriter((bytes) => count(0, bytes));
  const followers = await Promise.all(ports.slice(1).map(connectWithRetry));
  for (const [i, socket] of followers.entries()) {
    let rest: Buffer = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      const words = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      const whole = words.length - (words.length % ACK_BYTES);
      // Acknowledgements are cumulative, so only the newest matters.
      if (whole > 0) count(i + 1, words.readDoubleLE(whole - ACK_BYTES));
      rest = words.subarray(whole);
    });
  }
  let commands: Uint8Array[] = [];
  let answers: (() => void)[] = [];
  let end = 0;
  /** Runs at the end of an event loop turn, and batches everything that arrived during that turn. */
  const flush = (): void => {
    const parts = commands.flatMap((command) => {
      const head = Buffer.allocUnsafe(HEAD_BYTES);
      head.writeUInt32LE(command.length);
      return [head, command];
    });
    const bytes = Buffer.concat(parts);
    end += bytes.length;
    batches.push({ end, answers });
    [commands, answers] = [[], []];
    for (const socket of followers) socket.write(bytes);
    disk.append(bytes);
  };
  const execute = (command: Uint8Array): Promise<void> =>
    new Promise((resolve) => {
      if (commands.length === 0) setImmediate(flush);
      commands.push(command);
      answers.push(resolve);
    });
  serveLoads(true, execute);
}

if (index === 0) await runLeader();
else runFollower();
