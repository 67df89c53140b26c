/*
 * A config module, and the handlers and plugins that it provides, run in the command's process. Whatever they
 * print would land in the middle of a backup, a dump or a JSON document. This file reserves standard output
 * for the command's result, and sends their output to standard error.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

type WriteCallback = (error?: Error | null) => void;
type Write = (data: string | Uint8Array, done: WriteCallback) => unknown;

/** The device and the inode of a file. */
export interface FileId {
  readonly dev: number;
  readonly ino: number;
}

/**
 * The relay writes each message to its standard output, and replies with the error code or null. It leaves
 * signals to the command, and exits when the command does.
 */
const RELAY_PROGRAM = `
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
const reply = (error) => process.send(error ? String(error.code) : null, () => {});
process.stdout.on('error', () => {});
process.on('message', (data) => process.stdout.write(data, reply));
reply();
`;

/** The standard output of a command that prints a result. */
export class ResultStream {
  readonly isTTY = process.stdout.isTTY === true;
  readonly fd = 1;
  /** The file behind standard output, once descriptor 1 no longer refers to it. */
  movedFile: FileId | undefined;
  #write: Write = process.stdout.write.bind(process.stdout);
  #lastWrite = Promise.resolve();

  write(data: string | Uint8Array, done?: WriteCallback): void {
    this.#lastWrite = new Promise((resolve) => {
      this.#write(data, (error) => {
        done?.(error);
        resolve();
      });
    });
  }

  /**
   * Keeps all other code away from standard output, unless that is a terminal. Call it before the first
   * write.
   * @param guardsDescriptor true to also divert direct writes to descriptor 1, such as those of a child
   * process or a logger's thread. That takes a second process.
   */
  async reserve(guardsDescriptor: boolean): Promise<void> {
    if (this.isTTY) return;
    const { stdout, stderr } = process;
    // A writer would wait in vain for the event `drain` of standard output, so it is never asked to.
    const write = (...args: unknown[]): boolean => {
      Reflect.apply(stderr.write, stderr, args);
      return true;
    };
    Object.assign(stdout, { write, fd: stderr.fd });
    // Windows does not let a process close its standard descriptors.
    if (guardsDescriptor && process.platform !== 'win32') await this.#moveToRelay();
  }

  /** Waits until the reader has taken the whole result, and passes on the diverted output. */
  async flush(): Promise<void> {
    await this.#lastWrite;
    if (this.movedFile !== undefined) process.stderr.write(readFromStart(this.fd));
  }

  /**
   * Node.js cannot duplicate a descriptor, so a child process inherits standard output, and descriptor 1 is
   * reopened as an unlinked file. Nothing changes if this process may not create both.
   */
  async #moveToRelay(): Promise<void> {
    const path = join(tmpdir(), `smalti-${randomUUID()}`);
    try {
      closeSync(openSync(path, 'wx', 0o600));
    } catch {
      return;
    }
    const relay = await startRelay().catch(() => null);
    if (relay !== null) {
      this.#write = connectTo(relay);
      this.movedFile = fstatSync(this.fd);
      closeSync(this.fd);
      // A new file gets the lowest free descriptor.
      openSync(path, 'a+');
    }
    unlinkSync(path);
  }
}

function readFromStart(fd: number): Uint8Array {
  const bytes = new Uint8Array(fstatSync(fd).size);
  return bytes.subarray(0, readSync(fd, bytes, 0, bytes.length, 0));
}

function startRelay(): Promise<ChildProcess> {
  return new Promise((resolve, reject) => {
    const relay = spawn(process.execPath, ['-e', RELAY_PROGRAM], {
      // A preloaded module could print too.
      env: { ...process.env, NODE_OPTIONS: '' },
      stdio: ['ignore', 'inherit', 'ignore', 'ipc'],
      serialization: 'advanced',
    });
    relay.on('error', reject).once('exit', reject);
    relay.once('message', () => resolve(relay));
  });
}

/** The relay keeps this process alive only while a write awaits its reply. */
function connectTo(relay: ChildProcess): Write {
  const pending: WriteCallback[] = [];
  const settle = (code: unknown): void => {
    pending.shift()?.(code === null ? null : Object.assign(new Error(`write ${code}`), { code }));
    if (pending.length === 0) relay.channel?.unref();
  };
  const failAll = (): void => {
    while (pending.length > 0) settle('EIO');
  };
  relay.on('message', settle).on('disconnect', failAll).unref();
  relay.channel?.unref();
  return (data, done) => {
    pending.push(done);
    relay.channel?.ref();
    relay.send(data, (error) => error && failAll());
  };
}
