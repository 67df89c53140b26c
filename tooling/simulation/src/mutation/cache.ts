import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, globSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../files.ts';

const FOLDER = join(ROOT, 'node_modules/.cache/smalti-drawn');

/** Persists values between runs of the command, appending one line per value. */
export class Cache<T> {
  readonly #path: string;
  readonly #values: T[];

  constructor(name: string) {
    this.#path = join(FOLDER, `${name}.jsonl`);
    const lines = existsSync(this.#path) ? readFileSync(this.#path, 'utf8').split('\n') : [];
    // An interrupted run may have left a partial line.
    this.#values = lines.flatMap((line) => (line.endsWith('}') ? [JSON.parse(line) as T] : []));
  }

  get values(): readonly T[] {
    return this.#values;
  }

  add(value: T): void {
    mkdirSync(FOLDER, { recursive: true });
    appendFileSync(this.#path, `${JSON.stringify(value)}\n`);
    this.#values.push(value);
  }
}

/** Returns a path in the cache folder for a temporary file. */
export function tempPath(name: string): string {
  mkdirSync(FOLDER, { recursive: true });
  return join(FOLDER, name);
}

/** Hashes the contents of the files that match the patterns, relative to the repository root. */
export function hashFiles(...patterns: readonly string[]): string {
  const hash = createHash('sha256');
  for (const file of globSync(patterns, { cwd: ROOT }).sort())
    hash.update(file).update(readFileSync(join(ROOT, file)));
  return hash.digest('hex').slice(0, 16);
}
