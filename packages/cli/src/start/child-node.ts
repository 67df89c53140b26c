import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, createWriteStream, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { StartStage } from '@smalti/node/internal';
import { type ImportedFile, watchedEnvironment } from '../local-cluster/import-reports.ts';
import {
  type DemoRequest,
  isNodeMessage,
  type NodeMessage,
  type ParentMessage,
} from '../local-cluster/ipc-messages.ts';
import type { NodeLayout } from '../local-cluster/layout.ts';

/** Receives the events of a child node. */
export interface NodeListener {
  /** The node's state has changed. */
  changed(): void;
  /** The node has made progress in a slow startup stage. */
  advanced(): void;
  /** A user of the node's dashboard has sent a request for `start`. */
  requested(request: DemoRequest): void;
  /** Receives the events that a node has only under `--watch`. */
  readonly watch?:
    | {
        /** The application depends on this file. */
        imported(file: ImportedFile): void;
        /** The node has written this line, which is in its log file too. */
        printed(line: string): void;
      }
    | undefined;
}

/**
 * A node in a child process. It stops whenever this process exits, for any reason, because its IPC channel
 * closes.
 */
export class ChildNode {
  readonly place: NodeLayout;
  readonly #process: ChildProcess;
  /** Resolves with the reason once the process has exited. */
  readonly ended: Promise<string>;
  online = false;
  alive = true;
  /** The reason why the node is not online, as far as it is known. */
  waitsFor = 'it is starting';
  /** The progress of a slow startup stage; null if there is none. */
  stage: StartStage | null = null;
  /** The cluster id that the node reported when it came online. */
  cluster: string | null = null;
  /** True if the group has removed the node, so that its exit is expected. */
  removed = false;
  /** True while the process is suspended. */
  paused = false;
  /** True while the node is isolated from its peers. */
  cutOff = false;
  #failure: string | null = null;
  /** Windows has no SIGSTOP, and terminates a process at once whichever signal is sent. */
  readonly #supportsSignals = process.platform !== 'win32';

  constructor(place: NodeLayout, command: readonly string[], listener: NodeListener) {
    this.place = place;
    const { watch } = listener;
    const log = openSync(place.log, 'a', 0o600);
    try {
      const [program = process.execPath, ...args] = command;
      const output = watch ? 'pipe' : log;
      this.#process = spawn(program, args, {
        env: watch ? watchedEnvironment() : process.env,
        stdio: [this.#supportsSignals ? 'ignore' : 'pipe', output, output, 'ipc'],
      });
    } finally {
      closeSync(log);
    }
    if (watch) this.#copyOutput(watch.printed);
    // Ignore write errors. A write fails if the node has just exited, and `ended` reports that exit.
    this.#process.stdin?.on('error', () => {});
    this.#process.on('message', (message) => {
      if (!isNodeMessage(message)) return;
      if (message.type === 'strike' || message.type === 'write') listener.requested(message);
      else if (message.type === 'imported') watch?.imported(message);
      else if (message.type === 'stage') {
        this.stage = message.stage;
        listener.advanced();
      } else {
        this.#receive(message);
        listener.changed();
      }
    });
    this.ended = new Promise((resolve) => {
      this.#process.once('error', (error) => resolve(error.message));
      this.#process.once('exit', (code, signal) => resolve(this.#describeExit(code, signal)));
    }).then((reason) => {
      this.alive = false;
      this.online = false;
      this.stage = null;
      return String(reason);
    });
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  kill(signal: NodeJS.Signals): void {
    if (this.alive) this.#process.kill(signal);
  }

  send(message: ParentMessage): void {
    // The child may exit at any time, so send errors are ignored.
    if (this.alive && this.#process.connected) this.#process.send(message, () => {});
  }

  /** Asks the node to shut down cleanly, even if it is paused. */
  stop(): void {
    if (this.#supportsSignals) this.kill('SIGINT');
    else if (this.#process.connected) this.#process.disconnect();
    this.pause(false);
  }

  /**
   * Suspends or resumes the process. Without signals, the node blocks until a byte arrives on its standard
   * input.
   */
  pause(isPaused: boolean): void {
    if (isPaused === this.paused) return;
    this.paused = isPaused;
    if (this.#supportsSignals) this.kill(isPaused ? 'SIGSTOP' : 'SIGCONT');
    else if (isPaused) this.send({ type: 'pause' });
    else this.#process.stdin?.write('\n');
  }

  #copyOutput(onLine: (line: string) => void): void {
    // A full disk loses lines of the log file, as it does when the node writes them itself.
    const log = createWriteStream(this.place.log, { flags: 'a' }).on('error', () => {});
    this.#process.once('close', () => log.end());
    for (const input of [this.#process.stdout, this.#process.stderr]) {
      if (!input) continue;
      createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY }).on('line', (line) => {
        log.write(`${line}\n`);
        onLine(line);
      });
    }
  }

  #receive(message: Exclude<NodeMessage, DemoRequest | { readonly type: 'stage' | 'imported' }>): void {
    if (message.type === 'online') {
      this.online = message.online;
      this.cluster = message.cluster;
    } else if (message.type === 'started') this.waitsFor = 'it has no leader yet';
    else if (message.type === 'waiting') this.waitsFor = message.why;
    else {
      this.removed = message.type === 'removed';
      this.#failure = message.line;
    }
  }

  #describeExit(code: number | null, signal: NodeJS.Signals | null): string {
    if (this.#failure !== null) return this.#failure;
    return signal === null ? `exit code ${code}; see its log: ${this.place.log}` : `killed by ${signal}`;
  }
}
