import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { silentLogger as logger } from '@smalti/core';
import { expect, it, onTestFinished } from 'vitest';
import { connectSmalti, openSmalti } from '../src/index.ts';

function deferred<Value>() {
  let resolve = (_: Value): void => {};
  const promise = new Promise<Value>((settle) => (resolve = settle));
  return { promise, resolve };
}

it('a node counts the work() calls of all members and clients, busy or idle', async () => {
  const home = mkdtempSync(join(tmpdir(), 'smalti-worker-counts-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const [first = '', second = ''] = await freeAddresses(2);
  const shared = { key: 'the key of the worker counts', logger };
  await using served = await openSmalti({
    ...shared,
    id: 'a',
    data: join(home, 'a'),
    listen: first,
    http: '127.0.0.1:0',
  });
  await using portless = await openSmalti({
    ...shared,
    id: 'b',
    data: join(home, 'b'),
    listen: second,
    join: [first],
  });
  await using client = await connectSmalti(served.servers.http as string, { logger });
  const get = (path: string) => fetch(`http://${served.servers.http}${path}`);
  const workers = async () =>
    ((await (await get('/jobs?queue=mails')).json()) as { queue: { workers: unknown } }).queue.workers;
  const reaches = (count: number) => expect.poll(workers, { timeout: 20_000 }).toBe(count);

  const [stop, stopOne] = [new AbortController(), new AbortController()];
  const { signal } = stop;
  const [started, released] = [deferred<void>(), deferred<void>()];
  onTestFinished(() => released.resolve());
  await served.queue('mails').put('keeps its worker busy');
  const tasks: Promise<unknown>[] = [
    portless.queue('mails').work(
      () => {
        started.resolve();
        return released.promise;
      },
      { signal },
    ),
  ];
  await started.promise;
  await reaches(1);

  const mails = client.queue('mails');
  const done = deferred<unknown>();
  tasks.push(
    mails.work(() => {}, { signal: stopOne.signal }),
    mails.work(({ value }) => done.resolve(value), { signal, concurrency: 5 }),
  );
  const takes = [served, client].map((each) =>
    each
      .queue('mails')
      .take({ signal: stopOne.signal })
      .catch(() => null),
  );
  await reaches(3);
  await expect
    .poll(async () => (await get('/metrics')).text())
    .toMatch(/smalti_queue_workers\{queue="mails",node="a"\} 3/);

  stopOne.abort();
  await Promise.all(takes);
  await reaches(2);
  // The remaining worker of the handle now follows a new observation.
  await served.queue('mails').put('next');
  expect(await done.promise).toBe('next');

  stop.abort();
  released.resolve();
  await Promise.all(tasks);
  await reaches(0);
});
