import { createInterface } from 'node:readline';
import type { LoadFigures } from '../load/load-task.ts';
import { MeasurementWindow } from '../load/window.ts';
import type { EmbeddedTask, ReadyMessage, SequentialTask } from './embedded.ts';

/** Sends a message to the parent process. */
export function send(what: object): void {
  process.stdout.write(`${JSON.stringify(what)}\n`);
}

/** @param lane the concurrency slot, from 0. Commands in one slot run sequentially. */
type Execute = (command: Uint8Array, lane: number) => Promise<unknown>;

/** Runs one load per input line, with the requested number of commands in flight. */
export function serveLoads(leads: boolean, execute: Execute): void {
  createInterface({ input: process.stdin }).on('line', (line) => {
    const task = JSON.parse(line) as EmbeddedTask | SequentialTask;
    void ('operations' in task ? runSequentially(task, execute) : runLoad(task, execute));
  });
  send({ leads } satisfies ReadyMessage);
}

async function runSequentially({ operations }: SequentialTask, execute: Execute): Promise<void> {
  const command = new Uint8Array(0);
  const window = new MeasurementWindow([]);
  send({});
  window.begin();
  for (let i = 0; i < operations; i++) {
    const began = performance.now();
    await execute(command, 0);
    window.record(performance.now() - began, 1);
  }
  send({});
  send(window.end());
}

async function runLoad({ inFlight, bytes, warmMs, ms }: EmbeddedTask, execute: Execute): Promise<void> {
  const command = new Uint8Array(bytes).fill(7);
  const window = new MeasurementWindow([]);
  let figures: LoadFigures | null = null;
  setTimeout(() => {
    send({});
    window.begin();
  }, warmMs);
  setTimeout(() => {
    figures = window.end();
    send({});
  }, warmMs + ms);
  const keepOn = async (lane: number): Promise<void> => {
    while (figures === null) {
      const began = performance.now();
      await execute(command, lane);
      window.record(performance.now() - began, 1);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, (_, lane) => keepOn(lane)));
  // Report the figures only after the last command has finished, because the report lets the next load start.
  send(figures ?? {});
}
