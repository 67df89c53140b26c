import { FIRST_SEED, THOROUGH } from '@smalti/config/thorough';
import { expect, it } from 'vitest';
import type { FaultName } from '../src/fault-matrix/faults.ts';
import { runFault, type Victim } from '../src/fault-matrix/run.ts';
import { MAX_FAILOVER_MS } from '../src/fault-matrix/slowness.ts';

/*
 * Each test runs whole nodes under a light load, and inflicts one fault on them for `FAULT_MS`. One client
 * starts on a victim, and a bystander on another node. Unpaged nodes run the keyspace, where the first client
 * also holds a lock with the default TTL, and a watch.
 */

/** The effect of a fault on its victims. */
type Effect =
  /** They stay ready. */
  | 'none'
  /** They stay ready, but the group refuses writes that need memory. */
  | 'out of memory'
  | 'stalled'
  | 'offline'
  /** They cannot read their state, so they are stalled or offline, and turn their clients away. */
  | 'no state'
  /** They are stalled during each write, and may serve in between. A vote takes too long to count. */
  | 'unsteady'
  /** They stop with `STORAGE_FAILED`, as docs/reference/errors.md states. Only these rows restart a node. */
  | 'documented stop';

type Paging = 'paged' | 'unpaged';
/**
 * `report` must match each victim's `trouble` or one of its warnings. With null, the victims must have no
 * trouble.
 */
type Row = [FaultName, readonly Victim[], readonly Paging[], Effect, report: RegExp | null];

const MINORITY: readonly Victim[] = ['the leader', 'a follower'];
/** A sole voter has no links. */
const WITH_PEERS: readonly Victim[] = [...MINORITY, 'all nodes'];
const ANY_VICTIM: readonly Victim[] = [...WITH_PEERS, 'a sole voter'];
const ANY_PAGING: readonly Paging[] = ['paged', 'unpaged'];

const SLOW_HOSTS: readonly FaultName[] = [
  'syncs are slow',
  'the event loop is busy',
  'syncs are slow and the event loop is busy',
];

