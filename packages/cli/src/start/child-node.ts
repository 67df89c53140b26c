import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import type { StartStage } from '@smalti/node/internal';
import { isNodeMessage, type NodeMessage, type ParentMessage, type Wish } from '../process/index.ts';
import type { NodePlace } from './layout.ts';

/** Who hears of a node. */
export interface NodeListener {
  /** Something about it is another. */
  changed(): void;
  /** It has come farther with what takes long before it is online. */
  advanced(): void;
  /** Somebody who looks at its page wants something of `start`. */
  wished(wish: Wish): void;
}

/** One node in a process of its own. It ends when this process does, however that ends: its channel closes. */
export class ChildNode {
  readonly place: NodePlace;
  readonly #process: ChildProcess;
  /** Resolves, once the process is gone, with why. */
  readonly ended: Promise<string>;
  online = false;
  alive = true;
  /** Why it is not online, as far as it knows. */
  waitsFor = 'it is starting';
  /** How far it is with what takes long before that; null if there is nothing of the kind. */
  stage: StartStage | null = null;
  /** The cluster it belongs to, as it said when it came online. */
  cluster: string | null = null;
  /** The group has removed it: it ends, and nobody misses it. */
  removed = false;
  /** Its process is stopped. */
  paused = false;
  /** It is kept from the others. */
  cutOff = false;
  #failure: string | null = null;
  /** Windows has no SIGSTOP, and terminates a process at once whichever signal is sent. */
  readonly #hasSignals = process.platform !== 'win32';

  constructor(place: NodePlace, command: readonly string[], listener: NodeListener) {
    this.place = place;
    const log = openSync(place.log, 'a', 0o600);
    try {
      const [program = process.execPath, ...args] = command;
      this.#process = spawn(program, args, {
        stdio: [this.#hasSignals ? 'ignore' : 'pipe', log, log, 'ipc'],
      });
    } finally {
      closeSync(log);
    }
    // A write fails if the node has just exited, which `ended` reports.
    this.#process.stdin?.on('error', () => {});
    this.#process.on('message', (message) => {
      if (!isNodeMessage(message)) return;
      if (message.type === 'strike' || message.type === 'write') listener.wished(message);
      else if (message.type === 'stage') {
        this.stage = message.stage;
        listener.advanced();
      } else {
        this.#hear(message);
        listener.changed();
      }
    });
    this.ended = new Promise((resolve) => {
      this.#process.once('error', (error) => resolve(error.message));
      this.#process.once('exit', (code, signal) => resolve(this.#reason(code, signal)));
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

  tell(message: ParentMessage): void {
    // It may be gone at any time; then nobody is there to be told.
    if (this.alive && this.#process.connected) this.#process.send(message, () => {});
  }

  /** Asks the node to shut down cleanly, even if it is paused. */
  stop(): void {
    if (this.#hasSignals) this.kill('SIGINT');
    else if (this.#process.connected) this.#process.disconnect();
    this.pause(false);
  }

  /** Suspends or resumes the process. Without signals, the node blocks until a byte arrives on its standard input. */
  pause(isPaused: boolean): void {
    if (isPaused === this.paused) return;
    this.paused = isPaused;
    if (this.#hasSignals) this.kill(isPaused ? 'SIGSTOP' : 'SIGCONT');
    else if (isPaused) this.tell({ type: 'pause' });
    else this.#process.stdin?.write('\n');
  }

  #hear(message: Exclude<NodeMessage, Wish | { readonly type: 'stage' }>): void {
    if (message.type === 'online') {
      this.online = message.online;
      this.cluster = message.cluster;
    } else if (message.type === 'started') this.waitsFor = 'it hears no leader yet';
    else if (message.type === 'waiting') this.waitsFor = message.why;
    else {
      this.removed = message.type === 'removed';
      this.#failure = message.line;
    }
  }

  #reason(code: number | null, signal: NodeJS.Signals | null): string {
    if (this.#failure !== null) return this.#failure;
    return signal === null
      ? `exit code ${code}; its log tells more: ${this.place.log}`
      : `killed by ${signal}`;
  }
}
