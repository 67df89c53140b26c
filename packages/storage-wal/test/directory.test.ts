import { type DiskFile, type LogStore, SmaltiError, toPeerId } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { findWalOwner, openWal, walFiles } from '../src/index.ts';
import { configuration, entries, GROUP, hard, NODE, OTHER_VOTE, show, VOTE, World } from './world.ts';

describe('a directory', () => {
  it('has only files that walFiles recognizes', () => {
    const world = new World();
    const store = world.open();
    world.write(world.openLog(store), { entries: entries(1, 2), hardState: hard(1) });
    world.wait<void>((done) => store.record?.replace(Uint8Array.of(1), done));
    const names = world.node.disk
      .paths()
      .filter((name) => name !== 'lock')
      .toSorted();
    expect([...names, 'notes.txt', 'wal-1.log'].filter(walFiles.includes)).toEqual(names);
    expect(names.filter((name) => !walFiles.holdsData(name))).toEqual(['identity', 'node-record']);
  });

  it('of another node is refused, with both names, and is not touched (H35)', () => {
    const world = new World();
    world.wait<void>((done) => world.open().close(done));
    const before = world.node.disk.paths().map((path) => [path, world.node.disk.contents(path)]);
    const error = world.waitError(world.opening(toPeerId('n7')));
    expect(error.code).toBe('STORAGE_FOREIGN');
    expect(error.message).toContain('belongs to node n1, but this is node n7');
    expect(world.node.disk.paths().map((path) => [path, world.node.disk.contents(path)])).toEqual(before);
  });

  it('can be refused by the accept callback, and is not touched (H35)', () => {
    const world = new World();
    const store = world.open();
    world.write(world.openLog(store), { entries: entries(1, 2), hardState: hard(1) });
    world.wait<void>((done) => store.close(done));
    const before = world.node.disk.paths().map((path) => [path, world.node.disk.contents(path)]);
    const accept = (groups: readonly string[]): void => {
      throw new SmaltiError('STORAGE_FOREIGN', `holds ${groups.join()}`);
    };
    const error = world.waitError<LogStore | null>((done) =>
      openWal({ ...world.node.ports, node: NODE, options: world.options, accept }, done),
    );
    expect(error).toMatchObject({ code: 'STORAGE_FOREIGN', message: `holds ${GROUP}` });
    expect(world.node.disk.paths().map((path) => [path, world.node.disk.contents(path)])).toEqual(before);
    expect(world.openLog(world.open()).last.index).toBe(2);
  });

  it('that holds something else is refused, and is not touched (H35)', () => {
    const world = new World();
    world.wait<DiskFile>((done) => world.node.ports.disk.open('photo.jpg', 'create', done as never));
    const error = world.waitError(world.opening());
    expect(error.code).toBe('STORAGE_FOREIGN');
    expect(error.message).toContain('photo.jpg');
    expect(world.node.disk.paths()).toEqual(['photo.jpg']);
  });

  it('reports its owner even while in use, and reports progress while it is read', async () => {
    const world = new World();
    const owner = async () => {
      const found = findWalOwner(world.node.ports);
      world.sim.runSync(world.sim.now + 1_000);
      return await found;
    };
    expect(await owner()).toBeNull();
    const store = world.open();
    expect(await owner()).toEqual(store.identity);
    const log = world.openLog(store);
    for (let index = 1; index < 60; index += 10)
      world.write(log, { entries: entries(index, index + 9, 1, 400), hardState: hard(1) });
    world.wait<void>((done) => store.close(done));
    const reported: [number, number][] = [];
    const progress = (done: number, all: number): void => void reported.push([done, all]);
    world.wait<LogStore | null>((done) =>
      openWal({ ...world.node.ports, node: NODE, options: world.options, progress }, done),
    );
    expect(reported.length).toBeGreaterThan(2);
    expect(reported.map(([done]) => done)).toEqual(reported.map(([done]) => done).toSorted((a, b) => a - b));
    expect(reported.at(-1)?.[0]).toBe(reported[0]?.[1]);
    world.wait<void>((done) => world.node.ports.disk.unlink('identity', (error) => done(error as never)));
    await expect(owner()).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
  });

  it('that is in use is refused (H35)', () => {
    const world = new World();
    world.open();
    const error = world.waitError(world.opening());
    expect(error.code).toBe('STORAGE_LOCKED');
    expect(error.message).toContain('Two nodes cannot share a directory');
  });

  it('of another format is refused, and one with a damaged identity (H35)', async () => {
    for (const [text, code] of [
      ['smalti wal 2\n', 'STORAGE_VERSION'],
      ['smalti wal 1\nnode n1\n', 'STORAGE_CORRUPT'],
    ] as const) {
      const world = new World();
      const { disk, hasher } = world.node.ports;
      const sum = hasher.crc32(new TextEncoder().encode(text)).toString(16).padStart(8, '0');
      const bytes = new TextEncoder().encode(`${text}crc ${sum}\n`);
      const file = world.wait<DiskFile>((done) => disk.open('identity', 'create', done as never));
      world.wait<void>((done) => file.writeAndSync(0, bytes, done as never));
      expect(world.waitError(world.opening()).code).toBe(code);
      await expect(world.sim.complete(findWalOwner(world.node.ports))).rejects.toMatchObject({ code });
      expect(world.node.disk.paths()).toEqual(['identity']);
    }
  });

  it.each([
    { kind: 'list' },
    { kind: 'lock' },
    { kind: 'open', path: 'identity' },
    { kind: 'read', path: 'hard-state' },
    { kind: 'read', path: 'node-record' },
  ] as const)('that cannot be read or locked is refused with the reason: %o', (fault) => {
    const world = new World();
    const store = world.open();
    world.wait<void>((done) => store.record?.replace(Uint8Array.of(1), done));
    world.wait<void>((done) => store.close(done));
    world.node.disk.fail({ ...fault, code: 'denied' });
    expect(world.waitError(world.opening()).code).toBe('STORAGE_ACCESS');
    expect(world.open().record?.bytes).toEqual(Uint8Array.of(1));
  });

  it('keeps its incarnation, and a new one has another', () => {
    const world = new World();
    const { incarnation } = world.open().identity;
    expect(world.reopen().identity.incarnation).toBe(incarnation);
    expect(new World(2).open().identity.incarnation).not.toBe(incarnation);
  });
});

