/**
 * `node live-viewers.ts PACKAGE VIEWERS MS` prints the CPU time of a large write that none of a member's live
 * queries has read.
 */
import { join } from 'node:path';
import type * as Library from 'smalti';

const CHANNELS_PER_VIEWER = 50;
const WRITTEN_KEYS = 3_000;

const [folder = '', viewers, ms] = process.argv.slice(2);
const { defineService, mapOf, openSmalti }: typeof Library = await import(join(folder, 'dist/index.js'));
const member = await openSmalti({
  machine: defineService({
    name: 'bench/chat',
    state: { messages: mapOf<number>() },
    commands: {
      load({ messages }, channel: string) {
        for (let row = 0; row < WRITTEN_KEYS; row++) messages.set(`channel ${channel}/${row}`, row);
      },
    },
    queries: {
      newest: ({ messages }, viewer: number) =>
        Array.from({ length: CHANNELS_PER_VIEWER }, (_, offset) => [
          ...messages.scan({ prefix: `channel ${viewer + offset}/`, reverse: true, limit: 1 }),
        ]),
    },
  }),
});

/**
 * Returns the mean CPU time of a write in milliseconds. The written channels lie between the watched ones.
 */
async function measureWrites(): Promise<number> {
  const [start, end] = [process.cpuUsage(), performance.now() + Number(ms)];
  let writes = 0;
  do await member.commands.load(`${1 + (writes++ % 8)}a`);
  while (performance.now() < end);
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1_000 / writes;
}

await Promise.all(
  Array.from({ length: Number(viewers) }, async (_, viewer) => {
    const results = member.live.newest(viewer);
    await results.next();
    void results.next();
  }),
);
// The first run is the warm-up.
await measureWrites();
process.stdout.write(`${JSON.stringify({ cpuMs: await measureWrites() })}\n`);