const MATRIX: readonly Row[] = [
  ['the log hangs', ANY_VICTIM, ANY_PAGING, 'stalled', /stalled.*log/],
  ['the log is slow', ['the leader'], ANY_PAGING, 'none', /next leader because this node's disk is slow/],
  ['the log is slow', ['a follower', 'all nodes', 'a sole voter'], ANY_PAGING, 'none', null],
  ['the log is very slow', MINORITY, ANY_PAGING, 'stalled', /stalled.*log/],
  ['the log is very slow', ['all nodes', 'a sole voter'], ANY_PAGING, 'unsteady', /stalled.*log/],
  ['the log is full', ANY_VICTIM, ANY_PAGING, 'stalled', /disk is full|disk space/],
  ['the log fails its reads', ANY_VICTIM, ANY_PAGING, 'documented stop', /read of wal.*must stop/],

  ['the checkpoint store hangs', ANY_VICTIM, ['paged'], 'stalled', /stalled.*checkpoint/],
  ['the checkpoint store hangs', ANY_VICTIM, ['unpaged'], 'none', /waits for its disk to write a checkpoint/],
  ['the checkpoint store is slow', ANY_VICTIM, ANY_PAGING, 'none', null],
  ['the checkpoint store is full', ANY_VICTIM, ['paged'], 'stalled', /disk is full|disk space/],
  ['the checkpoint store is full', ANY_VICTIM, ['unpaged'], 'none', /disk is full|disk space/],
  ['the checkpoint store fails its reads', ANY_VICTIM, ['paged'], 'no state', /\bread\b/],
  ['the checkpoint store fails its reads', ANY_VICTIM, ['unpaged'], 'none', /\bread\b/],

  ['the links are cut', WITH_PEERS, ANY_PAGING, 'offline', /cannot connect to a peer/],
  ['the link to the leader is cut', ['a follower'], ANY_PAGING, 'offline', /cannot connect to a peer/],
  ['the links are slow', WITH_PEERS, ANY_PAGING, 'none', null],

  // A paged node reports no size of its state, so it is never crowded.
  ['the application leaks', ['a follower'], ['unpaged'], 'none', /may crash, but the group keeps accepting/],
  ['the application leaks', ['the leader'], ['unpaged'], 'none', /next leader because .* out of memory/],
  ['the application leaks', ['all nodes', 'a sole voter'], ['unpaged'], 'out of memory', /look for a leak/],

  ...SLOW_HOSTS.map((fault): Row => [fault, ['all nodes', 'a sole voter'], ANY_PAGING, 'none', null]),
];

/** The tests of the default run. */
const DEFAULT_RUN_TESTS = [
  'the log hangs on the leader, unpaged',
  'the checkpoint store is full on a follower, paged',
  'the log fails its reads on a sole voter, unpaged',
  'the application leaks on the leader, unpaged',
];

/** A node is stalled after five seconds. A hand-over and the client's move follow. */
const GRACE_MS = 10_000;
/**
 * On the slowest hosts, each disk call and each hop waits for turns, so a write behind several syncs outlasts
 * the default timeout.
 */
const SLOWEST_HOST_WRITE_MS = 15_000;
const MAX_ELECTIONS = 3;
/**
 * If every leader has to step down to fetch chunks as a follower, or no vote arrives in time, the nodes take
 * turns, at most every 15 seconds.
 */
const MAX_TURNS = 60;
/** Retries back off, so the end of a fault is not noticed at once. */
const MAX_RECOVERY_MS = 30_000;

const TESTS = MATRIX.flatMap(([fault, victims, pagings, effect, report]) =>
  victims.flatMap((victim) =>
    pagings.map(
      (paging) => [`${fault} on ${victim}, ${paging}`, { fault, victim, paging, effect, report }] as const,
    ),
  ),
);

it('the sample names rows of the matrix', () => {
  expect(TESTS.map(([title]) => title)).toEqual(expect.arrayContaining(DEFAULT_RUN_TESTS));
});

it.each(TESTS.filter(([title]) => THOROUGH || DEFAULT_RUN_TESTS.includes(title)))(
  '%s',
  async (_, { fault, victim, paging, effect, report }) => {
    const isPaged = paging === 'paged';
    const isSlowest = fault === 'syncs are slow and the event loop is busy';
    const writeTimeoutMs = isSlowest ? SLOWEST_HOST_WRITE_MS : undefined;
    const maxOutageMs = writeTimeoutMs ?? GRACE_MS;
    const { during, after } = await runFault({ fault, victim, isPaged, writeTimeoutMs, seed: FIRST_SEED });
    const hasHealthyMajority = MINORITY.includes(victim);

    // Once two of three nodes have stopped, nothing commits, and the third may have nothing left to read.
    const spared = effect === 'documented stop' && victim === 'all nodes' ? 1 : 0;
    const affected = during.victims.filter(({ hits }) => hits > 0);
    expect(affected.length, 'victims that met the fault').toBeGreaterThanOrEqual(
      during.victims.length - spared,
    );
    for (const { id, states, troubles, warnings } of affected) {
      const readiness = expect.soft(states, `the readiness of ${id}`);
      if (effect === 'none' || effect === 'out of memory') readiness.toEqual(['ready']);
      else if (effect === 'unsteady') readiness.toContain('stalled');
      else if (effect === 'no state') readiness.not.toContain('ready');
      else if (effect === 'documented stop') readiness.toEqual(['STORAGE_FAILED']);
      else readiness.toEqual([effect]);
      if (report === null) expect.soft(troubles, `the trouble of ${id}`).toEqual([null]);
      else expect.soft([...troubles, ...warnings].join('\n'), `the reports of ${id}`).toMatch(report);
      if (effect === 'stalled')
        for (const trouble of troubles)
          expect.soft(String(trouble), `the trouble of ${id}`).toMatch(report as RegExp);
      if (effect === 'none')
        expect.soft(warnings.join('\n'), `the warnings of ${id}`).not.toContain('is stalled');
    }
    expect.soft(during.falselyStalled, 'healthy nodes that were reported as stalled').toEqual([]);
    const takeTurns = (effect === 'no state' || effect === 'unsteady') && victim === 'all nodes';
    const keepsLeader =
      victim === 'a follower' || (!hasHealthyMajority && /slow|busy|hangs|leaks/.test(fault));
    const maxElections = takeTurns ? MAX_TURNS : keepsLeader ? 0 : MAX_ELECTIONS;
    expect.soft(during.elections, 'elections').toBeLessThanOrEqual(maxElections);
    if (fault === 'the application leaks')
      expect.soft(during.victimLeads, 'a victim leads').toBe(!hasHealthyMajority);
    if (effect === 'out of memory') {
      expect.soft(during.ackedWrites, 'writes that were accepted').toBe(0);
      expect.soft(during.hasLostLock, 'the lock was lost').toBe(false);
    }

    if (hasHealthyMajority || effect === 'none') {
      expect.soft(during.bystanderOutageMs, "the bystander's longest outage").toBeLessThan(maxOutageMs);
      expect.soft(during.clientOutageMs, "the client's longest outage").toBeLessThan(maxOutageMs);
      expect.soft(after.failedWrites, 'writes that failed').toBe(0);
      if (!isPaged) {
        expect.soft(during.longestWatchDelayMs, "the watch's longest delay").toBeLessThan(GRACE_MS);
        expect.soft(during.hasLostLock, 'the lock was lost').toBe(false);
      }
    }
    if (hasHealthyMajority)
      expect.soft(during.clientUsedVictim, 'the client uses the victim').toBe(effect === 'none');
    const isTurnedAway = !hasHealthyMajority && (effect === 'no state' || effect === 'documented stop');
    // A client takes an overdue renewal of its lock to another node.
    const hasLateRenewals = isSlowest && !isPaged;
    if (!isTurnedAway && !takeTurns && !hasLateRenewals)
      expect.soft(during.clientNodes, 'the nodes that the client uses').toHaveLength(1);

    expect
      .soft(after.restarted, 'restarted nodes')
      .toEqual(effect === 'documented stop' ? affected.map(({ id }) => id) : []);
    expect.soft(after.failingMs, 'the time until writes succeed again').toBeLessThan(MAX_RECOVERY_MS);
    expect.soft(after.alarms, 'alarms after the fault').toEqual([]);
    expect.soft(after.lostWrites, 'acknowledged writes that a node lacks').toEqual([]);
    expect.soft(after.checkpointError, 'the error of a new checkpoint').toBeNull();
    if (!isPaged) expect.soft(after.unwatchedWrites, 'writes that the watch has missed').toEqual([]);
  },
);

it.runIf(THOROUGH).each(SLOW_HOSTS.flatMap((fault) => ANY_PAGING.map((paging) => [fault, paging] as const)))(
  '%s on all nodes, and the leader is killed, %s',
  async (fault, paging) => {
    const scenario = { fault, isPaged: paging === 'paged', seed: FIRST_SEED, killsLeader: true };
    const { during, after } = await runFault({ ...scenario, victim: 'all nodes' });
    expect.soft(after.restarted, 'restarted nodes').toHaveLength(1);
    expect.soft(during.elections, 'elections').toBeLessThanOrEqual(MAX_ELECTIONS);
    expect.soft(during.clientOutageMs, "the client's longest outage").toBeLessThan(MAX_FAILOVER_MS);
    expect.soft(during.bystanderOutageMs, "the bystander's longest outage").toBeLessThan(MAX_FAILOVER_MS);
    expect.soft(after).toMatchObject({ alarms: [], lostWrites: [], checkpointError: null });
  },
);
