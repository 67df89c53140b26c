import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DiskError, silentLogger, toNetworkId, toPeerId } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { defineService, mapOf } from '@smalti/machine';
import type { Plugins } from '@smalti/node';
import { findHolder, nodePlatform, openDisk } from '@smalti/platform-node';
import type { LogStoreContext } from '@smalti/raft';
import { type ComposedNode, type ComposeOptions, composeNode, createNode } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { openChunks } from '@smalti/storage-chunks';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { openSqlite } from '@smalti/storage-sqlite';
import { openWal } from '@smalti/storage-wal';
import { memoryHub } from '@smalti/transport-memory';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

const KEY = '32 random bytes from a secret store';
const platform = nodePlatform({ logger: silentLogger });
// All tests share the hub, so a transport that stays open makes the next start fail.
const hub = memoryHub(platform);
const options = { firstSegmentBytes: 64 * 1024 };
const smallWal: NonNullable<Plugins['logStore']> = (context) => openWal({ ...context, options });
const book = defineService({
  name: 'example.com/guest-book',
  state: { guests: mapOf<boolean>() },
  commands: { sign: ({ guests }, guest: string) => guests.set(guest, true) },
  queries: { hasSigned: ({ guests }, guest: string) => guests.get(guest) },
});

let home: string;
let data: string;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'smalti-compose-'));
  data = join(home, 'n1');
});
afterEach(() => rmSync(home, { recursive: true }));

function compose(changed: Partial<ComposeOptions['plugins']> = {}, others = {}): Promise<ComposedNode> {
  const plugins = { logStore: smallWal, checkpointStore: openChunks, transport: hub, ...changed };
  return composeNode({ id: 'n1', data, listen: 'n1', platform, plugins, ...others });
}

function groupOptions() {
  const sync = [logReplay(), snapshotSync()];
  return { keys: [KEY], machine: book(), sync, peers: { n1: 'n1' }, bootstrap: true, leadAloneAtOnce: true };
}

async function expectRefusal(start: Promise<unknown>, code: string, text: string): Promise<void> {
  await expect(start).rejects.toMatchObject({ code, message: expect.stringContaining(text) });
}

