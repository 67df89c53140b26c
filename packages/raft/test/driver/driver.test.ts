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
import { createSyncPort } from '../../src/group/sync-port.ts';
import { catchUp } from '../engine/support/catch-up.ts';
import { append, at } from '../engine/support/engine-harness.ts';
import {
  anchorAt,
  configuration,
  createEngineOptions,
  createLog,
  genesis,
  hardState,
  key,
} from '../engine/support/members.ts';

const GROUP = toGroupId('d'.repeat(64));
const voters = configuration(['a', 'b', 'c']);
const LOG = [1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3];

/** A driver over an in-memory log, with an ordered record of its notifications. */
class DriverHarness {
  readonly simulation = new Simulation();
  readonly store: MemoryStore;
  readonly log: GroupLog;
  readonly notifications: string[] = [];
  readonly driver: Driver;

  constructor(terms: readonly number[], commit: number) {
    const { clock, random, scheduler } = this.simulation.node('a').ports;
    this.store = memoryStore({ node: toPeerId('a'), random, scheduler });
    this.log = this.simulation.call<GroupLog>((done) => this.store.openGroup(GROUP, done));
    const entries = createLog(voters, terms);
    this.simulation.call((done) =>
      this.log.write({ entries, hardState: hardState(entries.at(-1)?.term ?? 1, null, commit) }, done),
    );
    this.driver = new Driver(createEngineOptions(key('a'), 7), this.log, 0, clock, this.#port());
  }

  #port(): DriverPort {
    const describeEvent = (event: DriverEvent): string | null => {
      if (event.type === 'commit') return `committed ${event.index}`;
      if (event.type === 'end') return `moved ${event.at.index}`;
      return event.type.startsWith('session') ? event.type : null;
    };
    return {
      emit: (event) => {
        const what = describeEvent(event);
        if (what !== null) this.notifications.push(what);
      },
      send: () => {},
      keepaliveOf: () => null,
      fail: (error) => this.notifications.push(`fault ${error.code}`),
      wake: () => {},
    };
  }

  receive(message: Message): void {
    this.driver.step({ type: 'message', from: key('b'), message });
  }

  done(name: string): StoreCallback {
    return (error: SmaltiError | null) => {
      this.notifications.push(`${name} ${error?.code ?? 'done'}`);
    };
  }

  /** Completes the writes, and does nothing else. */
  settle(): readonly string[] {
    this.simulation.runSync(this.simulation.now + 5);
    return this.notifications.splice(0);
  }

  entries(): readonly Entry[] {
    return this.simulation.call((done) => this.log.read(1 as Index, 100 as Index, 1e6, done));
  }
}

/** The node lacks entries 6 to 9 and later ones. Its leader's log begins after 9. */
function createLaggingFollower(): DriverHarness {
  const harness = new DriverHarness([1, 1, 1, 1], 5);
  const since = at(9, 2);
  harness.receive(catchUp({ term: 3, log: LOG, since, position: 9, commit: 12, anchor: anchorAt(9, 2) }));
  harness.settle();
  return harness;
}

