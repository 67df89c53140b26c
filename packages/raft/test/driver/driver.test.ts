import {
  type Entry,
  type GroupLog,
  type Index,
  SmaltiError,
  type StoreCallback,
  toGroupId,
  toPeerId,
} from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { type MemoryStore, memoryStore } from '@smalti/storage-memory';
import { describe, expect, it, vi } from 'vitest';
import { Driver, type DriverEvent, type DriverPort } from '../../src/driver/driver.ts';
import type { Message } from '../../src/engine/messages.ts';
import { syncPortOf } from '../../src/group/sync-port.ts';
import { catchUp } from '../engine/support/catch-up.ts';
import { append, at } from '../engine/support/engine-harness.ts';
import {
  anchorAt,
  configuration,
  genesis,
  hardState,
  key,
  logOf,
  optionsOf,
} from '../engine/support/members.ts';

const GROUP = toGroupId('d'.repeat(64));
const voters = configuration(['a', 'b', 'c']);
const LOG = [1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3];

/** A driver over an in-memory log, with an ordered record of its notifications. */
class DriverBench {
  readonly simulation = new Simulation();
  readonly store: MemoryStore;
  readonly log: GroupLog;
  readonly told: string[] = [];
  readonly driver: Driver;

  constructor(terms: readonly number[], commit: number) {
    const { clock, random, scheduler } = this.simulation.node('a').ports;
    this.store = memoryStore({ node: toPeerId('a'), random, scheduler });
    this.log = this.simulation.call<GroupLog>((done) => this.store.openGroup(GROUP, done));
    const entries = logOf(voters, terms);
    this.simulation.call((done) =>
      this.log.write({ entries, hardState: hardState(entries.at(-1)?.term ?? 1, null, commit) }, done),
    );
    this.driver = new Driver(optionsOf(key('a'), 7), this.log, 0, clock, this.#port());
  }

  #port(): DriverPort {
    const told = (event: DriverEvent): string | null => {
      if (event.type === 'commit') return `committed ${event.index}`;
      if (event.type === 'end') return `moved ${event.at.index}`;
      return event.type.startsWith('session') ? event.type : null;
    };
    return {
      emit: (event) => {
        const what = told(event);
        if (what !== null) this.told.push(what);
      },
      send: () => {},
      pulseOf: () => null,
      fail: (error) => this.told.push(`fault ${error.code}`),
      wake: () => {},
    };
  }

  hear(message: Message): void {
    this.driver.step({ type: 'message', from: key('b'), message });
  }

  done(name: string): StoreCallback {
    return (error: SmaltiError | null) => {
      this.told.push(`${name} ${error?.code ?? 'done'}`);
    };
  }

  /** Completes the writes, and does nothing else. */
  settle(): readonly string[] {
    this.simulation.runSync(this.simulation.now + 5);
    return this.told.splice(0);
  }

  entries(): readonly Entry[] {
    return this.simulation.call((done) => this.log.read(1 as Index, 100 as Index, 1e6, done));
  }
}

/** The node lacks entries 6 to 9 and later ones. Its leader's log begins after 9. */
function behind(): DriverBench {
  const bench = new DriverBench([1, 1, 1, 1], 5);
  const since = at(9, 2);
  bench.hear(catchUp({ term: 3, log: LOG, since, position: 9, commit: 12, anchor: anchorAt(9, 2) }));
  bench.settle();
  return bench;
}

