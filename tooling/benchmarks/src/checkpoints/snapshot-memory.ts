/**
 * `node src/checkpoints/snapshot-memory.ts [MiB]` measures a node's buffer memory while it fetches and serves a state,
 * and how much memory it uses afterwards beyond the state itself.
 */
import { fork } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Memory } from './memory.ts';
import { EXEC_ARGV, type Peer } from './peer.ts';
import { mib, Peers, print } from './peers.ts';

const [mebibytes = 1024] = process.argv.slice(2).map(Number);
const VALUE_BYTES = 1024;
const POLL_INTERVAL_MS = 20;
/** A forced collection is slow with a large state, so do it only occasionally. */
const COLLECT_MS = 5_000;
const keys = Math.round((mebibytes * 1024 * 1024) / VALUE_BYTES);

/** A process's memory after normal collections, and after collections that release all they can. */
interface MemoryAfterGc {
  readonly usual: Memory;
  readonly all: Memory;
}

/** Measures the memory of a process that holds only the state. */
function alone(): Promise<MemoryAfterGc> {
  return new Promise((resolve, reject) => {
    const file = join(import.meta.dirname, 'state-alone.ts');
    const child = fork(file, [String(keys), String(VALUE_BYTES)], { execArgv: EXEC_ARGV });
    child.once('message', (memory: MemoryAfterGc) => resolve(memory));
    child.once('exit', () => reject(new Error('it has ended')));
  });
}

async function afterwards(peer: Peer): Promise<MemoryAfterGc> {
  return { usual: await peer.ask('memory', 3), all: await peer.ask('memory', 3, true) };
}

function show(who: string, after: MemoryAfterGc): void {
  for (const [when, memory] of Object.entries(after) as [keyof MemoryAfterGc, Memory][]) {
    const { rss, heapUsed, heapTotal, young, external } = memory;
    const ratio = (rss / state[when].rss).toFixed(2);
    print(
      `  ${who} afterwards (${when}): ${mib(rss)}, ${ratio} of the state alone; ` +
        `heap ${mib(heapUsed)} in pages of ${mib(heapTotal)}, young ones ${mib(young)}; buffers ${mib(external)}`,
    );
  }
}

const state = await alone();
print(`${keys} keys of ${VALUE_BYTES} B`);
show('the state alone', state);
const peers = await Peers.start(1);
try {
  const provider = await peers.leader();
  await provider.ask('fill', 0, keys, 1, VALUE_BYTES, 1);
  await peers.checkpoint();
  const providerBefore = await provider.ask('memory', 3);
  await provider.ask('maxExternal');
  const joiner = await peers.join('n9');
  await joiner.up;
  const joinerBefore = await joiner.ask('memory', 3);
  await joiner.ask('maxExternal');
  const target = await provider.ask('applied');
  const began = performance.now();
  const live = { joiner: 0, provider: 0 };
  const look = async (peer: Peer, before: Memory): Promise<number> =>
    // Memory freed by the first collection may still be reported as used until the second collection.
    (await peer.ask('memory', 2)).external - before.external;
  for (let next = began + COLLECT_MS / 5; (await joiner.ask('applied')) < target; ) {
    if (performance.now() >= next) {
      live.joiner = Math.max(live.joiner, await look(joiner, joinerBefore));
      live.provider = Math.max(live.provider, await look(provider, providerBefore));
      next = performance.now() + COLLECT_MS;
    }
    await sleep(POLL_INTERVAL_MS);
  }
  const ms = performance.now() - began;
  const most = {
    joiner: (await joiner.ask('maxExternal')) - joinerBefore.external,
    provider: (await provider.ask('maxExternal')) - providerBefore.external,
  };
  await sleep(2_000);
  const after = { joiner: await afterwards(joiner), provider: await afterwards(provider) };
  const before = { joiner: joinerBefore, provider: providerBefore };
  for (const who of ['joiner', 'provider'] as const) {
    // The buffer memory that is never freed holds the index of the checkpoint chunks on disk.
    const stays = after[who].all.external - before[who].external;
    print(
      `  buffers of the ${who}: ${mib(live[who])} live, ${mib(most[who])} including garbage, ` +
        `${mib(stays)} of them permanent`,
    );
  }
  show('joiner', after.joiner);
  show('provider', after.provider);
  print(`  caught up in ${Math.round(ms)} ms, forced collections included`);
} finally {
  await peers.close();
}
