import { type Bug, bugsFor } from '../bug.ts';
import { CLIENTS, forced } from './forced-plan.ts';

const CLAIM_FILE = 'packages/collections/src/locks/claim.ts';
const HELD_FILE = 'packages/collections/src/locks/held.ts';
const SHUTDOWN_FILE = 'packages/collections/src/waiting/shutdown.ts';
const LOCAL_WAITERS_FILE = 'packages/collections/src/locks/waiters.ts';
const LEASES_FILE = 'packages/keyspace/src/types/locks/leases.ts';
const WAITERS_FILE = 'packages/keyspace/src/types/locks/waiters.ts';
const TYPED_CALLS_FILE = 'packages/node/src/gateway/typed-calls.ts';

/** Bugs in locks, leases and their release at a close. */
export const LOCK_BUGS: readonly Bug[] = [
  ...bugsFor(forced(['locks'], ['pause', 'partition', 'pause']), /run resolved although its lease ended/, {
    'run-hides-loss': {
      what: 'lock.run returns the result of its work although the lock was lost',
      marks: { 'run-lost-lock': 'false' },
    },
  }),
  ...bugsFor(forced(['locks'], ['blocked-run', 'blocked-run', 'blocked-run']), /has had its lock/, {
    'run-needs-no-proof': {
      what: 'lock.run resolves after a loss without the proof that nobody else has had the lock',
      marks: { 'run-is-proved': 'true' },
    },
    'grant-keeps-last-holder': {
      what: "A grant does not replace the record of the lock's last holder",
      marks: { 'keeps-last-holder': "contentAt(system, '#last-holders', 'hash')?.get(name) !== undefined" },
      symptom: /run ended with resolved/,
    },
    'run-is-never-proved': {
      what: 'lock.run rejects although nobody else has had the lock',
      marks: { 'run-is-proved': 'false' },
      symptom: /nobody else has had its lock/,
    },
  }),
  ...bugsFor(
    forced(['locks'], ['close', 'hasty-close', 'close', 'hasty-close']),
    /while its work was running/,
    {
      'tokens-begin-anew': {
        what: 'Fencing tokens count the holders that a lock has had since it was free',
        marks: { 'new-token': 'holders.size + 1' },
        symptom: /fencing token \d+ came after/,
      },
      'one-too-many': {
        what: 'A lock grants one more permit than it has',
        file: LEASES_FILE,
        find: 'holders.size >= permits',
        replace: 'holders.size > permits',
        also: [{ file: WAITERS_FILE, find: '?? 0) < permits', replace: '?? 0) <= permits' }],
        symptom: /the log has \d holders/,
      },
      'close-releases-at-once': {
        what: 'A call of close() releases locks while their work drains',
        marks: { 'stops-at-close': '() => void this.release()' },
      },
      'close-stops-renewals': {
        what: 'Locks are not renewed during close()',
        seed: 5,
        file: HELD_FILE,
        find: '    this.#checkLease();\n    if (signal.aborted) return;',
        replace: '    this.#checkLease();\n    if (signal.aborted || this.#shutdown.closing.aborted) return;',
        symptom: /(lost|expired) .*without a fault/,
      },
      'timeout-releases': {
        what: 'The close timeout releases the locks of work that still runs',
        file: HELD_FILE,
        find: '      shutdown.begin(),',
        replace: '      shutdown.begin(),\n      onAbort([shutdown.timedOut], () => void claim.release()),',
      },
      'drain-has-no-locks': {
        what: 'Draining work cannot take a lock',
        file: SHUTDOWN_FILE,
        find: '    this.#closing.abort(reason);',
        replace: '    this.#closing.abort(reason);\n    this.#drained.abort(reason);',
        symptom: /draining work could not use the API/,
      },
      'releases-overtake': {
        what: 'A release overtakes the unawaited writes of its holder',
        file: TYPED_CALLS_FILE,
        find: "if (priority === 'renewal')",
        replace: "if (priority !== 'normal')",
        symptom: /an unawaited write/,
      },
      'fastest-wins': {
        what: 'A free lock goes to the first request that reaches the log',
        marks: { 'waiter-ahead': 'null' },
        symptom: /overtook|starved/,
      },
      'next-loses-rank': {
        what: 'The second waiter of a process counts as arriving when it becomes the first',
        file: LOCAL_WAITERS_FILE,
        find: '    if (!place.isFirst()) await place.untilFirst(deadline);',
        replace:
          '    if (!place.isFirst()) await place.untilFirst(deadline);\n    waiter.since = this.#client.time();',
        symptom: /overtook|starved/,
      },
    },
  ),
  ...bugsFor(
    forced(['locks'], ['burst', 'clock-jump', 'dead-waiter', 'burst', 'dead-waiter']),
    /at once|without a fault/,
    {
      'time-jump-ends-leases': {
        what: 'A leader does not log a jump of group time',
        file: 'packages/raft/src/engine/time/time-jumps.ts',
        find: 'if (stamp <= ceiling) return null;',
        replace: 'if (stamp <= ceiling + 3_600_000) return null;',
      },
      'renewals-queue': {
        what: 'Renewals wait behind a burst',
        marks: { 'renewal-lane': 'this.#orderedQueue.execute(command, options, true)' },
        symptom: /(lost|expired) .*without a fault/,
      },
      'dead-waiter-stays': {
        what: 'A dead waiter is not evicted when its turn comes',
        seed: 2,
        marks: { 'waiter-has-turn': 'false' },
        symptom: /stayed free/,
      },
    },
  ),
  ...bugsFor(forced(['locks'], ['woken-waiter', 'woken-waiter'], CLIENTS), /^turns-pass-on:/, {
    'woken-waiter-keeps-turn': {
      what: 'A node wakes only the first waiter of a lock, even if that waiter does not act',
      marks: { 'lock-backups': '0' },
    },
  }),
  ...bugsFor(
    forced(['locks'], ['pause'], { maxDelayMs: 40 }, { lanes: 3 }),
    /at once|token that is not valid/,
    {
      'counts-from-the-answer': {
        what: 'A holder counts its lease from the answer instead of the request',
        seed: 4,
        file: CLAIM_FILE,
        find: 'this.terms.where), until };',
        replace: 'this.terms.where), until: this.client.clock.now() + this.terms.ttlMs };',
      },
      'renews-what-was-lost': {
        what: 'A late renewal acquires the lock again, with a token that its holder does not know',
        marks: { 'renewal-of-lost-lease': "''" },
        symptom: /a renewal revived/,
      },
    },
  ),
  ...bugsFor(forced(['locks'], ['pause', 'burst', 'burst'], CLIENTS), /at once|token that is not valid/, {
    'clock-stops-in-sleep': {
      what: 'The time for which a client has slept does not count against its leases',
      marks: { 'slept-time': '0' },
    },
    'renewals-wait-in-line': {
      what: 'A client sends lease renewals behind its other calls',
      marks: { 'is-renewal': 'false' },
      symptom: /(lost|expired).* without a fault/,
    },
  }),
  ...bugsFor(
    forced(['locks'], ['wrong-clock'], { ...CLIENTS, durable: 1 }),
    /^(one-lock-holder|leases-last):/,
    {
      'sole-voter-logs-no-jump': {
        what: 'A sole voter that restarts with a wrong clock ends the leases of its clients',
        marks: { 'leases-are-orphaned': 'true' },
      },
    },
  ),
  ...bugsFor(
    forced(['jobs'], ['close', 'hasty-close', 'hasty-close', 'hasty-close', 'hasty-close']),
    /was charged/,
    {
      'close-aborts-jobs': {
        what: 'The signal of a job aborts when close() begins',
        marks: { 'aborts-job': 'shutdown.closing' },
        symptom: /signal of job \d+ aborted/,
      },
      'timeout-frees-jobs': {
        what: 'The close timeout hands a job that still runs to the next worker at once',
        seed: 2,
        marks: { 'rest-of-lease': '0' },
        symptom: /ran again within its lease/,
      },
      'close-charges-attempt': {
        what: 'A job that a shutdown interrupts is charged an attempt',
        marks: { 'hands-back': "'again'" },
      },
      'close-acknowledges': {
        what: 'A job that the close timeout interrupts is acknowledged',
        marks: { 'interrupted-job': 'lease.done({})' },
        symptom: /unfinished job was acknowledged/,
      },
    },
  ),
];
