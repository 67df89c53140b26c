import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import { freePorts } from '@smalti/config/free-port';
import { describe, expect, it } from 'vitest';
import type { MemberCall } from '../../processes/collections-member.ts';
import { expectedTexts, hashTexts, makeItems, type WriteMode } from '../../src/four-collections.ts';

const PROGRAM = join(import.meta.dirname, '../../processes/collections-member.ts');

/** A process of a group, with collections. */
class CollectionsMember {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(options: object) {
    const env = { ...process.env, OPTIONS: JSON.stringify(options) };
    this.#child = spawn(process.execPath, [PROGRAM], { env, stdio: ['pipe', 'pipe', 'inherit'] });
    const lines: Interface = createInterface({
      input: this.#child.stdout as NonNullable<ChildProcess['stdout']>,
    });
    this.#lines = lines[Symbol.asyncIterator]();
  }

  /** Returns the process's next reply. */
  async answer(): Promise<unknown> {
    const { value, done } = await this.#lines.next();
    if (done === true) throw new Error('a process has ended');
    return JSON.parse(value);
  }

  async call(call: MemberCall): Promise<unknown> {
    this.#child.stdin?.write(`${JSON.stringify(call)}\n`);
    return await this.answer();
  }

  async close(): Promise<void> {
    this.#child.stdin?.end();
    if (this.#child.exitCode === null) await once(this.#child, 'exit');
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}

/**
 * The number of items before a process joins, and while it does. These take minutes, so they run only on
 * request.
 */
const ROWS: readonly (readonly [before: number, during: number, mode: WriteMode])[] = [
  [1, 0, 'one call'],
  [1_000, 500, 'single calls'],
  [10_000, 0, 'single calls'],
  [10_000, 5_000, 'one call'],
  [100_000, 5_000, 'one call'],
];

describe('maps, sets, vecs and queues of real processes', () => {
  it.each(ROWS)(
    '%i items and %i more by %s reach a process that joins',
    async (before, during, mode) => {
      const folder = mkdtempSync(join(tmpdir(), 'smalti-collections-'));
      const all: CollectionsMember[] = [];
      const open = (listen: string, how: object): CollectionsMember => {
        const data = join(folder, String(all.length));
        const member = new CollectionsMember({ data, listen, key: 'a secret that all of them have', ...how });
        all.push(member);
        return member;
      };
      try {
        const places = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
        const [first = '', second = '', third = '', late = ''] = places;
        const initialMembers = [first, second, third];
        const [writer] = initialMembers.map((listen) =>
          open(listen, { peers: initialMembers.filter((each) => each !== listen) }),
        );
        if (writer === undefined) throw new Error('there are three');
        for (const member of all) expect(await member.answer()).toBe('open');
        await writer.call({ do: 'add', count: before, first: 0, mode });
        await writer.call({ do: 'freeze' });
        const began = performance.now();
        const reader = open(late, { join: [first], preference: 'observer' });
        const more = writer.call({ do: 'add', count: during, first: before, mode });
        expect(await reader.answer()).toBe('open');
        const online = performance.now() - began;
        await more;
        const hash = hashTexts(expectedTexts(makeItems(before + during)));
        expect(await reader.call({ do: 'hash' })).toBe(hash);
        const equal = performance.now() - began;
        console.log(
          `${before} + ${during}: online after ${Math.round(online)} ms, equal after ${Math.round(equal)} ms`,
        );
        expect(await Promise.all(all.map((member) => member.call({ do: 'hash' })))).toEqual(
          all.map(() => hash),
        );
        await Promise.all(all.map((member) => member.close()));
      } finally {
        for (const member of all) member.kill();
        rmSync(folder, { recursive: true, force: true });
      }
    },
    300_000,
  );
});
