/**
 * Records `samples.tar.gz` of release 0.8.0, and the readings of the earlier archives. It needs the programs of
 * 0.6.0, 0.7.0 and 0.8.0.
 *
 * Usage: node src/record-samples.ts
 */
import assert from 'node:assert/strict';
import { cpSync, globSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freeAddress } from '@smalti/config/free-port';
import { Cluster, type ClusterNode, until } from '@smalti/integration-tests/processes';
import { LIBRARY_0_8, LibraryProcess } from './library-process.ts';
import { type Reading, readHistories, recordReadings } from './record-readings.ts';
import { TOKEN, WAIT_TIMEOUT_MS } from './recorded-group.ts';
import {
  findRelease,
  pack,
  recordedFile,
  releasedPackage,
  releasedProgram,
  scratchFolder,
} from './released.ts';
import { type ArchivedState, CARTS_KEY, type SampleFacts } from './sample-facts.ts';
import { run } from './surface/run.ts';

using scratch = scratchFolder();
const folder = join(scratch.path, 'samples');
mkdirSync(folder);
const at = (name: string): string => join(folder, name);
const release = findRelease('0.8.0');
const [sixth, seventh, eighth] = ['0.6.0', '0.7.0', '0.8.0'].map((version) =>
  releasedProgram(findRelease(version), scratch.path),
) as [string, string, string];
const library = LIBRARY_0_8.on(release, scratch.path);
const states: ArchivedState[] = [];

async function smalti(program: string, ...words: string[]): Promise<string> {
  const { code, out, error } = await run(program, words, { SMALTI_TOKEN: TOKEN });
  assert.equal(code, 0, error);
  return out;
}

async function archiveOf(http: string) {
  const response = await fetch(`http://${http}/status?digest=none`);
  return (
    (await response.json()) as { archive: { index: number | null; logIndex: number | null; history: string } }
  ).archive;
}

async function put(node: ClusterNode, key: string): Promise<number> {
  const { status, headers } = await fetch(`http://${node.http}/kv/${key}`, { method: 'PUT', body: 'paid' });
  assert.equal(status, 204);
  return Number(headers.get('smalti-index'));
}

/** Writes a key, and returns the index of an archived checkpoint that has it. */
async function archiveKey(node: ClusterNode, key: string): Promise<number> {
  const index = await put(node, key);
  await until(
    `${key} is archived`,
    async () => ((await archiveOf(node.http)).index ?? 0) > index,
    WAIT_TIMEOUT_MS,
  );
  return (await archiveOf(node.http)).index as number;
}

