import type { DiskFile, NodeRecord } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { entries, World } from './world.ts';

const FIRST = new Uint8Array([1, 2, 3]);

function recordOf({ record }: { readonly record?: NodeRecord }): NodeRecord {
  if (record === undefined) throw new Error('no record');
  return record;
}

describe('the record of a node', () => {
  it('survives a restart, and the log does not depend on it', () => {
    const world = new World();
    const store = world.open();
    world.write(world.openLog(store), { entries: entries(1, 3) });
    expect(recordOf(store).bytes).toEqual(new Uint8Array(0));
    world.wait<void>((done) => recordOf(store).replace(FIRST, done));
    expect(recordOf(world.reopen()).bytes).toEqual(FIRST);
    world.node.crash({ keep: 'nothing' });
    world.node.restart();
    world.wait<void>((done) => world.node.ports.disk.unlink('node-record', done as never));
    const without = world.open();
    expect(recordOf(without).bytes).toEqual(new Uint8Array(0));
    expect(world.openLog(without).last.index).toBe(3);
  });

  it('counts as empty if it is damaged, and can be replaced then', () => {
    for (const at of [0, 5, 9]) {
      const world = new World();
      const store = world.open();
      world.wait<void>((done) => recordOf(store).replace(FIRST, done));
      world.wait<void>((done) => store.close(done));
      world.node.disk.corrupt('node-record', at);
      const again = world.open();
      expect(recordOf(again).bytes).toEqual(new Uint8Array(0));
      world.wait<void>((done) => recordOf(again).replace(FIRST, done));
      expect(recordOf(world.reopen()).bytes).toEqual(FIRST);
    }
  });

  it('counts as empty if nothing is left of it', () => {
    const world = new World();
    world.wait<void>((done) => world.open().close(done));
    const file = world.wait<DiskFile>((done) =>
      world.node.ports.disk.open('node-record', 'create', done as never),
    );
    world.wait<void>((done) => file.close(done as never));
    expect(recordOf(world.open()).bytes).toEqual(new Uint8Array(0));
  });

  it('counts as empty if it is unreadable', () => {
    const world = new World();
    const store = world.open();
    world.write(world.openLog(store), { entries: entries(1, 3) });
    world.wait<void>((done) => recordOf(store).replace(FIRST, done));
    world.wait<void>((done) => store.close(done));
    world.node.disk.fail({ kind: 'read', path: 'node-record' });
    const again = world.open();
    expect(recordOf(again).bytes).toEqual(new Uint8Array(0));
    expect(world.openLog(again).last.index).toBe(3);
  });

  it('is replaced although a crash left half of a new one', () => {
    const world = new World();
    world.wait<void>((done) => world.open().close(done));
    const file = world.wait<DiskFile>((done) =>
      world.node.ports.disk.open('node-record.new', 'create', done as never),
    );
    world.wait<void>((done) => file.close(done as never));
    const store = world.open();
    world.wait<void>((done) => recordOf(store).replace(FIRST, done));
    expect(recordOf(world.reopen()).bytes).toEqual(FIRST);
    expect(world.node.disk.paths()).not.toContain('node-record.new');
  });

  it('is finished when the store closes, and refused afterwards', () => {
    const world = new World();
    const store = world.open();
    let replaced = false;
    recordOf(store).replace(FIRST, (error) => {
      replaced = error === null;
    });
    world.wait<void>((done) => store.close(done));
    expect(replaced).toBe(true);
    expect(world.waitError<void>((done) => recordOf(store).replace(FIRST, done)).code).toBe('STORAGE_CLOSED');
  });

  it('causes a fatal error if the disk fails to write it', () => {
    const world = new World();
    const store = world.open();
    world.node.disk.fail({ kind: 'sync', path: 'node-record.new' });
    expect(world.waitError<void>((done) => recordOf(store).replace(FIRST, done)).code).toBe('STORAGE_FAILED');
  });
});
