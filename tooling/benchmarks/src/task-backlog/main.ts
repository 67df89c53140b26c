/**
 * `node src/task-backlog/main.ts [tasks] [seconds]` measures a sole member of a service while that many tasks
 * wait for the rate of their action, and another task becomes due twice a second.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { defineService, openSmalti } from 'smalti';
import { untilQuiet } from '../processor-time.ts';
import { makeScratch } from '../scratch.ts';

const [count = 100_000, seconds = 30] = process.argv.slice(2).map(Number);
const BATCH_TASKS = 500;
const TICK_MS = 500;

let [sentCount, latestMs, tickDueAt] = [0, 0, 0];
const machine = defineService({
  name: 'example.com/backlog',
  state: {},
  commands: {
    enqueue(_, [from, to]: [number, number], { schedule }) {
      for (let user = from; user < to; user++) schedule(`mail/${user}`, 0, 'send', user);
    },
    tick(_, __, { schedule, scheduledAt }) {
      if (scheduledAt !== undefined) latestMs = Math.max(latestMs, Date.now() - scheduledAt.getTime());
      tickDueAt = Date.now() + TICK_MS;
      schedule('tick', TICK_MS, 'tick');
    },
  },
  actions: { send: { rateLimit: { limit: 10, windowMs: 1_000 }, run: () => sentCount++ } },
});

await using member = await openSmalti({ machine, data: makeScratch() });
await member.scheduled.hold();
for (let from = 0; from < count; from += BATCH_TASKS)
  await member.commands.enqueue([from, Math.min(count, from + BATCH_TASKS)]);
await member.group.checkpoints.take();
await untilQuiet([process.pid]);
await member.scheduled.release();
await member.commands.tick();
const before = process.cpuUsage();
await sleep(seconds * 1_000);
const { user, system } = process.cpuUsage(before);
// A tick that has never run is late too.
latestMs = Math.max(latestMs, Date.now() - tickDueAt);
process.stdout.write(
  `${count} waiting tasks: ${sentCount} attempts and ${((user + system) / 1_000).toFixed(0)} ms of CPU time in ${seconds} s; ` +
    `the other task was at most ${latestMs} ms late\n`,
);
