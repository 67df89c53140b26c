import { type ChildProcess, fork } from 'node:child_process';
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Cluster, freePort } from '@smalti/integration-tests/processes';
import type { Api as Api2 } from '../released/0.2.0/library/member.ts';
import type { Api as Api3 } from '../released/0.3.0/library/member.ts';
import type { Api as Api4 } from '../released/0.4.0/library/member.ts';
import type { Api as Api5 } from '../released/0.5.0/library/member.ts';
import type { Api as Api6 } from '../released/0.6.0/library/member.ts';
import type { Api as Api7 } from '../released/0.7.0/library/member.ts';
import type { Api as Api8 } from '../released/0.8.0/library/member.ts';
import type { Api as Api9 } from '../released/0.9.0/library/member.ts';
import { findRelease, RELEASES, type Release, recordedFile, releasedPackage } from './released.ts';

type Functions = Readonly<Record<string, (...args: never[]) => unknown>>;

/** A copy of a library program. Its place decides which code `import 'smalti'` resolves to. */
export interface Program<Api extends Functions> {
  readonly path: string;
  /** This field only carries the type of the program's functions. */
  readonly api?: Api;
}

/** Describes the program that uses what release `version` added to the library. */
function libraryProgram<Api extends Functions>(version: string) {
  return {
    today: { path: recordedFile(findRelease(version), 'library/member.ts') } as Program<Api>,
    /**
     * Copies the program, and the others that it imports, to a folder where `import 'smalti'` resolves
     * to `release`.
     */
    on(release: Release, scratch: string): Program<Api> {
      const folder = releasedPackage(release, scratch);
      for (const each of RELEASES) {
        const [from, to] = [recordedFile(each, 'library'), join(folder, each.version, 'library')];
        if (existsSync(from) && !existsSync(to)) cpSync(from, to, { recursive: true });
      }
      return { path: join(folder, version, 'library', 'member.ts') };
    },
  };
}

export const LIBRARY_0_2 = libraryProgram<Api2>('0.2.0');
export const LIBRARY_0_3 = libraryProgram<Api3>('0.3.0');
export const LIBRARY_0_4 = libraryProgram<Api4>('0.4.0');
export const LIBRARY_0_5 = libraryProgram<Api5>('0.5.0');
export const LIBRARY_0_6 = libraryProgram<Api6>('0.6.0');
export const LIBRARY_0_7 = libraryProgram<Api7>('0.7.0');
export const LIBRARY_0_8 = libraryProgram<Api8>('0.8.0');
export const LIBRARY_0_9 = libraryProgram<Api9>('0.9.0');

interface Reply {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: string;
}

/** A child process that runs a library program. */
export class LibraryProcess<Api extends Functions = Api2> implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #whenExited: Promise<void>;
  readonly #pendingCalls = new Map<number, (reply: Omit<Reply, 'id'>) => void>();
  #nextId = 0;
  #stderr = '';

  constructor({ path }: Program<Api>) {
    this.#child = fork(path, { execArgv: [], stdio: ['ignore', 'ignore', 'pipe', 'ipc'] });
    this.#child.stderr?.on('data', (data) => {
      this.#stderr += data;
    });
    this.#child.on('message', (reply: Reply) => this.#pendingCalls.get(reply.id)?.(reply));
    this.#whenExited = new Promise((resolve) => {
      this.#child.once('close', (code, signal) => {
        for (const settle of this.#pendingCalls.values())
          settle({ error: `the process exited with ${code ?? signal}` });
        resolve();
      });
    });
  }

  /** Starts a process that joins a cluster of servers as an observer. */
  static async observe(program: Program<Api2>, cluster: Cluster, id: string): Promise<LibraryProcess> {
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

  /** Starts a process that connects to the running servers of a cluster as a client. */
  static async connect<Api extends Api3 | Api4 | Api5 | Api6>(
    program: Program<Api>,
    cluster: Cluster,
  ): Promise<LibraryProcess<Api>> {
    const client = new LibraryProcess(program);
    try {
      const addresses = cluster.nodes.filter((node) => node.alive).map((node) => node.http);
      await (client as LibraryProcess<Pick<Api4, 'connect'>>).call('connect', addresses);
      return client;
    } catch (error) {
      await client.kill();
      throw error;
    }
  }

  /**
   * Calls a function of the program.
   * @throws Error with the function's error and the process's stderr.
   */
  call<Name extends keyof Api>(
    name: Name,
    ...args: Parameters<Api[Name]>
  ): Promise<Awaited<ReturnType<Api[Name]>>> {
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      const settle = ({ result, error }: Omit<Reply, 'id'>): void => {
        this.#pendingCalls.delete(id);
        if (error === undefined) resolve(result as Awaited<ReturnType<Api[Name]>>);
        else reject(new Error(`${String(name)} failed: ${error}\nstderr:\n${this.#stderr}`));
      };
      this.#pendingCalls.set(id, settle);
      this.#child.send({ id, name, args }, (error) => error !== null && settle({ error: error.message }));
    });
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#whenExited;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }
}