describe('the driver of an engine', () => {
  it('H41: prunes the log no further than the announced checkpoint, with immediate effect', () => {
    const harness = new DriverHarness(LOG, 12);
    harness.driver.announceCheckpoint(anchorAt(7, 2));
    harness.driver.prune(9 as Index, harness.done('prune'));
    expect(harness.driver.termAt(6 as Index)).toBeUndefined();
    expect(harness.notifications).toEqual([]);
    expect(harness.settle()).toEqual(['prune done']);
    expect(harness.log.base).toEqual(at(7, 2));
    expect(harness.entries().map(({ index }) => index)).toEqual([8, 9, 10, 11, 12]);
  });

  it('H39: installs in one write of the log, and calls back when it is on disk', () => {
    const harness = createLaggingFollower();
    const anchor = anchorAt(9, 2);
    const { syncSession } = harness.driver;
    expect(syncSession).toMatchObject({ mustInstall: true, anchor });
    expect(harness.driver.mayInstall(1, anchor)).toBeNull();
    expect(harness.driver.install(1, anchor, genesis(voters), 5, harness.done('install'))).toBeNull();
    expect(harness.settle()).toEqual(['moved 9', 'committed 9', 'install done']);
    expect(harness.log.base).toEqual(at(9, 2));
    expect(harness.log.last).toEqual(at(9, 2));
    expect(harness.log.hardState).toMatchObject({ term: 3, commit: 9 });
    expect(harness.log.configurations.map(({ index }) => index)).toEqual([1]);
    expect(
      harness.driver.submitSessionRequest({ type: 'session-finish', sessionNumber: 1, at: at(9, 2) }),
    ).toBeNull();
    harness.receive({ ...append(3, at(9, 2), [], 10), entries: createLog(voters, LOG).slice(9, 10) });
    expect(harness.settle()).toEqual(['moved 10', 'committed 10']);
  });

  it('does not call back for a refused install', () => {
    const harness = createLaggingFollower();
    expect(harness.driver.mayInstall(2, anchorAt(9, 2))).toMatch(/session 2 has ended/);
    const refusal = harness.driver.install(1, anchorAt(8, 2), genesis(voters), 5, harness.done('install'));
    expect(refusal).toMatch(/not among those/);
    expect(harness.settle()).toEqual([]);
    harness.driver.close();
    expect(harness.driver.mayInstall(1, anchorAt(9, 2))).toMatch(/has stopped/);
    expect(harness.driver.repair(anchorAt(9, 2))).toMatch(/has stopped/);
  });

  it('H32: reports a full disk during an install, and leaves the log unchanged', () => {
    const harness = new DriverHarness([1, 1, 1, 1], 5);
    harness.store.capacity = 0;
    // The previous write fails on a full disk, so no later operation is carried out.
    harness.receive({
      ...append(3, at(5, 1), []),
      entries: createLog(voters, LOG).slice(5, 6),
      logEnd: 12 as Index,
    });
    const since = at(9, 2);
    harness.receive(catchUp({ term: 3, log: LOG, since, position: 9, commit: 12, anchor: anchorAt(9, 2) }));
    expect(harness.driver.install(1, anchorAt(9, 2), genesis(voters), 5, harness.done('install'))).toBeNull();
    expect(harness.driver.view.last).toEqual(at(9, 2));
    expect(harness.settle()).toEqual([
      'moved 6',
      'session-opened',
      'moved 9',
      'session-over',
      'moved 5',
      'install STORAGE_FULL',
    ]);
    expect(harness.driver.view).toMatchObject({ last: at(5, 1), commit: 5, isDiskFull: true });
    expect(harness.log.last).toEqual(at(5, 1));
    expect(harness.log.base).toEqual(at(0, 0));
  });

  it('H36: repairs by an install that keeps what follows', () => {
    const harness = new DriverHarness(LOG, 12);
    expect(harness.driver.repair(anchorAt(9, 2))).toBeNull();
    expect(harness.driver.syncSession).toMatchObject({ mustInstall: true, lacksEntries: false });
    expect(harness.driver.install(1, anchorAt(9, 2), genesis(voters), 5, harness.done('install'))).toBeNull();
    expect(harness.settle()).toEqual(['session-opened', 'install done']);
    expect(harness.entries().map(({ index }) => index)).toEqual([10, 11, 12]);
    expect(
      harness.driver.submitSessionRequest({ type: 'session-finish', sessionNumber: 1, at: at(12, 3) }),
    ).toBeNull();
    expect(harness.driver.syncSession).toBeNull();
  });
});

describe('a disk that fails', () => {
  const failed = new SmaltiError('STORAGE_FAILED', 'a fault was planted');

  it('while the log is pruned stops the node', () => {
    const harness = new DriverHarness(LOG, 12);
    vi.spyOn(harness.log, 'prunePrefix').mockImplementation((_, done) => done(failed));
    harness.driver.announceCheckpoint(anchorAt(7, 2));
    harness.driver.prune(7 as Index, harness.done('prune'));
    expect(harness.notifications).toEqual(['fault STORAGE_FAILED', 'prune STORAGE_FAILED']);
  });

  it('during a probe for free space stops the node', () => {
    const harness = new DriverHarness([1, 1, 1, 1], 5);
    harness.store.capacity = 0;
    vi.spyOn(harness.log, 'probe').mockImplementation((_, done) => done(failed));
    harness.receive({
      ...append(3, at(5, 1), []),
      entries: createLog(voters, LOG).slice(5, 6),
      logEnd: 12 as Index,
    });
    harness.settle();
    expect(harness.driver.view.isDiskFull).toBe(true);
    harness.simulation.runSync(harness.simulation.now + 1_000);
    expect(harness.notifications).toEqual(['fault STORAGE_FAILED']);
  });
});

it('the sync port hides an ended session, and exposes the current log', () => {
  const { driver, log } = createLaggingFollower();
  const options = {
    log,
    machine: { views: null, inner: {} },
    identity: {},
    timing: {},
    transport: {},
    checkpoints: null,
  };
  const port = createSyncPort({ options } as never, { driver, genesisEntry: { genesis: {} } } as never);
  expect([1, 2].map((sessionNumber) => port.engineSession(sessionNumber)?.sessionNumber)).toEqual([
    1,
    undefined,
  ]);
  expect(port.log.last).toEqual(at(5, 1));
});
