import { once } from 'node:events';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import {
  logStoreSuite,
  reportOf,
  snapshotStoreSuite,
  socketTransport,
  type TransportHarness,
  transportSuite,
} from '@smalti/compliance';
import { childProcessLogStore, childProcessSnapshotStore } from '@smalti/compliance/child-process';
import { needs } from '@smalti/config/requirements';
import type { Transport } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  applyEdit,
  CHECKPOINT_TEMPLATE,
  type Edit,
  expectFailure,
  type PlantedBug,
  plant,
  STORE_OPTIONS,
  STORE_TEMPLATE,
  STORE_TEMPLATE_BUGS,
  WHOLE_STORE,
  WHOLE_STORE_BUGS,
} from './planted-plugins.ts';

const SQLITE = 'storage-sqlite/src';
const SQLITE_BUGS: readonly PlantedBug[] = [
  [
    'never syncs',
    'syncs-entries',
    'without a sync',
    ['log-tables.ts', 'synchronous = FULL', 'synchronous = OFF'],
  ],
  [
    'syncs only at checkpoints',
    'syncs-vote',
    'without a sync',
    ['log-tables.ts', 'synchronous = FULL', 'synchronous = NORMAL'],
  ],
  [
    'swallows write errors',
    'write-errors',
    'swallows write errors',
    ['log-tables.ts', 'this.#rollBack();', 'return this.#rollBack();'],
  ],
  [
    'frees nothing in a compaction',
    'compaction-frees',
    'compaction frees no disk space',
    ['sqlite-medium.ts', 'tables.remove(head.log, 0, base.index);', ''],
  ],
  [
    'counts damaged metadata as empty',
    'unreadable-metadata-identity',
    'counts as empty',
    ['sqlite-medium.ts', 'this.#heads.clear();', 'try { tables.readMetadata(); } catch { return null; }'],
  ],
  [
    'ends the log at a damaged entry',
    'damaged-entry-payload',
    'silently ends the log',
    ['log-tables.ts', 'invariant(entry?.index', 'if (!entry) return; invariant(entry?.index'],
    ['sqlite-medium.ts', 'entries === tables.countEntries()', 'true'],
  ],
];

/** Returns the program of a child process that serves an edited store. */
function plantProgram(folder: string, serve: string, open: string, edits: readonly Edit[]): URL {
  const program = join(plant(folder, edits), 'process.ts');
  const text = `import { ${serve} } from '@smalti/compliance/child-process';
    import { ${open} as open } from './index.ts';
    ${serve}({ open });`;
  writeFileSync(program, text);
  return pathToFileURL(program);
}

function inChildProcess(folder: string, open: string, edits: readonly Edit[]) {
  return childProcessLogStore({ program: plantProgram(folder, 'serveLogStore', open, edits) });
}

describe('a real disk', { ...needs('strace'), timeout: 900_000 }, () => {
  it.for(STORE_TEMPLATE_BUGS)('exposes a storage template that %s', ([, id, message, ...edits]) =>
    expectFailure(
      logStoreSuite(inChildProcess(STORE_TEMPLATE, 'openStore', edits), STORE_OPTIONS),
      id,
      message,
    ),
  );

  it.for(SQLITE_BUGS)('exposes an SQLite store that %s', ([, id, message, ...edits]) => {
    const options = { seeds: 1, maxUnfreedBytes: 16 * 1024 * 1024 };
    return expectFailure(logStoreSuite(inChildProcess(SQLITE, 'openSqlite', edits), options), id, message);
  });

  it('passes the unchanged SQLite store, and skips none of these cases', async () => {
    const suite = logStoreSuite(inChildProcess(SQLITE, 'openSqlite', []), {
      maxUnfreedBytes: 16 * 1024 * 1024,
    });
    const { cases } = await reportOf(
      suite.filter(({ id }) => /syncs-|-errors|-frees|damaged-|unreadable-/.test(id)),
    );
    expect(cases.filter(({ outcome }) => outcome !== 'passed')).toEqual([]);
  });

  it('skips the cases whose tools are missing, and names the tool', async () => {
    vi.stubEnv('PATH', '');
    onTestFinished(() => void vi.unstubAllEnvs());
    const suite = logStoreSuite(inChildProcess(STORE_TEMPLATE, 'openStore', []));
    const { cases } = await reportOf(suite.filter(({ id }) => /syncs-vote|write-errors/.test(id)));
    expect(cases).toMatchObject([
      { outcome: 'skipped', reason: expect.stringContaining('needs Linux with strace') },
      { outcome: 'skipped', reason: expect.stringContaining('needs Linux with prlimit') },
    ]);
  });
});

