/**
 * `node src/checkpoints/large-state.ts [GiB] [bytes]` starts one voter with default settings, and fills it with 5 GiB of key-value pairs
 * of 250 bytes. It then takes checkpoints until the log is compacted, and adds a member. It needs three times the state's size in
 * memory, and six times the state's size on disk.
 */
import { fill } from '../load/run-load.ts';
import { caughtUp } from '../systems/members.ts';
import { SmaltiMembers } from '../systems/smalti.ts';

const [gibibytes = 5, bytes = 250] = process.argv.slice(2).map(Number);
const keys = 100 * Math.ceil((gibibytes * 2 ** 30) / bytes / 100);

async function step(title: string, work: () => Promise<unknown>): Promise<void> {
  const began = performance.now();
  await work();
  process.stdout.write(`${title}: ${((performance.now() - began) / 1_000).toFixed(2)} s\n`);
}

const members = await SmaltiMembers.start({ nodes: 1 });
try {
  await step(`write ${keys} keys`, () => fill(members.endpoint, keys, bytes, { together: true }));
  await step('checkpoint', () => members.requestCheckpoint());
  // By default the log keeps its last 16 MiB, so it is never compacted completely.
  await step('two more checkpoints, and compaction', () => members.forgetLogs(1 / 2));
  await members.expect();
  await step('join', async () => {
    const target = await members.reached();
    members.join();
    await caughtUp(members, target, 100);
  });
  process.stdout.write(`${await members.how()}\n`);
} finally {
  await members.close();
}