describe('composeNode', () => {
  it('opens the log and the checkpoints of a node that was wired by hand', async () => {
    const store = await openWal({ ...platform, disk: await openDisk(data), node: toPeerId('n1'), options });
    const wired = createNode({
      network: toNetworkId('example'),
      platform,
      store,
      transport: hub.transport('n1'),
    });
    const names = { ...groupOptions(), keys: [new TextEncoder().encode(KEY)] };
    const disk = await openDisk(join(data, 'checkpoints'));
    const checkpoints = { store: await openChunks({ ...platform, disk, owner: wired.ownerOf(names) }) };
    const before = await wired.join({ ...names, checkpoints });
    await before.when.online();
    await before.execute(book.command('sign', 'Ada'));
    await before.checkpoints.take();
    await wired.close();

    {
      await using withoutNetwork = await compose();
      await expectRefusal(withoutNetwork.join(groupOptions()), 'STORAGE_FOREIGN', 'network');
    }
    await using node = await compose({}, { network: 'example' });
    const group = await node.join({ ...groupOptions(), sync: [logReplay, snapshotSync] });
    await group.when.online();
    expect(group.status().checkpoints?.kept).toHaveLength(1);
    expect((await group.query(book.query('hasSigned', 'Ada'))).result).toBe(true);
  });

  it.each([
    ['openWal', smallWal],
    ['memoryStore, which has no lock', memoryStore],
  ])('locks the directory until it is closed, with %s', async (_, logStore) => {
    const first = await compose({ logStore });
    await expectRefusal(compose({ logStore }, { listen: 'other' }), 'STORAGE_LOCKED', data);
    await first.close();
    await using second = await compose({ logStore }, { listen: 'other' });
    expect(second.address).toBe('other');
  });

  it.each(['first', 'second'])(
    'lets only one of two nodes run that open at their %s start',
    async (start) => {
      if (start === 'second') await (await compose({ logStore: memoryStore })).close();
      const starts: Promise<ComposedNode>[] = [];
      const logStore = async (context: LogStoreContext) => {
        starts.push(compose({ logStore: memoryStore }, { listen: 'other' }));
        await Promise.allSettled(starts.slice(1));
        return memoryStore(context);
      };
      starts.push(compose({ logStore }));
      await Promise.allSettled(starts);
      const outcomes = starts.map((each) =>
        each.then(
          (node) => node.close().then(() => 'runs'),
          ({ code }) => code,
        ),
      );
      expect((await Promise.all(outcomes)).sort()).toEqual(['STORAGE_LOCKED', 'runs']);
    },
  );

  it('is kept out by a running node whose lock files it cannot write', async () => {
    await using _running = await compose({ logStore: memoryStore });
    // Unlike a file of another user, a dangling link also stops root.
    for (const name of readdirSync(data).filter((each) => each.startsWith('.smalti-'))) {
      rmSync(join(data, name));
      symlinkSync(join(home, 'missing'), join(data, name));
    }
    await expect(compose({ logStore: memoryStore }, { listen: 'other' })).rejects.toMatchObject({
      code: 'STORAGE_LOCKED',
    });
  });

  describe('on a disk that does not identify the holder of a lock', () => {
    /** @param refusals is how often another process seems to hold the main lock. */
    function composeOnPlainDisk(logStore: ComposeOptions['plugins']['logStore'], refusals = 0) {
      let attempts = 0;
      const openPlainDisk = async (path: string) => {
        const disk = await openDisk(path);
        const lock = disk.lock.bind(disk);
        disk.lock = (name, done) => {
          const refuse = () => done(new DiskError('locked', name, 'it is held'), undefined as never);
          if (name === 'lock' && attempts++ < refusals) process.nextTick(refuse);
          else lock(name, (error, held) => (error?.code === 'locked' ? refuse() : done(error, held)));
        };
        return disk;
      };
      return compose({ logStore }, { platform: { ...platform, openDisk: openPlainDisk } });
    }

    it('opens a store only once if it takes the lock through the given disk', async () => {
      const logStore = vi.fn(smallWal);
      await using _node = await composeOnPlainDisk(logStore);
      expect(logStore).toHaveBeenCalledOnce();
    });

    it('takes the lock if its holder has left while the store closed', async () => {
      await using _node = await composeOnPlainDisk(memoryStore, 1);
      expect(await findHolder(data, 'lock')).not.toBeNull();
    });
  });

  it('refuses a directory that a recovery has replaced while the store opened', async () => {
    const logStore = (context: LogStoreContext) => {
      writeFileSync(join(data, 'given-up'), '');
      return memoryStore(context);
    };
    await expect(compose({ logStore })).rejects.toThrow('smalti recover has replaced its cluster');
  });

  it.each([
    ['that is frozen', Object.freeze],
    [
      'with a read-only method',
      (disk: object) => Object.defineProperty(disk, 'lock', { writable: false, configurable: false }),
    ],
  ])('accepts a disk %s', async (_, protect) => {
    const openProtected = async (path: string) => {
      const disk = await openDisk(path);
      const names = ['open', 'makeDirectory', 'list', 'rename', 'unlink', 'syncDirectory', 'lock'] as const;
      const methods = Object.fromEntries(names.map((name) => [name, disk[name].bind(disk)]));
      return protect({ location: disk.location, ...methods });
    };
    await using node = await compose({}, { platform: { ...platform, openDisk: openProtected } });
    expect(node.address).toBe('n1');
  });

  it('lets a store wrap the methods of its disk in place', async () => {
    let opened = 0;
    const locked: string[] = [];
    const logStore = (context: LogStoreContext) => {
      const { disk } = context;
      const { open, lock } = disk;
      disk.lock = (path, done) => {
        locked.push(path);
        lock(path, done);
      };
      disk.open = (...args) => {
        opened += 1;
        open(...args);
      };
      return openWal({ ...context, options });
    };
    await using _node = await compose({ logStore });
    expect([opened > 0, locked]).toEqual([true, ['lock']]);
  });

  it('accepts a store that has locked the directory beforehand', async () => {
    const store = await openWal({ ...platform, disk: await openDisk(data), node: toPeerId('n1'), options });
    await using node = await compose({ logStore: () => store });
    await (await node.join(groupOptions())).when.online();
  });

  it('refuses the directory of another node or store, and leaves it as it was', async () => {
    {
      await using node = await compose();
      await node.join(groupOptions());
    }
    const files = readdirSync(data);
    await expectRefusal(compose({}, { id: 'n2' }), 'STORAGE_FOREIGN', 'n1');
    await expectRefusal(
      compose({ logStore: openSqlite }),
      'STORAGE_FOREIGN',
      'written by @smalti/storage-wal',
    );
    expect(readdirSync(data)).toEqual(files);
    await using node = await compose({ checkpointStore: MemorySnapshotStore });
    await expectRefusal(node.join(groupOptions()), 'STORAGE_FOREIGN', 'written by @smalti/storage-chunks');
  });

  it.each([
    ['given-up', (path: string) => writeFileSync(path, '{}')],
    ['restore-unfinished', (path: string) => mkdirSync(path)],
  ])('refuses a log beside the marker %s', async (marker, create) => {
    await (await compose()).close();
    create(join(data, marker));
    await expectRefusal(compose(), 'STORAGE_FOREIGN', `contains ${marker}: `);
  });

  it('records a store plugin, and notices that its log is lost', async () => {
    await (await compose({ logStore: openSqlite })).close();
    for (const logStore of [smallWal, memoryStore])
      await expectRefusal(compose({ logStore }), 'STORAGE_FOREIGN', 'written by @smalti/storage-sqlite');
    await (await compose({ logStore: openSqlite })).close();
    for (const name of readdirSync(data)) if (name.startsWith('log.db')) rmSync(join(data, name));
    await expectRefusal(compose({ logStore: openSqlite }), 'STORAGE_FOREIGN', 'written for incarnation');
  });

  it('closes the store and the transport after a failed start', async () => {
    async function newerWal(context: LogStoreContext) {
      const store = await openWal({ ...context, options });
      return Object.assign(store, { descriptor: { ...store.descriptor, contractVersion: 2 } });
    }
    await expectRefusal(compose({ logStore: newerWal }), 'PLUGIN_MISMATCH', 'upgrade @smalti/core');
    await expectRefusal(compose({}, { markEveryMs: 0 }), 'BAD_OPTION', 'markEveryMs');
    await (await compose()).close();
  });

  it.each([
    [{ logStore: 'wal' }, {}, 'import the package'],
    [{ logStore: Promise.resolve() }, {}, 'without calling it'],
    [{ transport: undefined }, {}, 'such as wsTransport'],
    [{ strategies: [] }, {}, 'node.join as sync'],
    [{}, { transport: hub }, 'as plugins.transport'],
    [{}, { key: KEY }, 'node.join as keys'],
    [{}, { netwrok: 'a' }, 'did you mean network?'],
    [{}, { id: undefined }, "option id: must be a string such as 'n1'"],
    [{}, { id: 'node 1' }, '"node 1"'],
    [{}, { listen: 9001 }, 'but is 9001'],
    [{}, { platform: nodePlatform }, 'nodePlatform()'],
  ])('explains mistake %# before it creates the directory', async (plugins, others, text) => {
    await expectRefusal(compose(plugins as object, others), 'BAD_OPTION', text);
    expect(existsSync(data)).toBe(false);
  });
});