describe('a full disk', () => {
  it('refuses writes atomically, allows pruning, and resumes when space is available (H23, H32)', () => {
    const world = new World();
    const log = world.openLog(world.open());
    world.write(log, { entries: entries(1, 2), hardState: hard(1) });
    world.sim.runSync(world.sim.now + 100);
    world.node.disk.capacity = world.node.disk.used;
    let last = 2;
    let refused = null;
    while (refused === null) {
      refused = world.awaitCallback<void>((done) =>
        log.write({ entries: entries(last + 1, last + 3, 1, 500) }, done),
      ).error;
      if (refused === null) last += 3;
    }
    expect(refused).toMatchObject({ code: 'STORAGE_FULL', retryable: true });
    expect(log.last.index).toBe(last);
    const results: string[] = [];
    log.write({ entries: entries(last + 1, last + 9, 2, 500) }, (error) => results.push(error?.code ?? 'ok'));
    log.write({ entries: entries(last + 10, last + 10, 2) }, (error) => results.push(error?.code ?? 'ok'));
    world.sim.runSync(world.sim.now + 100);
    expect(results).toEqual(['STORAGE_FULL', 'STORAGE_FULL']);
    expect(show(world.read(log)).length).toBe(last);
    expect(world.waitError<void>((done) => log.probe(9000, done)).code).toBe('STORAGE_FULL');
    world.wait<void>((done) => log.prunePrefix((last - 1) as never, done));
    world.sim.runSync(world.sim.now + 100);
    world.wait<void>((done) => log.probe(2000, done));
    world.write(log, { entries: entries(last + 1, last + 3, 2, 500) });
    const again = world.openLog(world.reopen());
    expect([again.base.index, again.last.index]).toEqual([last - 1, last + 3]);
  });

  it('with copy-on-write refuses writes to preallocated space, and resumes when space is available (H23, H32)', () => {
    const world = new World();
    const store = world.open();
    const log = world.openLog(store);
    const faults: string[] = [];
    store.onFault(({ code }) => faults.push(code));
    world.write(log, { entries: entries(1, 2), hardState: hard(1, VOTE) });
    world.sim.runSync(world.sim.now + 100);
    const { disk } = world.node;
    disk.copyOnWrite = true;
    // Allow one more disk block in each round: first none, then enough for the batch, then enough for the
    // hard-state file too but not for the next segment, and so on.
    for (let blocks = 0; blocks < 5; blocks++) {
      disk.capacity = disk.used + blocks * 4096;
      for (let term = 10 * blocks + 2; term < 10 * blocks + 8; term++) {
        const before = log.hardState;
        const { error } = world.awaitCallback<void>((done) =>
          log.write({ hardState: hard(term, VOTE) }, done),
        );
        if (error !== null) expect([error.code, log.hardState]).toEqual(['STORAGE_FULL', before]);
        else expect(log.hardState.term).toBe(term);
        if (blocks === 0) expect(error?.code).toBe('STORAGE_FULL');
      }
      if (blocks === 0)
        expect(world.waitError<void>((done) => log.probe(100, done)).code).toBe('STORAGE_FULL');
    }
    disk.capacity = Number.POSITIVE_INFINITY;
    world.wait<void>((done) => log.probe(100, done));
    world.write(log, { entries: entries(3, 4, 99), hardState: hard(99, OTHER_VOTE) });
    expect(faults).toEqual([]);
    const again = world.openLog(world.reopen());
    expect(show(world.read(again))).toEqual(['1:1', '2:1', '3:99', '4:99']);
    expect(again.hardState).toMatchObject({ term: 99, vote: OTHER_VOTE, doubt: false });
  });

  it.each(['write', 'sync'] as const)(
    'may occur in the hard-state file, at a %s, and changes no vote (H5)',
    (kind) => {
      for (const how of ['kill', 'crash'] as const) {
        const world = new World();
        const log = world.openLog(world.open());
        world.write(log, { hardState: hard(1) });
        world.node.disk.fail({ kind, path: 'hard-state', code: 'full' });
        const error = world.waitError<void>((done) => log.write({ hardState: hard(2, VOTE) }, done));
        expect([error.code, log.hardState.term]).toEqual(['STORAGE_FULL', 1]);
        world.write(log, { hardState: hard(2, OTHER_VOTE) });
        expect(world.openLog(world.reopen(how)).hardState).toMatchObject({ term: 2, vote: OTHER_VOTE });
      }
    },
  );

  it('can interrupt a write, whose partial data is abandoned (H23)', () => {
    const world = new World();
    let log = world.openLog(world.open());
    world.write(log, { entries: entries(1, 2) });
    world.node.disk.fail({ kind: 'write', code: 'full' });
    const error = world.waitError<void>((done) => log.write({ entries: entries(3, 20, 1, 200) }, done));
    expect(error.code).toBe('STORAGE_FULL');
    world.write(log, { entries: entries(3, 6, 2) });
    log = world.openLog(world.reopen());
    expect(show(world.read(log))).toEqual(['1:1', '2:1', '3:2', '4:2', '5:2', '6:2']);
    expect(log.hardState.doubt).toBe(false);
  });

  it.each(['sync', 'write'] as const)(
    'may occur at a %s of the next segment, which is left behind if it cannot be removed (H23)',
    (kind) => {
      const world = new World();
      const log = world.openLog(world.open());
      world.write(log, { entries: entries(1, 2) });
      world.sim.runSync(world.sim.now + 100);
      const path = 'wal-0000000002.log';
      for (const each of [kind, 'unlink'] as const) world.node.disk.fail({ kind: each, code: 'full', path });
      // This entry is larger than the preallocated segment.
      const long = { entries: entries(3, 3, 1, 20_000) };
      expect(world.waitError<void>((done) => log.write(long, done)).code).toBe('STORAGE_FULL');
      expect(world.node.disk.paths()).toContain(path);
      world.write(log, long);
      for (const how of ['kill', 'crash'] as const) {
        expect(show(world.read(world.openLog(world.reopen(how))))).toEqual(['1:1', '2:1', '3:1']);
      }
      expect(world.node.disk.paths()).not.toContain(path);
    },
  );

  it('refuses a new group until space is available', () => {
    const world = new World();
    const store = world.open();
    world.node.disk.fail({ kind: 'write', code: 'full' });
    expect(world.waitError((done) => store.openGroup(GROUP, done)).code).toBe('STORAGE_FULL');
    expect(store.groups).toEqual([]);
    world.write(world.openLog(store), { entries: entries(1, 2) });
    expect(world.reopen().groups).toEqual([GROUP]);
  });

  it('can interrupt a write, and the log still opens after a power loss during the switch to a new segment (H23)', () => {
    // With each seed, a different part of the write survives the power loss.
    for (let seed = 1; seed <= 4; seed++) {
      const world = new World(seed);
      const { node, sim } = world;
      const log = world.openLog(world.open());
      // Use enough configuration entries that the next segment's header spans several sectors and can be
      // torn.
      const kept = Array.from({ length: 20 }, (_, i) => configuration(i + 1));
      world.write(log, { entries: kept });
      const first = 'wal-0000000001.log';
      node.disk.fail({ kind: 'write', code: 'full', path: first });
      const refused = world.waitError<void>((done) => log.write({ entries: entries(21, 28, 1, 200) }, done));
      expect(refused.code).toBe('STORAGE_FULL');
      const end = node.disk.onOperation(({ kind, path }, stage) => {
        if (kind !== 'write' || !path.startsWith('wal-') || stage !== 'applied') return;
        expect(path).not.toBe(first);
        node.crash({
          choose: (item, options) => (item.path === path && (item.offset ?? 0) > 0 ? 0 : options - 1),
        });
      });
      log.write({ entries: entries(21, 22, 2) }, () => {});
      while (node.running && sim.step());
      expect(node.running).toBe(false);
      end();
      node.restart();
      const again = world.openLog(world.open());
      expect(show(world.read(again, 1, 20))).toEqual(show(kept));
      expect(again.hardState.doubt).toBe(false);
    }
  });
});

