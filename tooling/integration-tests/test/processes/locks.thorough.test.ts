import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { freePorts } from '@smalti/config/free-port';
import { expect, it } from 'vitest';

const ROOT = resolve(import.meta.dirname, '../../../..');
const FENCE = pathToFileURL(join(ROOT, 'tooling/docs-examples/src/database/fenced-write.ts'));

/**
 * A program that writes a report on request, while it holds the lock. It keeps running afterwards, because
 * the other processes need it for a majority.
 */
const PROGRAM = `
import { DatabaseSync } from 'node:sqlite';
import { openSmalti } from 'smalti';
import { addFence, writeFenced } from '${FENCE}';
const { DATA, LISTEN: listen, PEERS, KEY: key, DATABASE } = process.env;
const smalti = await openSmalti({ data: DATA, listen, peers: PEERS.split(' '), key });
const database = new DatabaseSync(DATABASE, { timeout: 5_000 });
addFence(database);
await smalti.lock('report', { ttlMs: 1_000 }).run(async ({ token }) => {
  console.log('has the lock');
  for await (const _ of process.stdin);
  try {
    writeFenced(database, token, () => database.prepare('INSERT INTO reports VALUES (?)').run(listen));
    console.log('has written');
  } catch (error) {
    console.log(error.message);
  }
}).catch((error) => {
  if (error.code !== 'LOCK_LOST') throw error;
});
`;

/** A process and its output. */
interface Reporter {
  readonly place: string;
  readonly child: ChildProcess;
  readonly lines: AsyncIterator<string>;
}

async function readLine({ lines }: Reporter): Promise<string> {
  const { value, done } = await lines.next();
  return done === true ? 'ended' : value;
}

it('a process that was paused while it held a lock writes nothing when it resumes', {
  timeout: 60_000,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-locks-'));
  const file = join(folder, 'reports.db');
  const database = new DatabaseSync(file);
  const reporters: Reporter[] = [];
  try {
    database.exec('CREATE TABLE reports (place TEXT)');
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(join(ROOT, 'packages/smalti'), join(folder, 'node_modules/smalti'));
    writeFileSync(join(folder, 'program.mjs'), PROGRAM);
    const places = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    for (const [i, place] of places.entries()) {
      const env = {
        ...process.env,
        KEY: 'a secret that all of them have',
        DATA: join(folder, String(i)),
        LISTEN: place,
        PEERS: places.filter((other) => other !== place).join(' '),
        DATABASE: file,
      };
      const child = spawn(process.execPath, ['program.mjs'], {
        cwd: folder,
        env,
        stdio: ['pipe', 'pipe', 'inherit'],
      });
      const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
      reporters.push({ place, child, lines });
    }
    const output = new Map(reporters.map((each) => [each, readLine(each)]));
    const next = async (): Promise<Reporter> => {
      const holder = await Promise.race([...output].map(([each, line]) => line.then(() => each)));
      expect(await output.get(holder)).toBe('has the lock');
      output.delete(holder);
      return holder;
    };
    const first = await next();
    first.child.kill('SIGSTOP');
    const second = await next();
    second.child.stdin?.end();
    expect(await readLine(second)).toBe('has written');
    first.child.kill('SIGCONT');
    first.child.stdin?.end();
    expect(await readLine(first)).toBe('a newer holder has the lock');
    const third = await next();
    third.child.stdin?.end();
    expect(await readLine(third)).toBe('has written');
    const written = database.prepare('SELECT place FROM reports').all();
    expect(written.map(({ place }) => place)).toEqual([second.place, third.place]);
  } finally {
    for (const { child } of reporters) child.kill('SIGKILL');
    database.close();
    rmSync(folder, { recursive: true, force: true });
  }
});
