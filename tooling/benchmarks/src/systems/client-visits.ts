/**
 * Connects clients to a node, whose port is the program's argument. It reads one task per input line, and prints one line of figures for
 * each.
 */
import { createInterface } from 'node:readline';
import { connectSmalti } from 'smalti/client';
import { Window } from '../load/window.ts';

/** A task for this program. Either clients connect, write once and close, one after the other, or they write once and stay connected. */
export type Visits =
  | { readonly kind: 'brief'; readonly ms: number; readonly pids: readonly number[] }
  | { readonly kind: 'idle'; readonly count: number; readonly pids: readonly number[] };

/** The number of idle clients that connect at a time. */
const LANES = 50;

async function visit(window: Window, stays: boolean): Promise<void> {
  const began = performance.now();
  const smalti = await connectSmalti(`127.0.0.1:${process.argv[2]}`);
  await smalti.cell('visit').set(1);
  if (!stays) await smalti.close();
  window.note(performance.now() - began, 1);
}

for await (const line of createInterface({ input: process.stdin })) {
  const task = JSON.parse(line) as Visits;
  const window = new Window(task.pids);
  window.begin();
  if (task.kind === 'brief') {
    const end = performance.now() + task.ms;
    do await visit(window, false);
    while (performance.now() < end);
  } else {
    let left = task.count;
    const lane = async (): Promise<void> => {
      while (left-- > 0) await visit(window, true);
    };
    await Promise.all(Array.from({ length: LANES }, lane));
  }
  console.log(JSON.stringify(window.end()));
}