describe('the driver of an engine', () => {
  it('H41: prunes the log no further than the announced checkpoint, with immediate effect', () => {
    const bench = new DriverBench(LOG, 12);
    bench.driver.announce(anchorAt(7, 2));
    bench.driver.prune(9 as Index, bench.done('prune'));
    expect(bench.driver.termAt(6 as Index)).toBeUndefined();
    expect(bench.told).toEqual([]);
    expect(bench.settle()).toEqual(['prune done']);
    expect(bench.log.base).toEqual(at(7, 2));
    expect(bench.entries().map(({ index }) => index)).toEqual([8, 9, 10, 11, 12]);
  });

  it('H39: installs in one write of the log, and calls back when it is on disk', () => {
    const bench = behind();
    const anchor = anchorAt(9, 2);
    const { syncSession } = bench.driver;
    expect(syncSession).toMatchObject({ mustInstall: true, anchor });
    expect(bench.driver.mayInstall(1, anchor)).toBeNull();
    expect(bench.driver.install(1, anchor, genesis(voters), 5, bench.done('install'))).toBeNull();
    expect(bench.settle()).toEqual(['moved 9', 'committed 9', 'install done']);
    expect(bench.log.base).toEqual(at(9, 2));
    expect(bench.log.last).toEqual(at(9, 2));
    expect(bench.log.hardState).toMatchObject({ term: 3, commit: 9 });
    expect(bench.log.configurations.map(({ index }) => index)).toEqual([1]);
    expect(bench.driver.ask({ type: 'session-finish', epoch: 1, at: at(9, 2) })).toBeNull();
    bench.hear({ ...append(3, at(9, 2), [], 10), entries: logOf(voters, LOG).slice(9, 10) });
    expect(bench.settle()).toEqual(['moved 10', 'committed 10']);
  });

  it('does not call back for a refused install', () => {
    const bench = behind();
    expect(bench.driver.mayInstall(2, anchorAt(9, 2))).toMatch(/session 2 has ended/);
    const refusal = bench.driver.install(1, anchorAt(8, 2), genesis(voters), 5, bench.done('install'));
    expect(refusal).toMatch(/not among those/);
    expect(bench.settle()).toEqual([]);
    bench.driver.close();
    expect(bench.driver.mayInstall(1, anchorAt(9, 2))).toMatch(/has stopped/);
    expect(bench.driver.repair(anchorAt(9, 2))).toMatch(/has stopped/);
  });

  it('H32: reports a full disk during an install, and leaves the log unchanged', () => {
    const bench = new DriverBench([1, 1, 1, 1], 5);
    bench.store.capacity = 0;
    // The previous write fails on a full disk, so no later operation is carried out.
    bench.hear({ ...append(3, at(5, 1), []), entries: logOf(voters, LOG).slice(5, 6), logEnd: 12 as Index });
    const since = at(9, 2);
    bench.hear(catchUp({ term: 3, log: LOG, since, position: 9, commit: 12, anchor: anchorAt(9, 2) }));
    expect(bench.driver.install(1, anchorAt(9, 2), genesis(voters), 5, bench.done('install'))).toBeNull();
    expect(bench.driver.view.last).toEqual(at(9, 2));
    expect(bench.settle()).toEqual([
      'moved 6',
      'session-opened',
      'moved 9',
      'session-over',
      'moved 5',
      'install STORAGE_FULL',
    ]);
    expect(bench.driver.view).toMatchObject({ last: at(5, 1), commit: 5, full: true });
    expect(bench.log.last).toEqual(at(5, 1));
    expect(bench.log.base).toEqual(at(0, 0));
  });

  it('H36: repairs by an install that keeps what follows', () => {
    const bench = new DriverBench(LOG, 12);
    expect(bench.driver.repair(anchorAt(9, 2))).toBeNull();
    expect(bench.driver.syncSession).toMatchObject({ mustInstall: true, lacks: false });
    expect(bench.driver.install(1, anchorAt(9, 2), genesis(voters), 5, bench.done('install'))).toBeNull();
    expect(bench.settle()).toEqual(['session-opened', 'install done']);
    expect(bench.entries().map(({ index }) => index)).toEqual([10, 11, 12]);
    expect(bench.driver.ask({ type: 'session-finish', epoch: 1, at: at(12, 3) })).toBeNull();
    expect(bench.driver.syncSession).toBeNull();
  });
});

describe('a disk that fails', () => {
  const failed = new SmaltiError('STORAGE_FAILED', 'a fault was planted');

  it('while the log is pruned stops the node', () => {
    const bench = new DriverBench(LOG, 12);
    vi.spyOn(bench.log, 'prunePrefix').mockImplementation((_, done) => done(failed));
    bench.driver.announce(anchorAt(7, 2));
    bench.driver.prune(7 as Index, bench.done('prune'));
    expect(bench.told).toEqual(['fault STORAGE_FAILED', 'prune STORAGE_FAILED']);
  });

  it('during a probe for free space stops the node', () => {
    const bench = new DriverBench([1, 1, 1, 1], 5);
    bench.store.capacity = 0;
    vi.spyOn(bench.log, 'probe').mockImplementation((_, done) => done(failed));
    bench.hear({ ...append(3, at(5, 1), []), entries: logOf(voters, LOG).slice(5, 6), logEnd: 12 as Index });
    bench.settle();
    expect(bench.driver.view.full).toBe(true);
    bench.simulation.runSync(bench.simulation.now + 1_000);
    expect(bench.told).toEqual(['fault STORAGE_FAILED']);
  });
});

it('the sync port hides an ended session, and exposes the current log', () => {
  const { driver, log } = behind();
  const options = {
    log,
    machine: { views: null },
    identity: {},
    timing: {},
    transport: {},
    checkpoints: null,
  };
  const port = syncPortOf({ options } as never, { driver, genesisEntry: { genesis: {} } } as never);
  expect([1, 2].map((epoch) => port.engineSession(epoch)?.epoch)).toEqual([1, undefined]);
  expect(port.log.last).toEqual(at(5, 1));
});
