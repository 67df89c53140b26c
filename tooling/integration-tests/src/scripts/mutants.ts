import type { ScenarioMutant } from '../find-mutant.ts';
import type { ScenarioName } from './scenarios.ts';

const ROUND = 'packages/raft/src/calls/prepared-round.ts';
const MACHINE = 'packages/keyspace/src/machine/machine.ts';
const RUN = 'packages/keyspace/src/scripts/script-run.ts';

const steady = {
  of: 'scripts',
  scenario: 'scripts, transactions, plain writes and resent scripts form one history, and none starves',
  symptom: /the fork differs|two commands counted/,
} as const;

export const MUTANTS: readonly ScenarioMutant<ScenarioName>[] = [
  {
    ...steady,
    id: 'run-before-the-log-is-applied',
    what: 'Scripts run although a command in the log is not applied',
    file: ROUND,
    find: 'kind === command || ',
    replace: '',
    symptom: /the fork differs|two commands counted|was not run/,
  },
  {
    ...steady,
    id: 'run-on-the-live-state',
    what: 'Scripts run on the live machine',
    file: MACHINE,
    find: '    return fork;\n',
    replace: '    return Object.assign(this, { release() {} });\n',
    symptom: /the fork differs|counted|was applied|got the reply|another reply/,
  },
  {
    ...steady,
    id: 'plain-commands-skipped',
    what: 'The fork skips the plain commands of its round',
    file: ROUND,
    find: "envelope.type === 'plain' || this.#sessions.take(envelope, index)",
    replace: "envelope.type !== 'plain' && this.#sessions.take(envelope, index) && false",
  },
  {
    ...steady,
    id: 'duplicate-run',
    what: 'A resent script runs on the fork, although replicas drop it',
    file: ROUND,
    find: 'if (this.#sessions.take(envelope, index)) appended',
    replace: 'if (this.#sessions.take(envelope, index) || true) appended',
  },
  {
    ...steady,
    id: 'another-stamp',
    what: 'The entries get a later stamp than the scripts ran at',
    file: 'packages/raft/src/engine/engine.ts',
    find: 'reserved ?? nextStamp(core)',
    replace: 'reserved === undefined ? nextStamp(core) : reserved + 1',
    symptom: /the fork differs|another log entry/,
  },
  {
    ...steady,
    id: 'fork-kept-after-a-limit',
    what: 'Later scripts see the writes of a script that hit a limit',
    file: ROUND,
    find: 'if (prepared.diverged) this.#inStep = false;',
    replace: '',
  },
  {
    ...steady,
    id: 'writes-before-an-error-dropped',
    what: 'A script that fails loses the writes that it has made',
    file: RUN,
    find: 'steps: this.#steps,',
    replace: "steps: reply.startsWith('-') ? [] : this.#steps,",
  },
  {
    ...steady,
    id: 'no-time-limit',
    what: 'A script may run until its leader is deposed',
    file: RUN,
    find: 'if (!this.#limits.isLate()) return;',
    replace: 'if (this.maxMs > 0) return;',
    symptom: /whole election timeout/,
  },
  {
    ...steady,
    id: 'no-size-limit',
    what: 'A script may write more than an entry holds',
    file: RUN,
    find: 'if (this.#limits.entryBytes >= 0) return;',
    replace: 'if (bytes >= 0) return;',
    symptom: /the fork differs|was not run/,
  },
  {
    ...steady,
    id: 'transaction-not-prepared',
    what: 'The scripts of a transaction are not replaced by their effects',
    file: 'packages/keyspace/src/scripts/preparer.ts',
    find: 'replaced.get(step) ?? step',
    replace: 'step',
  },
  {
    ...steady,
    id: 'cache-not-replicated',
    what: 'A loaded script is not in the log',
    file: RUN,
    find: 'grownBytes, cache, aborted',
    replace: 'grownBytes, cache: null, aborted',
    symptom: /NOSCRIPT/,
  },
  {
    id: 'leader-killer-resent',
    of: 'scripts',
    what: 'A script is resent to every new leader',
    file: 'packages/raft/src/calls/commands.ts',
    find: '++request.lostLeaders === MAX_LOST_LEADERS',
    replace: 'false',
    scenario: 'a script that two leaders were lost to is not sent to a third',
    symptom: /brought down 3 leaders/,
  },
  {
    id: 'logged-script-given-up',
    of: 'scripts',
    what: 'A script that two leaders were lost to fails at once, although it may be in the log',
    file: 'packages/raft/src/calls/commands.ts',
    find: 'if (!this.#replaceWithFill(request)) this.fail(request, unknownOutcome',
    replace: 'this.#giveUp(request, unknownOutcome',
    scenario: 'a script that was logged gets its reply, although two leaders were lost',
    symptom: /the outcome is unknown/,
  },
];
