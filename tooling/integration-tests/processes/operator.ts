import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import type { Cluster } from './cluster.ts';
import type { ClusterNode } from './cluster-node.ts';
import { PROGRAM } from './program.ts';

/** The result of a CLI command. */
export interface CommandResult {
  readonly code: number;
  readonly out: string;
  readonly error: string;
}

/** The fields of `smalti members --json` that tests use. */
export interface MembersOutput {
  readonly id: string;
  readonly leader: string | null;
  readonly members: readonly {
    readonly id: string;
    readonly incarnation: string;
    readonly role: string;
    readonly preference: string;
  }[];
}

const TOKEN = 'token-of-the-operator';
/** The time limit for a command, in milliseconds. Commands normally exit long before it. */
const COMMAND_TIMEOUT_MS = 60_000;

/** Writes the admin token that the nodes and the operator share, and returns the flags for the nodes. */
export function tokenFlags(directory: string): string[] {
  const file = join(directory, 'admin.token');
  writeFileSync(file, `${TOKEN}\n`, { mode: 0o600 });
  return ['--admin-token-file', file];
}

/** An operator who uses only the CLI. */
export class Operator {
  readonly #cluster: Cluster;
  readonly #program: string;

  constructor(cluster: Cluster, program = PROGRAM) {
    this.#cluster = cluster;
    this.#program = program;
  }

  /**
   * Runs a command against `nodes`, by default all running nodes. An empty list passes no node. Never
   * rejects.
   */
  run(words: readonly string[], nodes: readonly ClusterNode[] = this.#runningNodes): Promise<CommandResult> {
    const http = nodes.map((node) => node.http).join(',');
    const args = [this.#program, ...words, ...(nodes.length === 0 ? [] : ['--http', http])];
    const env = { ...process.env, SMALTI_TOKEN: TOKEN };
    return new Promise((resolve) => {
      execFile(process.execPath, args, { env, timeout: COMMAND_TIMEOUT_MS }, (failure, out, error) => {
        const code = failure === null ? 0 : typeof failure.code === 'number' ? failure.code : -1;
        resolve({ code, out, error });
      });
    });
  }

  /** @throws Error unless the command exits with 0. */
  async mustRun(...words: string[]): Promise<string> {
    const { code, out, error } = await this.run(words);
    if (code !== 0) throw new Error(`smalti ${words.join(' ')} ended with ${code}: ${error}`);
    return out;
  }

  async members(): Promise<MembersOutput> {
    return JSON.parse(await this.mustRun('members', '--json')) as MembersOutput;
  }

  /** Resolves when the first node queried reports exactly these roles, such as `n1 voter, n2 learner`. */
  async untilRoles(roles: string, timeoutMs?: number): Promise<MembersOutput> {
    let last = '';
    const probe = async (): Promise<MembersOutput | false> => {
      const output = await this.members();
      last = output.members.map(({ id, role }) => `${id} ${role}`).join(', ');
      if (last !== roles) throw new Error(last);
      return output;
    };
    return until(`members are ${roles}`, probe, timeoutMs);
  }

  get #runningNodes(): ClusterNode[] {
    return this.#cluster.nodes.filter((node) => node.alive);
  }
}