/** Plans a sole voter whose archive is the sample `name`. */
async function planSole(name: string) {
  const cluster = await Cluster.plan({ nodes: 1, flags: ['--archive', at(name), '--archive-every', '5s'] });
  const node = cluster.node('n1');
  const start = async (program: string, ...flags: string[]): Promise<void> => {
    node.program = program;
    node.launch(['--bootstrap', ...flags]);
    await node.ready(WAIT_TIMEOUT_MS);
  };
  return {
    node,
    start,
    async write(program: string, key: string, ...flags: string[]) {
      await start(program, ...flags);
      const index = await archiveKey(node, key);
      const { history } = await archiveOf(node.http);
      await node.stop();
      return { index: String(index), history };
    },
    /** Keeps the data directory, so that a test can continue the archive. */
    keepDirectory() {
      cpSync(node.location.data, at(`${name}-node`), { recursive: true });
    },
    has: (pattern: string): boolean => globSync(pattern, { cwd: at(name) }).length > 0,
    expect: (keys: string[], ...flags: string[]) => states.push({ archive: name, flags, keys }),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

async function recordAwaiting(): Promise<void> {
  await using cluster = await Cluster.plan({ flags: ['--policy', 'none'] });
  for (const node of cluster.nodes) node.program = eighth;
  cluster.launch();
  await cluster.ready(WAIT_TIMEOUT_MS);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  const running = cluster.nodes.slice(0, 2);
  for (const node of running) node.launch(['--archive', at('awaiting'), '--archive-every', '5s']);
  await Promise.all(running.map((node) => node.ready(WAIT_TIMEOUT_MS)));
  await archiveKey(await cluster.leader(running), 'awaited');
  await Promise.all(running.map((node) => node.kill()));
  assert.ok(globSync('v2/awaiting-*', { cwd: at('awaiting') }).length > 0);
  for (const { id, location } of running)
    cpSync(location.data, at(`awaiting-nodes/${id}`), { recursive: true });
  states.push({ archive: 'awaiting', flags: [], keys: ['awaited'] });
}

async function recordSwitched(): Promise<void> {
  await using sole = await planSole('switched');
  const { index } = await sole.write(sixth, 'sixth');
  await sole.write(seventh, 'seventh');
  assert.ok(sole.has('v2/*/ends/*'));
  sole.keepDirectory();
  sole.expect(['sixth'], '--to', index);
  sole.expect(['seventh', 'sixth']);
}

async function recordBridge(): Promise<void> {
  await using sole = await planSole('bridge-without-end');
  await sole.write(sixth, 'sixth');
  await sole.write(eighth, 'eighth');
  const starting = sole.start(eighth, '--archive-layout', '2').catch(() => {});
  while (!sole.has('v2/*/bridges/[0-9a-f]*')) await pause(1);
  await sole.node.kill();
  await starting;
  assert.ok(!sole.has('v2/*/ends/*'), 'the handover has ended: record again');
  sole.keepDirectory();
  sole.expect(['eighth', 'sixth']);
}

async function recordLate(): Promise<void> {
  await using sole = await planSole('late-objects');
  await sole.write(sixth, 'sixth');
  await sole.start(eighth, '--archive-layout', '2');
  await until('the handover has ended', () => sole.has('v2/*/ends/*'), WAIT_TIMEOUT_MS);
  await sole.node.stop();
  const { history } = await sole.write(eighth, 'eighth');
  await sole.write(sixth, 'late');
  const listed: { history: string }[] = JSON.parse(
    await smalti(eighth, 'verify', at('late-objects'), '--list', '--json'),
  );
  const [late, ...others] = new Set(listed.map((each) => each.history).filter((each) => each !== history));
  assert.ok(late !== undefined && others.length === 0);
  sole.expect(['eighth', 'sixth'], '--history', history);
  sole.expect(['eighth', 'late', 'sixth'], '--history', late);
}

async function recordTwoHistories(): Promise<void> {
  await using sole = await planSole('two-histories');
  await sole.write(sixth, 'shared');
  const copy = join(scratch.path, 'copy');
  cpSync(sole.node.location.data, copy, { recursive: true });
  await sole.write(eighth, 'original');
  await sole.write(eighth, 'copy', '--data', copy);
  const listed: { history: string; index: number; time: string }[] = JSON.parse(
    await smalti(eighth, 'verify', at('two-histories'), '--list', '--json'),
  );
  const histories = [...new Set(listed.map(({ history }) => history))];
  assert.equal(histories.length, 2);
  const timeOf = async (history: string) =>
    new Date(
      JSON.parse(await smalti(eighth, 'verify', at('two-histories'), '--history', history, '--json')).time,
    ).getTime();
  const [a, b] = histories as [string, string];
  const [original, copied] = (await timeOf(a)) < (await timeOf(b)) ? [a, b] : [b, a];
  sole.expect(['original', 'shared'], '--history', original);
  sole.expect(['copy', 'shared'], '--history', copied);
}

/** Writes the states of a service with indexes that a leader or the command of 0.7.0 has left. */
async function recordCards(): Promise<void> {
  const [old, fresh] = ['0.7.0', '0.8.0'].map((version) => {
    const path = join(releasedPackage(findRelease(version), scratch.path), 'indexed-program.ts');
    cpSync(join(import.meta.dirname, 'indexed-program.ts'), path);
    return path;
  }) as [string, string];
  const http = await freeAddress();
  const post = async (path: string, input: unknown = null): Promise<void> => {
    const headers = path.startsWith('/admin/') ? { authorization: `Bearer ${TOKEN}` } : {};
    const response = await fetch(`http://${http}${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(input),
    });
    assert.ok(response.ok, await response.text());
  };
  const runOn = async (path: string, data: string, work: () => Promise<unknown>): Promise<void> => {
    await using member = new LibraryProcess<{ open(options: object): void }>({ path });
    await member.call('open', {
      data,
      http,
      adminToken: TOKEN,
      timing: { electionMinMs: 8_000, electionMaxMs: 12_000 },
    });
    await work();
  };
  const change = () => post('/commands/change', 1);
  const save = (program: string, kind: string, name: string) =>
    smalti(program, kind, at(`cards/${name}`), '--http', http);

  mkdirSync(at('cards'));
  const inLog = at('cards/in-log');
  const backup = join(scratch.path, 'usable.backup');
  await runOn(fresh, inLog, async () => {
    await until('the indexes are ready', async () => {
      const { indexes } = (await (await fetch(`http://${http}/status`)).json()) as {
        indexes: { state: string }[];
      };
      return indexes.length === 2 && indexes.every(({ state }) => state === 'ready');
    });
    await post('/commands/fill', 3_000);
    await smalti(seventh, 'backup', backup, '--http', http);
    await save(seventh, 'dump', 'usable.jsonl');
  });
  await runOn(old, inLog, change);
  cpSync(inLog, at('cards/in-checkpoint'), { recursive: true });
  await runOn(old, at('cards/in-checkpoint'), () => save(seventh, 'dump', 'bypassed.jsonl'));

  for (const [name, file] of [
    ['from-dump', at('cards/usable.jsonl')],
    ['from-backup', backup],
  ] as const) {
    await smalti(seventh, 'restore', file, '--config', old, '--data', at(`cards/${name}`));
    await runOn(old, at(`cards/${name}`), () => change().then(() => post('/admin/checkpoint')));
  }

  // This cluster gets a stamp of term 1, which is also the made-up term of the next restore's checkpoint.
  await smalti(eighth, 'restore', backup, '--config', fresh, '--data', at('cards/stamped'));
  await runOn(old, at('cards/stamped'), change);
  cpSync(at('cards/stamped'), join(scratch.path, 'stamped'), { recursive: true });
  await runOn(old, join(scratch.path, 'stamped'), () => save(eighth, 'backup', 'stamped.backup'));
}