describe('a checkpoint store on a real disk', { ...needs('strace'), timeout: 900_000 }, () => {
  const abilities = ['reopen', 'crash', 'lock', 'damage', 'files'] as const;
  const factoryOf = (folder: string, open: string, edits: readonly Edit[]) =>
    childProcessSnapshotStore({
      program: plantProgram(folder, 'serveSnapshotStore', open, edits),
      abilities,
    });

  it.for<PlantedBug>([
    ...WHOLE_STORE_BUGS,
    [
      'calls back synchronously',
      'put-get',
      'the callback of get was called synchronously',
      ['index.ts', '// After a read error', 'if (!this.has(name)) return done(null, null); //'],
    ],
    [
      'keeps the buffers of a put',
      'put-reused',
      "keeps the caller's buffer",
      ['index.ts', 'this.#chunks.add(name);', 'this.#chunks.add(name); this[name] = bytes;'],
      ['index.ts', 'const bytes = await', 'const bytes = this[name] ?? await'],
    ],
    [
      'ignores leases, and takes a while to collect',
      'lease',
      'despite a lease',
      ['index.ts', 'if (root !== null) await this.#mark(root, reached);', ';'],
      [
        'index.ts',
        'const leases = [',
        'await new Promise((resolve) => setTimeout(resolve, 1000)); const leases = [',
      ],
    ],
    [
      'never lets a lease expire',
      'lease',
      'the end of its lease',
      ['index.ts', 'lease.untilMs <= clock.now()', 'false'],
    ],
  ])('fails if it %s', ([, id, message, ...edits]) =>
    expectFailure(snapshotStoreSuite(factoryOf(WHOLE_STORE, 'openStore', edits), STORE_OPTIONS), id, message),
  );

  it.for([
    [CHECKPOINT_TEMPLATE, 'openStore'],
    ['storage-chunks/src', 'openChunks'],
  ] as const)('passes if it is the unchanged %s', async ([folder, open]) => {
    const { cases } = await reportOf(snapshotStoreSuite(factoryOf(folder, open, []), { seeds: 1 }));
    const isExcused = (reason = '') => /^(the store has no |not declared: (full|failure))/.test(reason);
    expect(cases.filter(({ outcome, reason }) => outcome !== 'passed' && !isExcused(reason))).toEqual([]);
  });
});

const TRANSPORT_TEMPLATE = 'create-smalti-plugin/templates/transport/src';

async function transportCases(edits: readonly Edit[]) {
  const { tcpTransport } = await import(join(plant(TRANSPORT_TEMPLATE, edits), 'index.ts'));
  return transportSuite(socketTransport({ open: tcpTransport }));
}