describe('a disk that fails', () => {
  it.each(['write', 'sync'] as const)('stops the store permanently: %s (H23)', (kind) => {
    const world = new World();
    const store = world.open();
    const log = world.openLog(store);
    const reported: string[] = [];
    store.onFault((error) => reported.push(`fault ${error.code}`));
    world.sim.runSync(world.sim.now + 100);
    world.node.disk.fail({ kind });
    log.write({ entries: entries(1, 2) }, (error) => reported.push(`write ${error?.code}`));
    world.sim.runSync(world.sim.now + 100);
    expect(reported).toEqual(['write STORAGE_FAILED', 'fault STORAGE_FAILED']);
    world.expectRefusals(store, log, 'STORAGE_FAILED');
    world.wait<void>((done) => log.close(done));
    world.wait<void>((done) => store.close(done));
  });

  it('while a segment is added is not mistaken for a full one', () => {
    const world = new World();
    const log = world.openLog(world.open());
    world.node.disk.fail({ kind: 'sync', times: Number.POSITIVE_INFINITY });
    const long = { entries: entries(1, 1, 1, 20_000) };
    expect(world.waitError<void>((done) => log.write(long, done)).code).toBe('STORAGE_FAILED');
  });
});

it.each([
  { segmentBytes: 4_096 },
  { segmentBytes: 2 ** 30 },
  { segmentBytes: 8_192.5 },
  { maxBatchBytes: 0 },
  { maxBatchBytes: Number.NaN },
])('refuses the options %o, and creates nothing', (options) => {
  const world = new World(1, options);
  expect(world.waitError(world.opening()).code).toBe('BAD_OPTION');
  expect(world.node.disk.paths()).toEqual([]);
});
