/**
 * `node src/under-load/main.ts [entries] [bytes] [rounds]` compares the latency of 1,000 writes per second at the
 * leader with and without a member catching up.
 */
import { quantile } from '../distribution.ts';
import { PacedLoad, Seen } from '../load/paced-load.ts';
import { fill } from '../load/run-load.ts';
import { caughtUp } from '../systems/members.ts';
import { SmaltiMembers } from '../systems/smalti.ts';

const [count = 100_000, bytes = 128, rounds = 5] = process.argv.slice(2).map(Number);
const PACE = { perSecond: 1_000, bytes, keys: 10_000 };
const CONNECTIONS = 32;
/** The baseline period lasts about as long as the catch-up, so that both periods are equally likely to include a stall of the machine. */
const QUIET_MS = 20_000;
/** A small in-memory log window, so that missing entries are fetched from peers instead of pushed by the leader. */
const LIMITS = { windowBytes: 4 * 1024 * 1024, maxInflightBytes: 1024 * 1024 };

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const ratios: number[] = [];
const [quietly, meanwhile] = [new Seen(), new Seen()];
for (let round = 0; round < rounds; round++) {
  const cluster = await SmaltiMembers.start({ config: { limits: LIMITS } });
  try {
    await fill(cluster.endpoint, 20_000, bytes);
    const load = await PacedLoad.start(cluster.endpoint, PACE, CONNECTIONS);
    await pause(1_000);
    load.take();
    await pause(QUIET_MS);
    const quiet = load.take();
    cluster.pause();
    await fill(cluster.endpoint, count, bytes);
    await pause(1_000);
    load.take();
    const target = await cluster.reached();
    cluster.resume();
    const began = performance.now();
    await caughtUp(cluster, target);
    const ms = Math.round(performance.now() - began);
    const during = load.take();
    load.stop();
    ratios.push(during.p99 / quiet.p99);
    quietly.add(quiet);
    meanwhile.add(during);
    process.stdout.write(
      `${count} entries in ${ms} ms; quiet p50 ${quiet.p50.toFixed(2)} p99 ${quiet.p99.toFixed(2)} ` +
        `(per second ${quiet.typicalP99.toFixed(2)}) ms, meanwhile p50 ${during.p50.toFixed(2)} p99 ` +
        `${during.p99.toFixed(2)} (per second ${during.typicalP99.toFixed(2)}) ms (${during.count} writes)\n  ${await cluster.how()}\n`,
    );
  } finally {
    await cluster.close();
  }
}
const times = (of: number, than: number): string => (of / than).toFixed(2);
process.stdout.write(
  `p99 meanwhile is ${times(meanwhile.p99, quietly.p99)} of quiet over all writes of ${rounds} rounds ` +
    `(${quietly.p99.toFixed(2)} and ${meanwhile.p99.toFixed(2)} ms), ` +
    `${times(meanwhile.typicalP99, quietly.typicalP99)} in the median second ` +
    `(${quietly.typicalP99.toFixed(2)} and ${meanwhile.typicalP99.toFixed(2)} ms), ` +
    `${quantile(ratios, 0.5).toFixed(2)} in the median round\n`,
);
