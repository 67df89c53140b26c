import { copyFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freeAddress } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import { silentLogger, toNetworkId, toPeerId } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { nodePlatform } from '@smalti/platform-node';
import { memoryStore } from '@smalti/storage-memory';
import { wsTransport } from '@smalti/transport-ws';
import { defineService } from 'smalti';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import type { Api, Definition } from '../../src/ledger-program.ts';
import { LibraryProcess } from '../../src/library-process.ts';
import { findRelease, releasedPackage, scratchFolder } from '../../src/released.ts';
import { unpackPackages } from '../../src/released-packages.ts';

const RELEASE = findRelease('0.5.0');
const ROOT = join(import.meta.dirname, '../../../..');
const SECRETS = {
  key: 'the key of the ledger',
  password: 'password-of-the-clients',
  ticketKey: 't'.repeat(32),
};
const TIMEOUT_MS = 60_000;
const ADA = '["","ada"]';

const scratch = scratchFolder();
afterAll(() => scratch[Symbol.dispose]());

const todaysProgram = join(import.meta.dirname, '../../src/ledger-program.ts');
const releasedProgram = join(releasedPackage(RELEASE, scratch.path), 'ledger-program.ts');
copyFileSync(todaysProgram, releasedProgram);

/** The machine runs on the release, and the services run on today's code. */
function launch(definition: Definition): LibraryProcess<Api> {
  const child = new LibraryProcess<Api>({ path: definition === 'machine' ? releasedProgram : todaysProgram });
  onTestFinished(() => child.kill());
  return child;
}

it.each([{ paging: false }, { paging: true }])(
  'a defined machine of 0.5.0 becomes a service in a rolling upgrade, under a client of 0.5.0 (paging: $paging)',
  async ({ paging }) => {
    const plan = async (name: string) => ({
      options: {
        data: join(scratch.path, `${name}-${paging}`),
        listen: await freeAddress(),
        http: await freeAddress(),
      },
      process: launch('machine'),
    });
    const nodes = [await plan('a'), await plan('b'), await plan('c')] as const;
    const [a, b, c] = nodes;
    type Node = typeof a;
    const client = launch('machine');
    const peers = nodes.map(({ options }) => options.listen);
    const open = (node: Node, definition: Definition) =>
      node.process.call('open', definition, { ...SECRETS, ...node.options, peers, paging });
    const versions = () => Promise.all(nodes.map((node) => node.process.call('version')));

    /** Makes a node the leader, and waits until the client's calls succeed under it. */
    async function lead(node: Node): Promise<void> {
      await until('leadership is transferred', () => node.process.call('lead'), TIMEOUT_MS);
      const wanted = (await client.call('sentCalls')) + 100;
      await until('calls succeed', async () => (await client.call('sentCalls')) >= wanted, TIMEOUT_MS);
    }
    async function restart(node: Node, definition: Definition, stop: 'close' | 'kill'): Promise<void> {
      if (stop === 'close') await node.process.call('close');
      await node.process.kill();
      node.process = launch(definition);
      await open(node, definition);
    }

    // The release writes a checkpoint, and a log after it.
    await Promise.all(nodes.map((node) => open(node, 'machine')));
    await client.call(
      'startWriting',
      nodes.map(({ options }) => options.http),
      SECRETS.ticketKey,
      'ada',
    );
    await lead(b);
    await Promise.all(nodes.map((node) => node.process.call('checkpoint')));
    await lead(a);

    // An upgraded node writes a checkpoint and a log as the leader. It is then rolled back, and the release
    // reads both.
    await restart(a, 'service', 'close');
    await a.process.call('checkpoint');
    await lead(a);
    await restart(a, 'machine', 'kill');
    await lead(a);

    await restart(a, 'service', 'close');
    await lead(b);
    await restart(b, 'service', 'close');
    await lead(b);
    // Restarting the last old node moves the client to an upgraded one, which then forwards its calls to the
    // old leader.
    await restart(c, 'machine', 'close');
    await lead(c);
    expect(await versions()).toEqual([1, 1, 1]);

    await restart(c, 'service', 'kill');
    await expect.poll(versions, { timeout: TIMEOUT_MS }).toEqual([2, 2, 2]);
    const sentBeforeSwitch = await client.call('sentCalls');
    await lead(a);
    // One node replays the log across the switch. Another drops the old version after a checkpoint.
    await restart(a, 'service', 'kill');
    await b.process.call('checkpoint');
    await restart(b, 'serviceOnly', 'close');
    await lead(b);

    const replies = await client.call('stopWriting');
    expect(replies.filter(({ call }, i) => call !== i)).toEqual([]);
    for (const node of nodes) expect(await node.process.call('entries')).toEqual(replies);
    expect(replies[0]?.caller).toBeNull();
    expect(new Set(replies.slice(sentBeforeSwitch).map(({ caller }) => caller))).toEqual(new Set([ADA]));
    expect(await client.call('callerOfQuery')).toBe(ADA);

    // The other nodes drop the old version too. Each node then replays logged writes under an edited handler.
    for (const node of [a, c]) await node.process.call('checkpoint');
    for (const node of [a, c]) await restart(node, 'serviceOnly', 'close');
    const history = [...replies, await client.call('append', 7)];
    for (const node of nodes) await restart(node, 'edited', 'kill');
    await client.call('append', 7);
    for (const node of nodes)
      expect(await node.process.call('entries')).toEqual([...history, { call: -8, caller: ADA }]);
  },
);

const service = defineService({
  name: 'example.com/dice',
  state: {},
  commands: { roll: () => Math.random() },
});
const REFUSAL = { code: 'PLUGIN_MISMATCH', message: expect.stringMatching(/state-machine 4.*upgrade/) };

it.each(['released', 'current'])('join of 0.5.0 refuses a service, with the %s core', async (core) => {
  using folder = scratchFolder();
  const modules = join(folder.path, 'node_modules');
  unpackPackages(RELEASE, modules);
  symlinkSync(join(ROOT, 'node_modules/protobufjs'), join(modules, 'protobufjs'), 'junction');
  if (core === 'current') {
    rmSync(join(modules, '@smalti/core'), { recursive: true });
    symlinkSync(join(ROOT, 'packages/core'), join(modules, '@smalti/core'), 'junction');
  }
  const raft: typeof import('@smalti/raft') = await import(
    pathToFileURL(join(modules, '@smalti/raft/dist/index.js')).href
  );
  const platform = nodePlatform({ logger: silentLogger });
  const transport = await wsTransport({ ...platform, listen: '127.0.0.1:0' });
  const store = memoryStore({ ...platform, node: toPeerId('n1') });
  const node = raft.createNode({ network: toNetworkId('example'), platform, store, transport });
  onTestFinished(() => node.close());
  const joining = node.join({
    keys: [new Uint8Array(32).fill(7)],
    machine: service(),
    sync: [logReplay()],
    peers: { n1: transport.address },
    bootstrap: true,
  });
  await expect(joining).rejects.toMatchObject(REFUSAL);
});

it('openSmalti of 0.5.0 refuses a service', async () => {
  const entry = join(releasedPackage(RELEASE, scratch.path), 'dist/index.js');
  const released: typeof import('smalti') = await import(pathToFileURL(entry).href);
  await expect(released.openSmalti({ machine: service })).rejects.toMatchObject(REFUSAL);
});
