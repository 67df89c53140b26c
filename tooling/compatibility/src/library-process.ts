import { type ChildProcess, fork } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Cluster, freePort } from '@smalti/integration-tests/processes';
import type { Api } from '../released/0.2.0/library/member.ts';
import { findRelease, keptFile, type Release, releasedPackage } from './released.ts';

const LIBRARY = keptFile(findRelease('0.2.0'), 'library');

/** The path of the library test program in this checkout. From there, `import 'smalti'` resolves to today's code. */
export const MEMBER = join(LIBRARY, 'member.ts');

/** Copies the library test program to a folder where `import 'smalti'` resolves to the given release, and returns the path of the copy. */
export function releasedMember(release: Release, scratch: string): string {
  const folder = join(releasedPackage(release, scratch), 'library');
  cpSync(LIBRARY, folder, { recursive: true });
  return join(folder, 'member.ts');
}

interface Reply {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: string;
}

/** A child process that runs the library program. */
export class LibraryProcess implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  readonly #pending = new Map<number, (reply: Omit<Reply, 'id'>) => void>();
  #nextId = 0;
  #stderr = '';

  constructor(program: string) {
    this.#child = fork(program, { execArgv: [], stdio: ['ignore', 'ignore', 'pipe', 'ipc'] });
    this.#child.stderr?.on('data', (data) => {
      this.#stderr += data;
    });
    this.#child.on('message', (reply: Reply) => this.#pending.get(reply.id)?.(reply));
    this.#exited = new Promise((resolve) => {
      this.#child.once('close', (code, signal) => {
        for (const settle of this.#pending.values())
          settle({ error: `the process exited with ${code ?? signal}` });
        resolve();
      });
    });
  }

  /** Starts a process that joins a cluster of servers as an observer. */
  static async observe(program: string, cluster: Cluster, id: string): Promise<LibraryProcess> {
    const observer = new LibraryProcess(program);
    try {
      await observer.call('open', {
        id,
        preference: 'observer',
        data: join(cluster.directory, id),
        listen: `127.0.0.1:${await freePort()}`,
        join: cluster.nodes.filter((node) => node.alive).map((node) => node.listen),
        key: readFileSync(cluster.keyFile, 'utf8'),
      });
      return observer;
    } catch (error) {
      await observer.kill();
      throw error;
    }
  }

  /** Calls a function of the program. @throws Error with the function's error and the process's stderr. */
  call<Name extends keyof Api>(
    name: Name,
    ...args: Parameters<Api[Name]>
  ): Promise<Awaited<ReturnType<Api[Name]>>> {
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      const settle = ({ result, error }: Omit<Reply, 'id'>): void => {
        this.#pending.delete(id);
        if (error === undefined) resolve(result as Awaited<ReturnType<Api[Name]>>);
        else reject(new Error(`${name} failed: ${error}\nstderr:\n${this.#stderr}`));
      };
      this.#pending.set(id, settle);
      this.#child.send({ id, name, args }, (error) => error !== null && settle({ error: error.message }));
    });
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }
}
