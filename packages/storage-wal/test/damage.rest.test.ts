import { THOROUGH } from '@smalti/config/thorough';
import type { Entry, GroupLog, HardState, SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { interruptOpening, type OpenResult, openCopy } from './image.ts';
import {
  CallbackResult,
  configuration,
  entries,
  GROUP,
  hard,
  OTHER_GROUP,
  OTHER_VOTE,
  show,
  VOTE,
  World,
} from './world.ts';

const SECTOR = 512;
/** The number of leading bytes of a sector that are all tested, because each has a different meaning. */
const HEAD = 24;

/**
 * Returns the distance to the next byte to corrupt. Trying every byte takes minutes, and most are equivalent:
 * damage before the last batch is always refused in the same way, bytes well after that batch are ignored,
 * and payload bytes within a sector are alike.
 */
function strideAt(path: string, offset: number, last: { path: string; from: number; to: number }): number {
  const near = path === last.path && offset >= last.from - SECTOR && offset < last.to + 2 * SECTOR;
  if (THOROUGH || !path.startsWith('wal-')) return 1;
  return near ? strideWithin(offset) : 23;
}

function strideWithin(offset: number): number {
  const [at, stride] = [offset % SECTOR, 11];
  return THOROUGH || at < HEAD || at + stride > SECTOR ? 1 : stride;
}

/**
 * Creates a directory with a few batches. The last batch is several sectors long and lies in the last
 * segment.
 */
function createDirectory(): { world: World; before: string[]; all: string[] } {
  const world = new World();
  const store = world.open();
  const a = world.openLog(store);
  const b = world.openLog(store, OTHER_GROUP);
  world.write(a, { entries: [configuration(1), ...entries(2, 4)], hardState: hard(1, VOTE, 1) });
  world.write(b, { entries: entries(1, 3), hardState: hard(5, VOTE) });
  for (let i = 0; i < 3; i++) world.write(a, { entries: entries(5 + i * 5, 9 + i * 5, 1, 700) });
  world.write(a, {
    truncateFrom: 18 as never,
    entries: entries(18, 20, 2),
    hardState: hard(2, OTHER_VOTE, 17),
  });
  const before = show(world.read(a));
  world.write(a, { entries: entries(21, 25, 2, 300) });
  const all = show(world.read(a));
  world.sim.runSync(world.sim.now + 1000);
  return { world, before, all };
}

/** Returns the last segment in use, and the byte range of its last batch. */
function lastBatch(world: World): { path: string; from: number; to: number } {
  const paths = world.node.disk.paths().filter((path) => path.startsWith('wal-'));
  const path = paths.findLast((name) => world.node.disk.contents(name).some((byte) => byte !== 0)) ?? '';
  const bytes = world.node.disk.contents(path);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let [from, to] = [0, 0];
  for (let at = 0; at < bytes.length && view.getUint32(at + 4, true) !== 0; at += SECTOR) {
    if (view.getUint32(at + 4, true) === 0x8000_0000) from = at;
    to = at + SECTOR;
  }
  return { path, from, to };
}

interface Found {
  readonly entries: string[];
  readonly hardState: HardState;
  readonly other: HardState;
}

/** Returns the contents of an opened store, or the error that prevented opening it. */
function readStore(opened: OpenResult): Found | SmaltiError {
  if ('error' in opened) return opened.error;
  const { store, sim } = opened;
  const wait = <T>(submit: (done: CallbackResult<T>['done']) => void): T => {
    const reported = new CallbackResult<T>();
    submit(reported.done);
    sim.runUntilSync(() => reported.settled, 600_000);
    if (reported.error !== null) throw reported.error;
    return reported.value as T;
  };
  const a = wait<GroupLog>((done) => store.openGroup(GROUP, done));
  const b = wait<GroupLog>((done) => store.openGroup(OTHER_GROUP, done));
  const read = wait<readonly Entry[]>((done) => a.read(1 as never, a.last.index, 1e9, done));
  wait<void>((done) => a.write({ entries: entries(a.last.index + 1, a.last.index + 1, 9) }, done));
  return { entries: show(read), hardState: a.hardState, other: b.hardState };
}

function isError(found: Found | SmaltiError): found is SmaltiError {
  return 'code' in found;
}

function checkRefusal(error: SmaltiError, path: string): void {
  expect(error.code).toBe('STORAGE_CORRUPT');
  expect(error.message).toContain(path.startsWith('wal-') ? '.log, byte ' : path);
  expect(error.message).toContain('rejoins as a new incarnation');
  expect(error.details).toMatchObject({ file: expect.any(String), offset: expect.any(Number) });
}

describe('a damaged directory', () => {
  it('is refused if a later batch of the same segment shows that the damaged one was synced (H42)', () => {
    const world = new World();
    const log = world.openLog(world.open());
    world.write(log, { entries: entries(1, 2) });
    const { path, from } = lastBatch(world);
    world.write(log, { entries: entries(3, 4) });
    const opened = openCopy(world.node.disk, (copy) => copy.corrupt(path, from + 100));
    expect(opened).toMatchObject({ error: { code: 'STORAGE_CORRUPT' } });
  });

  it('either is refused or loses only its last batch and is in doubt, with any byte flipped (H42)', () => {
    const { world, before, all } = createDirectory();
    const last = lastBatch(world);
    const outcomes = { whole: 0, doubt: 0, refused: 0 };
    let doubtful = 0;
    for (const path of world.node.disk.paths()) {
      const { length } = world.node.disk.contents(path);
      for (let offset = 0; offset < length; offset += strideAt(path, offset, last)) {
        // The two slots of the hard-state file are mostly unused space.
        if (path === 'hard-state' && offset % (length / 2) >= 400) continue;
        const isLast = path === last.path && offset >= last.from && offset < last.to + SECTOR;
        if (isLast) doubtful += 1;
        const found = readStore(
          openCopy(world.node.disk, (copy) => copy.corrupt(path, offset, 1 << (offset % 8))),
        );
        if (isError(found)) {
          outcomes.refused += 1;
          checkRefusal(found, path);
          const inLast = path === last.path && offset >= last.from && offset < last.to;
          expect(inLast, `${path} ${offset} is refused`).toBe(false);
          continue;
        }
        // No damage may revoke a vote.
        expect([found.hardState.term, found.hardState.vote]).toEqual([2, OTHER_VOTE]);
        expect([found.other.term, found.other.vote]).toEqual([5, VOTE]);
        if (found.hardState.doubt) {
          outcomes.doubt += 1;
          // A damaged sector after the last batch looks like the remains of another batch.
          expect(isLast).toBe(true);
          expect(found.entries).toEqual(offset < last.to ? before : all);
        } else {
          outcomes.whole += 1;
          expect(found.entries).toEqual(all);
        }
      }
    }
    expect(outcomes.doubt).toBe(doubtful);
    expect(doubtful).toBeGreaterThan(200);
    expect(outcomes.refused).toBeGreaterThan(500);
  });

  it('is opened without its last batch if that was torn at any byte (H42)', () => {
    const { world, before, all } = createDirectory();
    const last = lastBatch(world);
    const bytes = world.node.disk.contents(last.path);
    for (let cut = last.from; cut <= last.to; cut += strideWithin(cut)) {
      const found = readStore(
        openCopy(world.node.disk, (copy) => {
          for (let at = cut; at < last.to; at++) {
            const byte = bytes[at] ?? 0;
            if (byte !== 0) copy.corrupt(last.path, at, byte);
          }
        }),
      );
      if (isError(found)) throw found;
      const whole = bytes.subarray(cut, last.to).every((byte) => byte === 0);
      expect(found.entries).toEqual(whole ? all : before);
      // If the cut is in the batch's last sector, a torn write cannot be distinguished from damage. If the
      // cut is in the first sector, the batch's length and groups are unknown.
      const inFirst = cut > last.from && cut < last.from + SECTOR;
      expect(found.hardState.doubt).toBe(!whole && (inFirst || cut > last.to - SECTOR));
      expect(found.other.doubt).toBe(inFirst);
    }
  });

  it('is opened without its last batch, whichever of its sectors were never written (H42)', () => {
    const { world, before, all } = createDirectory();
    const last = lastBatch(world);
    const bytes = world.node.disk.contents(last.path);
    const count = (last.to - last.from) / SECTOR;
    for (let lost = 0; lost < 2 ** count; lost++) {
      const found = readStore(
        openCopy(world.node.disk, (copy) => {
          for (let i = 0; i < count; i++) {
            if ((lost & (1 << i)) === 0) continue;
            for (let at = last.from + i * SECTOR; at < last.from + (i + 1) * SECTOR; at++) {
              if (bytes[at] !== 0) copy.corrupt(last.path, at, bytes[at]);
            }
          }
        }),
      );
      if (isError(found)) throw found;
      expect(found.entries).toEqual(lost === 0 ? all : before);
      expect(found.hardState.doubt).toBe(false);
    }
  });

  it('stays in doubt across restarts until the engine clears the flag (H42)', () => {
    const { world, before } = createDirectory();
    const last = lastBatch(world);
    world.node.kill();
    world.node.disk.corrupt(last.path, last.to - 600);
    world.node.restart();
    let log = world.openLog(world.open());
    for (let i = 0; i < 3; i++) {
      expect(log.hardState).toEqual({ ...hard(2, OTHER_VOTE, 17), doubt: true });
      expect(show(world.read(log)).slice(0, before.length)).toEqual(before);
      world.write(log, { entries: entries(log.last.index + 1, log.last.index + 2, 3) });
      log = world.openLog(world.reopen());
    }
    world.write(log, { hardState: hard(3, null, 17) });
    log = world.openLog(world.reopen());
    expect(log.hardState).toEqual(hard(3, null, 17));
  });

  it('finishes a truncation that a power loss interrupted, at every operation (H42)', () => {
    const { world, before } = createDirectory();
    const last = lastBatch(world);
    world.node.kill();
    world.node.disk.corrupt(last.path, last.to - 600);
    let stops = 0;
    for (const keep of ['everything', 'nothing'] as const) {
      for (let stop = 1; ; stop++) {
        const once = interruptOpening(world.node.disk, stop, { keep });
        if (once === null) break;
        stops += 1;
        for (const again of [once, interruptOpening(once, stop + 1, { keep }) ?? once]) {
          const found = readStore(openCopy(again, () => {}));
          if (isError(found)) throw found;
          expect(found.entries).toEqual(before);
          expect(found.hardState).toEqual({ ...hard(2, OTHER_VOTE, 17), doubt: true });
        }
      }
    }
    expect(stops).toBeGreaterThan(40);
  });

  it('is refused if a file is missing, and the error names it', () => {
    const { world } = createDirectory();
    for (const path of world.node.disk.paths()) {
      const found = readStore(
        openCopy(world.node.disk, (copy) => {
          copy.unlink(path, () => {});
        }),
      );
      if (isError(found)) expect(found.code).toBe('STORAGE_CORRUPT');
      else expect(['lock', world.node.disk.paths().at(-1)]).toContain(path);
    }
  });

  it('is opened if one hard-state slot is damaged and the other names a removed segment', () => {
    const world = new World();
    const log = world.openLog(world.open());
    world.write(log, { entries: [configuration(1), ...entries(2, 4)], hardState: hard(2, VOTE, 4) });
    for (let i = 0; i < 12; i++) {
      const { index } = log.last;
      world.write(log, { entries: entries(index + 1, index + 4, 1, 700) });
      world.wait<void>((done) => log.prunePrefix(index, done));
    }
    world.sim.runSync(world.sim.now + 1000);
    const first = world.node.disk.paths().find((path) => path.startsWith('wal-'));
    expect(first).not.toBe('wal-0000000001.log');
    const { length } = world.node.disk.contents('hard-state');
    for (const slot of [0, length / 2]) {
      const opened = openCopy(world.node.disk, (copy) => copy.corrupt('hard-state', slot + 20));
      if ('error' in opened) throw opened.error;
      const reported = new CallbackResult<GroupLog>();
      opened.store.openGroup(GROUP, reported.done);
      opened.sim.runUntilSync(() => reported.settled, 600_000);
      expect(reported.value?.last).toEqual(log.last);
      expect(reported.value?.hardState).toEqual(hard(2, VOTE, 4));
    }
  });

  it('is opened if one hard-state slot is unreadable, but not if both are', () => {
    for (const [after, times] of [
      [0, 1],
      [1, 1],
      [2, 1],
      [3, 1],
      [0, 2],
    ] as const) {
      const { world, all } = createDirectory();
      world.node.kill();
      world.node.restart();
      world.node.disk.fail({ kind: 'read', path: 'hard-state', after, times });
      if (times === 2) {
        // Nothing is known to be damaged, and the next read may succeed.
        expect(world.waitError(world.opening()).code).toBe('STORAGE_FAILED');
        expect(world.openLog(world.open()).hardState.term).toBe(2);
        continue;
      }
      const log = world.openLog(world.open());
      expect(show(world.read(log))).toEqual(all);
      expect([log.hardState.term, log.hardState.vote]).toEqual([2, OTHER_VOTE]);
    }
  });

  it('is refused if the log and the hard-state file hold different votes in one term (H5)', () => {
    const [{ disk }, { disk: other }] = [VOTE, OTHER_VOTE].map((vote) => {
      const world = new World();
      world.write(world.openLog(world.open()), { hardState: hard(3, vote) });
      // Opening the store rewrites the hard-state file.
      world.reopen('kill');
      world.node.kill();
      return world.node;
    }) as [World['node'], World['node']];
    const opened = openCopy(disk, (copy) => {
      const [ours, theirs] = [copy.contents('hard-state'), other.contents('hard-state')];
      for (const [at, byte] of theirs.entries())
        if (byte !== ours[at]) copy.corrupt('hard-state', at, byte ^ (ours[at] ?? 0));
    });
    expect(opened).toMatchObject({ error: { code: 'STORAGE_CORRUPT' } });
    expect('error' in opened && opened.error.message).toContain('record different votes in one term');
  });

  it('refuses to read a frame whose length differs from the recorded one, although its sectors are intact', () => {
    const world = new World();
    const [first, second] = entries(1, 2) as [Entry, Entry];
    const log = world.openLog(world.open());
    world.write(log, { entries: [{ ...first, frame: Uint8Array.of(...first.frame, ...second.frame) }] });
    expect(() => world.read(log)).toThrow(expect.objectContaining({ code: 'STORAGE_CORRUPT' }));
  });

  it('reports damage that a later read finds, and stops (H23)', () => {
    const { world } = createDirectory();
    const store = world.reopen('kill');
    const log = world.openLog(store);
    let fault: SmaltiError | null = null;
    store.onFault((error) => {
      fault = error;
    });
    world.node.disk.corrupt('wal-0000000001.log', 3 * SECTOR + 100);
    const error = world.waitError((done) => log.read(1 as never, 17 as never, 1e9, done));
    expect(error.code).toBe('STORAGE_CORRUPT');
    expect(error.message).toMatch(/wal-0000000001.log, byte \d+/);
    expect(fault).toBe(error);
    world.expectRefusals(store, log, 'STORAGE_CORRUPT');
  });
});
