/**
 * `node src/schedules/main.ts [schedules] [seconds]` measures three server processes with many stored daily
 * schedules.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { connectSmalti } from 'smalti';
import { processorTime } from '../processor-time.ts';
import { residentMemory } from '../resident-memory.ts';
import { SmaltiMembers } from '../systems/smalti.ts';

const [count = 100_000, seconds = 60] = process.argv.slice(2).map(Number);
const DAY_SECONDS = 86_400;
const SETTLE_MS = 15_000;
const TIME_ZONES = ['UTC', 'Europe/Berlin', 'America/New_York', 'Asia/Tokyo'];

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

const members = await SmaltiMembers.start();
const client = await connectSmalti(`ws://127.0.0.1:${members.httpPort}`);
try {
  const queue = client.queue<{ user: number }>('digests');
  let runs = 0;
  void queue.work(() => void runs++, { concurrency: 100 });

  const measure = async (what: string, forSeconds: number): Promise<void> => {
    await sleep(SETTLE_MS);
    await members.untilIdle();
    const [before, runsBefore, start] = [
      members.pids.map((pid) => processorTime([pid])),
      runs,
      performance.now(),
    ];
    await sleep(forSeconds * 1_000);
    const ms = performance.now() - start;
    print(`${what}: ${runs - runsBefore} runs in ${forSeconds} s`);
    for (const [i, pid] of members.pids.entries()) {
      const share = (100 * (processorTime([pid]) - (before[i] ?? 0))) / ms;
      const role = pid === members.leading.pid ? 'leader' : 'follower';
      print(`  ${role}: ${share.toFixed(1)} % of a core, ${(residentMemory(pid) / 2 ** 20).toFixed(0)} MiB`);
    }
  };
  const setAll = async (
    timingOf: (user: number) => { expression: string; timeZone?: string },
  ): Promise<number> => {
    const start = performance.now();
    await queue.schedules.setAll(
      Array.from({ length: count }, (_, user) => ({
        id: `user-${user}`,
        value: { user },
        ...timingOf(user),
      })),
    );
    // The leader takes the schedules in order, so it has computed all their occurrences when this one fires.
    const marker = client.queue('marker');
    await marker.schedules.set('last', '* * * * * *', 0, { overlap: 'skip' });
    const job = await marker.take();
    await marker.schedules.delete('last');
    await job?.done();
    const ms = performance.now() - start;
    print(`setting ${count} schedules: ${(ms / 1_000).toFixed(1)} s`);
    return ms;
  };
  const termOf = async (): Promise<number> => {
    const status = await fetch(`http://127.0.0.1:${members.httpPort}/status?digest=none`);
    return ((await status.json()) as { term: number }).term;
  };

  const term = await termOf();
  await measure('without schedules', seconds / 4);
  const settingMs = await setAll((user) => ({
    expression: dailyCronAt(Math.floor((user * DAY_SECONDS) / count)),
    timeZone: TIME_ZONES[user % TIME_ZONES.length] as string,
  }));
  await measure('spread over the day', seconds);

  // New schedules, because a change would make up for the runs that it moves into the past.
  await queue.schedules.delete(Array.from({ length: count }, (_, user) => `user-${user}`));
  const dueAt = Math.ceil((Date.now() + 1.5 * settingMs) / 1_000 + 5) * 1_000;
  await setAll(() => ({ expression: dailyCronAt((dueAt / 1_000) % DAY_SECONDS) }));
  await sleep(Math.max(0, dueAt - Date.now()));
  const writesMs: number[] = [];
  for (runs = 0; runs < count && Date.now() < dueAt + 600_000; await sleep(20)) {
    const start = performance.now();
    await client.cell<number>('probe').set(runs);
    writesMs.push(performance.now() - start);
  }
  writesMs.sort((a, b) => a - b);
  const [median, slowest] = [writesMs[writesMs.length >> 1], writesMs.at(-1)].map((ms) => ms?.toFixed(0));
  print(`all at one instant: ${runs} runs within ${((Date.now() - dueAt) / 1_000).toFixed(1)} s`);
  print(`  other writes: median ${median} ms, slowest ${slowest} ms; elections: ${(await termOf()) - term}`);
} finally {
  await client.close();
  await members.close();
}

function dailyCronAt(second: number): string {
  return `${second % 60} ${Math.floor(second / 60) % 60} ${Math.floor(second / 3_600)} * * *`;
}