async function recordCarts(): Promise<object> {
  const http = await freeAddress();
  await using machine = new LibraryProcess(library);
  await machine.call('openCarts', 'machine', { data: at('carts'), archive: at('carts-archive'), http });
  await until('the first backup exists', async () => (await archiveOf(http)).index !== null, WAIT_TIMEOUT_MS);
  await machine.call('storeCarts');
  const { applied, checkpoint = 0 } = await machine.call('cartsStatus');
  await until(
    'the log is archived',
    async () => ((await archiveOf(http)).logIndex ?? 0) >= applied,
    WAIT_TIMEOUT_MS,
  );
  assert.equal((await machine.call('cartsStatus')).checkpoint, checkpoint);
  assert.ok(checkpoint > 0 && applied >= checkpoint + 9);
  const carts = await machine.call('readCarts');
  await machine.kill();

  // The observer runs `defineMachine`, so `logWritesSince` stays inactive.
  const [listen, key] = [await freeAddress(), CARTS_KEY];
  const voter = { id: 'n1', listen, key, data: at('carts-service') };
  await using founder = new LibraryProcess(library);
  await founder.call('openCarts', 'machine', voter);
  await using observer = new LibraryProcess(library);
  const place = { id: 'n2', listen: await freeAddress(), data: join(scratch.path, 'observer') };
  await observer.call('openCarts', 'machine', { ...place, key, join: [listen], preference: 'observer' });
  await observer.call('readCarts');
  await founder.kill();
  await using service = new LibraryProcess(library);
  await service.call('openCarts', 'service', voter);
  await service.call('storeCarts');
  assert.equal((await service.call('cartsStatus')).version, 1);
  for (const member of [service, observer]) assert.deepEqual(await member.call('readCarts'), carts);
  return carts;
}

async function recordValues(): Promise<SampleFacts['values']> {
  const http = await freeAddress();
  await using member = new LibraryProcess(library);
  const secrets = { password: 'password-of-the-clients', ticketKey: 't'.repeat(32) };
  await member.call('openKeyspace', {
    ...secrets,
    data: at('lossy-values'),
    http,
    checkpoints: { keepBytes: 0 },
  });
  const checkpoint = await member.call('storeValues', 'checkpoint', http);
  await member.call('checkpointKeyspace');
  return [checkpoint, await member.call('storeValues', 'log', http)];
}

const [carts, values] = [await recordCarts(), await recordValues()];
await recordCards();
const outcomes = await Promise.allSettled([
  recordAwaiting(),
  recordSwitched(),
  recordLate(),
  recordTwoHistories(),
]);
assert.deepEqual(
  outcomes.filter(({ status }) => status === 'rejected'),
  [],
);
await recordBridge();
const readings: Reading[] = [];
for (const archive of new Set(states.map((each) => each.archive)))
  readings.push(...(await readHistories(eighth, folder, archive)));
const facts: SampleFacts = { at: Date.now(), readings, states, carts, values };
writeFileSync(at('facts.json'), JSON.stringify(facts));
pack(folder, recordedFile(release, 'samples.tar.gz'));

for (const version of ['0.3.0', '0.4.0', '0.5.0', '0.6.0'])
  await recordReadings(findRelease(version), findRelease('0.6.0'));
await recordReadings(findRelease('0.7.0'));