describe('real sockets', { timeout: 120_000 }, () => {
  it.for<PlantedBug>([
    ['ignores advertise', 'advertise', 'ignores advertise', ['index.ts', 'advertise ?? ', '']],
    ['leaks its listener', 'closes-listener', 'leaks its listener', ['index.ts', 'server.close();', '']],
    [
      'waits for its connections before it ends them',
      'close-does-not-wait',
      'close() still waits',
      ['index.ts', 'server.close();', "await once(server.close(), 'close');"],
    ],
    [
      'waits for a connection that has sent nothing',
      'close-does-not-wait',
      'close() still waits',
      ['index.ts', 'links.accept(', "socket.once('readable', () => links.accept("],
      ['index.ts', 'remotePort}`);', 'remotePort}`));'],
      ['index.ts', 'server.close();', "await Promise.all([once(server.close(), 'close'), links.close()]);"],
    ],
  ])('expose a transport template that %s', async ([, id, message, ...edits]) =>
    expectFailure(await transportCases(edits), id, message),
  );

  it('pass a transport that leaves the error of an address in use uncaught', async () => {
    const listening = "await new Promise((resolve) => server.once('listening', resolve));";
    const cases = await transportCases([['index.ts', "await once(server, 'listening');", listening]]);
    const report = await reportOf(cases.filter(({ id }) => id === 'transport/address-in-use'));
    expect(report.cases).toMatchObject([{ outcome: 'passed' }]);
  });

  it('pass a transport whose harness waits for a server of its own', async () => {
    const { tcpTransport } = await import(join(plant(TRANSPORT_TEMPLATE, []), 'index.ts'));
    const factory = socketTransport({ open: tcpTransport });
    const create = async (): Promise<TransportHarness> => {
      const harness = await factory.create();
      const servers: Server[] = [];
      return {
        ...harness,
        async start(name, limits) {
          const server = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
          servers.push(server);
          await once(server, 'listening');
          return await harness.start(name, limits);
        },
        async dispose() {
          await harness.dispose();
          for (const server of servers) await once(server.close(), 'close');
        },
      };
    };
    const cases = transportSuite({ ...factory, create });
    const report = await reportOf(cases.filter(({ id }) => id === 'transport/close-does-not-wait'));
    expect(report.cases).toMatchObject([{ outcome: 'passed' }]);
  });

  const reader = 'building-blocks/transport/stream/segments.ts';
  const link = 'building-blocks/transport/stream/stream-link.ts';
  const start = 'read(chunk: Uint8Array): void {';
  it.for<PlantedBug>([
    [
      'forgets half of a header',
      'split-reads',
      'mishandles a header',
      [reader, start, `${start} if (this.#state === 'header') this.#filled = 0;`],
    ],
    [
      'throws at half of a header',
      'split-reads',
      'mishandles a header',
      [reader, start, `${start} if (this.#state === 'header') chunk.readUInt16BE(1);`],
    ],
    [
      'caps messages',
      'declared-limit',
      'below its declared limit',
      [link, 'this.#deps.limits.maxMessageBytes', '2 ** 24'],
    ],
  ])('expose framing that %s', async ([, id, message, ...edits]) => {
    const blocks = join(plant('core/src', edits), 'building-blocks/transport/index.ts');
    await expectFailure(await transportCases([['index.ts', '@smalti/core/transport', blocks]]), id, message);
  });
});

/** Returns the Unix transport of the guide. */
async function plantUnixTransport(edits: readonly Edit[]) {
  const guide = readFileSync(join(import.meta.dirname, '../../../../docs/toolkit/transports.md'), 'utf8');
  const code = /^```ts\n(.*?)^const factory/ms.exec(guide)?.[1];
  const file = join(plant(TRANSPORT_TEMPLATE, []), 'unix.ts');
  const program = `${code?.replace(/^import .*'node:test';$/m, '')}export { unixTransport };`;
  writeFileSync(file, edits.reduce(applyEdit, program));
  return (await import(file)).unixTransport;
}

async function unixCases(...edits: readonly Edit[]) {
  const open = await plantUnixTransport(edits);
  const listen = (name: string, directory: string) => join(directory, `${name}.sock`);
  return transportSuite(socketTransport({ open, listen }));
}

describe('Unix sockets', { timeout: 120_000 }, () => {
  it('pass the transport of the guide, and skip no case', async () => {
    const { cases } = await reportOf(await unixCases());
    expect(cases.filter(({ outcome }) => outcome !== 'passed')).toEqual([]);
  });

  it('let only one of two concurrent starts replace a stale socket', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'smalti-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const listen = join(directory, 'n1.sock');
    const killed = createServer().listen(`${listen}~`);
    await once(killed, 'listening');
    renameSync(`${listen}~`, listen);
    killed.close();
    const start = (open: (options: object) => Promise<Transport>) => open({ ...nodePlatform(), listen });
    // The second transport starts after the first one has found the socket stale.
    const first = await plantUnixTransport([
      ['unix.ts', 'probe.destroy();', 'probe.destroy(); await unixTransport.onProbed();'],
    ]);
    const second = await plantUnixTransport([]);
    const listening: Transport[] = [];
    first.onProbed = () => start(second).then((transport) => listening.push(transport), String);
    listening.push(await start(first));
    for (const transport of listening) await transport.close();
    expect(listening).toHaveLength(1);
  });

  it.for<PlantedBug>([
    [
      'keeps a stale socket',
      'restart',
      'cannot restart after kill -9',
      ['unix.ts', 'if (isStale)', 'if (false)'],
    ],
    ['removes a live socket', 'address-in-use', 'takes over', ['unix.ts', 'if (isStale)', '']],
    [
      'removes a live socket before it fails',
      'address-in-use',
      'takes over',
      ['unix.ts', 'if (isStale)', "if (!isStale) throw await rm(path).then(() => new Error('in use')); else"],
    ],
  ])('expose a transport that %s', async ([, id, message, ...edits]) =>
    expectFailure(await unixCases(...edits), id, message),
  );
});
