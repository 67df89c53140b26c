/** Generates a load and prints its results: `node load-process.ts TASK`. */
import type { Client, OnFailure } from './client.ts';
import type { LoadFigures, LoadTask } from './load-task.ts';
import { openClient } from './open-client.ts';
import { KEY_STRIDE } from './prepared.ts';
import { MeasurementWindow } from './window.ts';

const task = JSON.parse(process.argv[2] ?? '{}') as LoadTask;

/** Each connection runs independently until there is nothing left to send. */
function runConnections(
  clients: readonly Client[],
  window: MeasurementWindow,
  nextKeys: () => ((i: number) => number) | null,
): Promise<void> {
  return new Promise((resolve) => {
    let open = clients.length;
    const next = (client: Client): void => {
      const keyOf = nextKeys();
      if (keyOf === null) {
        open -= 1;
        if (open === 0) resolve();
        return;
      }
      for (let i = 0; i < task.depth; i++) client.prepared.setKeyNumber(i, keyOf(i));
      const sent = performance.now();
      client.send(() => {
        window.record(performance.now() - sent, task.depth);
        next(client);
      });
    };
    for (const client of clients) next(client);
  });
}

async function measure(clients: readonly Client[]): Promise<LoadFigures> {
  const { keys, depth, time } = task;
  const window = new MeasurementWindow(task.pids);
  let sent = 0;
  if (time === null) {
    window.begin();
    await runConnections(clients, window, () => {
      if (sent >= keys) return null;
      const first = sent;
      sent += depth;
      return (i) => first + i;
    });
    return window.end();
  }
  let figures: LoadFigures | null = null;
  setTimeout(() => window.begin(), time.warmMs);
  setTimeout(() => {
    figures = window.end();
  }, time.warmMs + time.ms);
  await runConnections(clients, window, () => {
    if (figures !== null) return null;
    const first = sent;
    sent += depth;
    return (i) => ((first + i) * KEY_STRIDE) % keys;
  });
  return figures as unknown as LoadFigures;
}

const exitWithError: OnFailure = (error) => {
  process.stderr.write(`${error.message}\n`);
  process.exit(1);
};
try {
  const clients = await Promise.all(
    Array.from({ length: task.connections }, () => openClient(task, exitWithError)),
  );
  const figures = await measure(clients);
  for (const client of clients) client.close();
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} catch (error) {
  exitWithError(error as Error);
}
