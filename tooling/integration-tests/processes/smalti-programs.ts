import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts } from '@smalti/config/free-port';

const PACKAGE = resolve(import.meta.dirname, '../../../packages/smalti');

/** Returns the README's example programs, in order. */
export function programsOfReadme(): readonly string[] {
  const readme = readFileSync(join(PACKAGE, 'README.md'), 'utf8');
  return [...readme.matchAll(/```[jt]s\n(.*?)```/gs)].map(([, program = '']) => program);
}

/** A process that runs a program. */
export class SmaltiProgram {
  /** The address at which peers reach the process. */
  readonly address: string;
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(place: string, child: ChildProcess) {
    this.address = place;
    this.#child = child;
    this.#lines = createInterface({ input: child.stdout as NonNullable<typeof child.stdout> })[
      Symbol.asyncIterator
    ]();
  }

  /** Returns the next line of output, or `ended` if there is none. */
  async readLine(): Promise<string> {
    const { value, done } = await this.#lines.next();
    return done === true ? 'ended' : value;
  }

  writeLine(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  /** Closes the process's input and returns its exit code. */
  async end(): Promise<number | null> {
    this.#child.stdin?.end();
    if (this.#child.exitCode === null) await once(this.#child, 'exit');
    return this.#child.exitCode;
  }
}

/**
 * Runs processes of one program that uses `import … from 'smalti'`. They receive `DATA`, `LISTEN`, `PEERS`
 * and `SMALTI_KEY` to form a group. All are killed afterwards.
 */
export async function withPrograms(
  program: string,
  count: number,
  use: (programs: readonly SmaltiProgram[]) => Promise<void>,
  env: Readonly<Record<string, string>> = {},
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-programs-'));
  const programs: SmaltiProgram[] = [];
  let errors = '';
  try {
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(PACKAGE, join(folder, 'node_modules/smalti'));
    writeFileSync(join(folder, 'program.mjs'), program);
    const places = (await freePorts(count)).map((port) => `127.0.0.1:${port}`);
    for (const [i, place] of places.entries()) {
      const own = {
        SMALTI_KEY: 'a secret that all of them have',
        DATA: join(folder, String(i)),
        LISTEN: place,
        PEERS: places.filter((other) => other !== place).join(' '),
      };
      const child = spawn(process.execPath, ['program.mjs'], {
        cwd: folder,
        env: { ...process.env, ...own, ...env },
        stdio: 'pipe',
      });
      child.stderr.on('data', (text) => {
        errors += text;
      });
      programs.push(new SmaltiProgram(place, child));
    }
    await use(programs);
  } catch (error) {
    console.error(errors);
    throw error;
  } finally {
    for (const each of programs) each.signal('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  }
}