describe('join of a composed node', () => {
  it('opens one checkpoint store for each group, and closes it if the join fails', async () => {
    await using node = await compose();
    await expectRefusal(
      node.join({ ...groupOptions(), checkpoints: { everyBytes: 1 } }),
      'BAD_OPTION',
      'everyBytes',
    );
    const [first, again] = await Promise.all([node.join(groupOptions()), node.join(groupOptions())]);
    expect(again).toBe(first);
    const other = { ...groupOptions(), keys: [`another ${KEY}`] };
    await expectRefusal(node.join(other), 'STORAGE_FOREIGN', 'its own checkpoints.directory');
    await node.join({ ...other, checkpoints: { directory: join(data, 'other') } });
    expect(readdirSync(join(data, 'other'))).toContain('identity');
  });

  it('keeps a store that checks nothing out of the directories of the log and of another group', async () => {
    await using node = await compose({ checkpointStore: MemorySnapshotStore });
    await expectRefusal(
      node.join({ ...groupOptions(), checkpoints: { directory: data } }),
      'STORAGE_FOREIGN',
      'a directory of its own',
    );
    expect(readdirSync(data)).not.toContain('store.json');
    await node.join(groupOptions());
    await expectRefusal(
      node.join({ ...groupOptions(), keys: [`another ${KEY}`] }),
      'STORAGE_FOREIGN',
      'written for group',
    );
  });

  it('releases both stores if the node closes during a join, and joins a closing group again', async () => {
    const closed = await compose();
    await Promise.all([closed.join(groupOptions()), closed.close()]);
    await using node = await compose();
    const first = await node.join(groupOptions());
    await first.when.online();
    await first.execute(book.command('sign', 'Ada'));
    const [, second] = await Promise.all([first.close(), node.join(groupOptions())]);
    expect((await second.query(book.query('hasSigned', 'Ada'))).result).toBe(true);
  });

  it('explains mistakes before it claims a directory', async () => {
    await using node = await compose({ logStore: memoryStore });
    for (const [mistake, text] of [
      [{ key: KEY }, 'did you mean keys?'],
      [{ keys: KEY }, 'such as [key]'],
      [{ keys: ['short'] }, 'at least 16'],
      [{ machine: book }, 'call a definition'],
      [{ sync: logReplay() }, 'must be a list'],
      [{ limits: { windowByte: 1 } }, 'did you mean windowBytes?'],
      [{ timing: { heartbeatMS: 1 } }, 'did you mean heartbeatMs?'],
      [{ peers: { n1: 9001 } }, 'but is 9001'],
      [{ peers: ['n1'] }, 'ids to addresses'],
      [{ peers: { n2: 'n2' } }, 'must also list this node'],
    ] as [object, string][])
      await expectRefusal(node.join({ ...groupOptions(), ...mistake }), 'BAD_OPTION', text);
    expect(existsSync(join(data, 'checkpoints'))).toBe(false);
  });

  it('takes no checkpoints without a factory or a store', async () => {
    await using node = await compose({ logStore: memoryStore, checkpointStore: undefined });
    await expectRefusal(
      node.join({ ...groupOptions(), checkpoints: {} }),
      'BAD_OPTION',
      'plugins.checkpointStore',
    );
    const group = await node.join({ ...groupOptions(), sync: [logReplay()] });
    await group.when.online();
    expect(group.status().checkpoints).toBeNull();
  });
});
