import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts } from './ports.ts';

const PACKAGE = resolve(import.meta.dirname, '../../../packages/smalti');

/** What the README has as programs, in their order. */
export function programsOfReadme(): readonly string[] {
  const readme = readFileSync(join(PACKAGE, 'README.md'), 'utf8');
  return [...readme.matchAll(/```js\n(.*?)```/gs)].map(([, program = '']) => program);
}

/** A process that runs a program. */
export class SmaltiProgram {
  /** Where the others reach it. */
  readonly place: string;
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(place: string, child: ChildProcess) {
    this.place = place;
    this.#child = child;
    this.#lines = createInterface({ input: child.stdout as NonNullable<typeof child.stdout> })[
      Symbol.asyncIterator
    ]();
  }

  /** What it says next; `ended` if that is nothing. */
  async line(): Promise<string> {
    const { value, done } = await this.#lines.next();
    return done === true ? 'ended' : value;
  }

  say(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  /** Ends its input, and gives what it ends with. */
  async end(): Promise<number | null> {
    this.#child.stdin?.end();
    if (this.#child.exitCode === null) await once(this.#child, 'exit');
    return this.#child.exitCode;
  }
}

/**
 * Processes that run the same program, with `import … from 'smalti'`, and have `DATA`, `LISTEN`, `PEERS` and `SMALTI_KEY` to form a group.
 * All are killed in the end.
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
