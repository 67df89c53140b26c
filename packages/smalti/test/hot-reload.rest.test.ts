/** Runs the manual's recipe for development servers, as a server does that evaluates it after each edit. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { silentLogger } from '@smalti/core';
import { expect, it, onTestFinished, vi } from 'vitest';
import { sharedSmalti } from '../src/index.ts';

const page = readFileSync(join(import.meta.dirname, '../../../docs/reference/opening.md'), 'utf8');
const [, recipe] = /from '\.\/handlers\.js';\n(.*?)```/s.exec(page) ?? [];
const evaluate = runInThisContext(`async ({ sharedSmalti, lead, report, send }) => {${recipe}}`);

it('replaces the handlers of work, schedule and elect at each reload', async () => {
  const data = mkdtempSync(join(tmpdir(), 'smalti-hot-reload-'));
  vi.stubEnv('DATA', data);
  const smalti = await sharedSmalti({ data, logger: silentLogger });
  onTestFinished(async () => {
    await smalti.close();
    vi.unstubAllEnvs();
    rmSync(data, { recursive: true });
  });
  const calls: string[] = [];
  const reload = (version: number) =>
    evaluate({
      sharedSmalti,
      send: () => void calls.push(`send ${version}`),
      report: () => void calls.push(`report ${version}`),
      lead: ({ signal }: { signal: AbortSignal }) => {
        calls.push(`lead ${version}`);
        return once(signal, 'abort');
      },
    });
  const expectOnly = async (version: number) => {
    await vi.waitFor(() => expect(calls).toContain(`lead ${version}`), 10_000);
    for (let i = 0; i < 3; i++) await smalti.queue('mails').put('welcome');
    await vi.waitFor(() => smalti.runSchedule('report'), 10_000);
    await vi.waitFor(() => expect(calls).toHaveLength(5), 10_000);
    const names = ['lead', 'report', 'send', 'send', 'send'];
    expect(calls.splice(0).sort()).toEqual(names.map((name) => `${name} ${version}`));
  };

  await reload(1);
  await expectOnly(1);
  // The second version is replaced before it has started anything.
  await Promise.all([reload(2), reload(3)]);
  await expectOnly(3);
});
