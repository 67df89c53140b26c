import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { ScenarioName } from './scenarios.ts';

const SCRIPT_RUN_FILE = 'packages/keyspace/src/machine/scripts/script-run.ts';
const PREPARED_ROUND_FILE = 'packages/raft/src/calls/rounds/prepared-round.ts';

const scenario = (name: ScenarioName) => async (seed: number) =>
  (await import('./scenarios.ts')).run(name, seed);

/** Bugs in running and logging scripts, by the scenario that must find them. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(
    scenario('scripts, transactions, plain writes and resent scripts form one history, and none starves'),
    /the fork differs|two commands counted/,
    {
      'run-before-the-log-is-applied': {
        what: 'Scripts run although a command in the log is not applied',
        file: 'packages/raft/src/calls/rounds/log-end-fork.ts',
        find: 'kind === command || ',
        replace: '',
        symptom: /the fork differs|two commands counted|was not run/,
      },
      'another-index': {
        what: 'All scripts of a round run at the index of its first entry',
        marks: { 'round-index': 'this.#index' },
        symptom: /the fork differs|another log entry/,
      },
      'run-on-the-live-state': {
        what: 'Scripts run on the live machine',
        marks: { 'forked-machine': 'Object.assign(this, { release() {} })' },
        symptom: /the fork differs|counted|was applied|got the reply|another reply/,
      },
      'plain-commands-skipped': {
        what: 'The fork skips the plain commands of its round',
        file: PREPARED_ROUND_FILE,
        find: "envelope.type === 'plain' || sessions.take(envelope, index)",
        replace: "envelope.type !== 'plain' && sessions.take(envelope, index) && false",
      },
      'duplicate-run': {
        what: 'A resent script runs on the fork, although replicas drop it',
        seed: 3,
        file: PREPARED_ROUND_FILE,
        find: 'sessions.take(envelope, index) ? this.#prepare',
        replace: 'sessions.take(envelope, index) || true ? this.#prepare',
      },
      'another-stamp': {
        what: 'The entries get a later stamp than the scripts ran at',
        file: 'packages/raft/src/engine/engine.ts',
        find: 'reserved ?? nextStamp(core)',
        replace: 'reserved === undefined ? nextStamp(core) : reserved + 1',
        symptom: /the fork differs|another log entry/,
      },
      'fork-kept-after-a-limit': {
        what: 'Later scripts see the writes of a script that hit a limit',
        marks: { 'fork-has-diverged': 'false' },
      },
      'writes-kept-after-a-limit': {
        what: 'The writes of a script that hit a limit are logged',
        file: SCRIPT_RUN_FILE,
        find: 'const reply = engine.run(opened.script, this);',
        replace: `let reply;
      try { reply = engine.run(opened.script, this); } catch (error) { if (this.#limits.entryBytes < 0) throw error; reply = '-ERR stopped\\r\\n'; }`,
        symptom: /ERR stopped/,
      },
      'limit-not-logged': {
        what: 'A limit throws, and is not logged as the reply',
        marks: { 'is-script-bug': 'true' },
        symptom: /was not run/,
      },
      'writes-before-an-error-dropped': {
        what: 'A script that fails loses the writes that it has made',
        marks: { 'script-writes': "reply.startsWith('-') ? [] : this.#steps" },
      },
      'no-time-limit': {
        what: 'A script may run until its leader is deposed',
        marks: { 'script-has-time': 'true' },
        symptom: /whole election timeout/,
      },
      'no-size-limit': {
        what: 'A script may write more than an entry holds',
        marks: { 'script-bytes-left': '0' },
        symptom: /the fork differs|was not run/,
      },
      'transaction-not-prepared': {
        what: 'The scripts of a transaction are not replaced by their effects',
        marks: { 'script-effects': 'undefined' },
      },
      'cache-not-replicated': {
        what: 'A loaded script is not in the log',
        file: SCRIPT_RUN_FILE,
        find: '      cache,\n',
        replace: '      cache: null,\n',
        symptom: /NOSCRIPT/,
      },
    },
  ),
  ...bugsFor(
    scenario('a script runs behind a tick that is not applied yet'),
    /the fork differs|two commands counted/,
    {
      'ticks-skipped': {
        what: 'The fork skips the ticks that are in the log, but not applied',
        marks: { 'unapplied-ticks': '[]' },
      },
    },
  ),
  ...bugsFor(
    scenario('the script cache is bounded, and a loaded script outlives evictions and its leader'),
    /the cache holds/,
    {
      'cache-unbounded': {
        what: 'The cache keeps every script',
        marks: { 'script-cache-limit': 'Infinity' },
      },
      'loaded-script-evicted': {
        what: 'A script from SCRIPT LOAD can be evicted',
        file: SCRIPT_RUN_FILE,
        find: '[sha, source, true]',
        replace: '[sha, source, false]',
        symptom: /was evicted/,
      },
    },
  ),
  ...bugsFor(scenario('a burst of slow scripts is spread over several rounds'), /a round ran/, {
    'no-round-limit': {
      what: 'A round runs all waiting scripts, however long they take together',
      marks: { 'round-has-time': 'true' },
    },
  }),
  ...bugsFor(
    scenario('a script that two leaders were lost to is not sent to a third'),
    /brought down 3 leaders/,
    {
      'leader-killer-resent': {
        what: 'A script is resent to every new leader',
        marks: { 'lost-leaders-limit': 'Infinity' },
      },
    },
  ),
  ...bugsFor(
    scenario('a script that was logged gets its reply, although two leaders were lost'),
    /the outcome is unknown/,
    {
      'logged-script-given-up': {
        what: 'A script that two leaders were lost to fails at once, although it may be in the log',
        file: 'packages/raft/src/calls/commands.ts',
        find: 'if (!this.#replaceWithFill(request)) this.fail(request, unknownOutcome',
        replace: 'this.#giveUp(request, unknownOutcome',
      },
    },
  ),
  ...bugsFor(
    scenario('slow scripts, large transactions and plain writes form one history, and none starts over'),
    /the fork differs|another log entry/,
    {
      'split-at-first-index': {
        what: 'A slow script runs at the index of its first entry, but is applied at its last',
        marks: { 'split-index': '1' },
      },
      'deferred-session-goes-on': {
        what: "A session's later commands are appended while its slow script waits",
        marks: { 'session-is-deferred': 'false' },
        symptom: /commands timed out|hardly any script/,
      },
      'log-not-held': {
        what: 'The leader appends ticks and checkpoint markers while a slow script runs',
        marks: { 'log-is-held': 'false' },
        symptom: /started over|commands timed out/,
      },
      'no-work-limit': {
        what: 'A slow script may make more writes than replicas can apply at once',
        marks: { 'script-work-left': '0' },
        symptom: /its reply says 0/,
      },
    },
  ),
  ...bugsFor(
    scenario('effects whose leader crashes after some of their entries are applied once, by the next leader'),
    /the outcome is|was applied|the fork differs|MACHINE_FAILED/,
    {
      'interrupted-effects-kept': {
        what: "The first entries of a crashed leader's effects are joined with those of the next leader",
        file: 'packages/raft/src/machine/run-assembly.ts',
        find: 'if (goesOn) return null;',
        replace: 'return null;',
      },
    },
  ),
  ...bugsFor(scenario('a slow script starts over if the members change meanwhile'), /another log entry/, {
    'effects-after-the-log-moved': {
      what: 'The effects of a slow script are appended although the log has grown meanwhile',
      marks: { 'fork-is-useless': 'false' },
      also: [
        {
          file: 'packages/raft/src/engine/engine.ts',
          find: ' || isStalePosition(core, input.position)',
          replace: '',
        },
      ],
    },
  }),
  ...bugsFor(scenario('a slow script runs behind a tick that is not applied yet'), /the fork differs/, {
    'slow-script-skips-ticks': {
      what: 'A slow script runs without the ticks that are in the log, but not applied',
      file: 'packages/raft/src/calls/rounds/slow-commands.ts',
      find: 'fork.applyTicks();',
      replace: '',
    },
  }),
  ...bugsFor(
    scenario('the commands of one handle keep their order behind a slow script, in any session'),
    /were reordered/,
    {
      'other-session-overtakes': {
        what: "A handle's command in another session overtakes its slow script",
        marks: { 'other-session-waits': 'sessionOf(request)' },
      },
    },
  ),
  ...bugsFor(
    scenario('a lock with the default TTL outlasts a queue of endless scripts, and no election follows'),
    /the leader did not rest/,
    {
      'slow-scripts-back-to-back': {
        what: 'The next slow script starts at once, and leaves other writes no time',
        marks: { 'slow-command-waits': 'false' },
      },
    },
  ),
  ...bugsFor(scenario('a renewal overtakes scripts that have yet to be found slow'), /a renewal waited/, {
    'renewal-behind-scripts': {
      what: 'A renewal waits until each script ahead of it has had a round',
      marks: { 'queue-waits-for-round': 'true' },
    },
  }),
];
