import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeBase } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import type { NodeStatus } from './cluster-node.ts';
import { http } from './http.ts';
import { type Exit, Program } from './program.ts';

/** True while a process with this pid exists. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

/** A directory in which to run `smalti start`. Each run has its own process group, as in a terminal. */
export class StartFixture implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'smalti-start-'));
  readonly data = join(this.directory, 'data');
  readonly basePort: number;
  readonly nodes: number;
  readonly #programs: Program[] = [];

  private constructor(base: number, nodes: number) {
    this.basePort = base;
    this.nodes = nodes;
  }

  static async create(nodes = 3): Promise<StartFixture> {
    return new StartFixture(await freeBase(nodes), nodes);
  }

  resp(i: number): string {
    return `127.0.0.1:${this.basePort + i}`;
  }

  http(i: number): string {
    return `127.0.0.1:${this.basePort + 1_000 + i}`;
  }

  launch(more: readonly string[] = []): Program {
    const log = join(this.directory, `start-${this.#programs.length + 1}.log`);
    const args = ['start', '--base-port', String(this.basePort), '--data', this.data, ...more];
    const program = new Program(args, { log, ownGroup: true });
    this.#programs.push(program);
    return program;
  }

  /** Resolves with the program's last line of output, `ready …`. */
  async ready(program: Program): Promise<string> {
    return until('start says ready', () => {
      const line = program.output.split('\n').find((each) => each.startsWith('ready '));
      if (line === undefined && program.exit !== null) throw new Error(`it has ended: ${program.output}`);
      return line;
    });
  }

  async statuses(): Promise<NodeStatus[]> {
    const numbers = Array.from({ length: this.nodes }, (_, i) => i + 1);
    const answers = await Promise.all(numbers.map((i) => http(this.http(i), '/status')));
    return answers.map(({ body }) => JSON.parse(body) as NodeStatus);
  }

  async pids(): Promise<number[]> {
    return (await this.statuses()).map(({ pid }) => pid);
  }

  /** Sends SIGINT to the whole process group, as Ctrl-C does. Returns the exit status of `smalti start`. */
  async interrupt(program: Program): Promise<Exit> {
    program.signal('SIGINT');
    return program.ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.kill()));
    if (process.env.SMALTI_KEEP === undefined) rmSync(this.directory, { recursive: true, force: true });
  }
}
