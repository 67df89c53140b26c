import { rmSync } from 'node:fs';
import { until } from '@smalti/config/until';
import { http } from './http.ts';
import { type Exit, PROGRAM, Program } from './program.ts';

/** A node's addresses and directories. */
export interface NodeLocation {
  readonly id: string;
  readonly host: string;
  readonly ports: { readonly resp: number; readonly http: number; readonly listen: number };
  readonly data: string;
  readonly log: string;
  readonly namespace: string | null;
  readonly env: Readonly<Record<string, string>>;
  /** False if the node does not listen on its Redis port. */
  readonly redis?: boolean;
}

/** The fields of `GET /status` that tests use. */
export interface NodeStatus {
  readonly id: string;
  readonly incarnation: string;
  readonly cluster: string | null;
  readonly group: string;
  readonly pid: number;
  readonly role: string;
  readonly term: number;
  readonly leader: string | null;
  readonly committed: number;
  readonly applied: number;
  readonly log: { readonly first: number; readonly last: number };
  readonly online: boolean;
  readonly voter: boolean;
  readonly trouble: string | null;
  readonly machineVersion: { readonly inForce: number; readonly newest: number };
  readonly activation: { readonly inForce: number };
  readonly doubt: boolean;
  readonly bonds: readonly { readonly id: string; readonly incarnation: string }[];
  readonly refusals: readonly { readonly code: string; readonly detail: string }[];
  readonly members: readonly {
    readonly id: string;
    readonly incarnation: string;
    readonly role: string;
    /** On the leader: the highest index known to be durable on this member. */
    readonly match: number | null;
  }[];
  readonly sync: {
    readonly session: { readonly strategy: string; readonly verified: number } | null;
    readonly failure: { readonly message: string } | null;
    readonly totals: {
      readonly sessions: number;
      readonly done: number;
      readonly entries: number;
      readonly bySource: Readonly<Record<string, number>>;
    };
  } | null;
  readonly checkpoints: {
    readonly kept: readonly {
      readonly marker: number;
      readonly root: string;
      readonly bytes: number;
      readonly agreed: boolean;
    }[];
  } | null;
  readonly archive?: { readonly logIndex: number | null } | null;
  readonly digest: { readonly index: number; readonly sha256: string } | null;
}

/** One node: its addresses and directories, and its current process. */
export class ClusterNode {
  readonly location: NodeLocation;
  /** The program to launch. Mixed-version tests set another build or release. */
  program = PROGRAM;
  readonly #flags: readonly string[];
  #program: Program | null = null;

  /** @param flags the flags other than the addresses and directories in `location`. */
  constructor(location: NodeLocation, flags: readonly string[]) {
    this.location = location;
    this.#flags = flags;
  }

  get id(): string {
    return this.location.id;
  }

  get resp(): string {
    return `${this.location.host}:${this.location.ports.resp}`;
  }

  get http(): string {
    return `${this.location.host}:${this.location.ports.http}`;
  }

  get listen(): string {
    return `${this.location.host}:${this.location.ports.listen}`;
  }

  get alive(): boolean {
    return this.#program !== null && this.#program.exit === null;
  }

  get pid(): number {
    return this.#launchedProgram.pid;
  }

  /** The output of all of the node's processes. */
  get output(): string {
    return this.#launchedProgram.output;
  }

  /** Resolves when the node's process ends. */
  get ended(): Promise<Exit> {
    return this.#launchedProgram.ended;
  }

  get #launchedProgram(): Program {
    if (this.#program === null) throw new Error(`${this.id} was never launched`);
    return this.#program;
  }

  launch(more: readonly string[] = []): void {
    if (this.alive) throw new Error(`${this.id} is running`);
    const { id, data, log, namespace, env } = this.location;
    const resp = this.location.redis === false ? [] : ['--resp', this.resp];
    const places = ['--id', id, ...resp, '--http', this.http, '--listen', this.listen];
    const args = ['node', ...places, '--data', data, ...this.#flags, ...more];
    this.#program = new Program(args, { program: this.program, log, namespace, env });
  }

  /** Sends SIGKILL and waits for the process to exit. */
  async kill(): Promise<void> {
    if (this.alive) await this.#launchedProgram.kill();
  }

  pause(): void {
    this.#launchedProgram.signal('SIGSTOP');
  }

  resume(): void {
    this.#launchedProgram.signal('SIGCONT');
  }

  /** Sends SIGTERM and returns the exit status. */
  async stop(): Promise<Exit> {
    this.#launchedProgram.signal('SIGTERM');
    return this.#launchedProgram.ended;
  }

  /** Deletes the node's data. */
  wipe(): void {
    if (this.alive) throw new Error(`${this.id} is running`);
    rmSync(this.location.data, { recursive: true });
  }

  async status(query = '', timeoutMs = 2_000): Promise<NodeStatus> {
    const { status, body } = await http(this.http, `/status${query}`, { timeoutMs });
    if (status !== 200) throw new Error(`${this.id} answers ${status}: ${body}`);
    return JSON.parse(body) as NodeStatus;
  }

  /** Resolves when `/readyz` reports that the node is in its group. */
  async ready(limitMs?: number): Promise<void> {
    await until(
      `${this.id} is ready`,
      async () => {
        if (!this.alive) throw new Error(`${this.id} has exited; its output: ${this.output.slice(-2_000)}`);
        const { status, body } = await http(this.http, '/readyz');
        if (status !== 200 || !body.includes('"ready"')) throw new Error(body);
        return true;
      },
      limitMs,
    );
  }
}
