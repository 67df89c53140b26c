import type { ServiceShape, Shape } from '../../product/plan.ts';
import { type Bug, bugsFor } from '../bug.ts';
import { CLIENTS, forced } from './forced-plan.ts';

const LINK_FILE = 'packages/client/src/link.ts';
const UPDATES_FILE = 'packages/server/src/client/store-updates.ts';

function withService(faults: string[], service: Partial<ServiceShape>, shape: Partial<Shape> = {}) {
  return forced([], faults, { ...shape, service: { isPaged: false, origin: 'new', ...service } });
}

const onMembers = withService(
  ['interrupted-round', 'edit'],
  { origin: 'unversioned switch' },
  { maxDelayMs: 40 },
);
const withTickets = withService(
  ['lost-replies', 'lagging-nodes', 'lost-replies', 'lagging-nodes'],
  {},
  { clients: 3, credential: 'ticket', maxDelayMs: 40 },
);
const withPages = withService(['lost-replies', 'lagging-nodes'], { hasPages: true }, CLIENTS);
/** The pages meet on one node, where their equal queries can share runs. */
const withViewers = withService(
  [],
  { hasPages: true },
  { ...CLIENTS, durable: 1, clients: 5, credential: 'ticket' },
);
const withMails = withService(['slow-claim'], { hasMails: true }, { tuning: 'default' });
const withDamage = withService(['unreadable-chunk'], { isPaged: true });

/** Bugs in the rounds, callers, scheduler and live queries of a service. */
export const SERVICE_BUGS: readonly Bug[] = [
  ...bugsFor(onMembers, /but the committed runs have left|never committed/, {
    'discarded-run-takes-effect': {
      what: "Handlers write to the leader's own state, so a run that is never committed stays there",
      marks: { 'round-fork': 'Object.assign(this.store, { release() {} })' },
    },
    'declaration-decides': {
      what: 'A service ignores the calls that defineMachine has logged, because its declaration says that the log carries writes',
      marks: { 'logged-call': '(this.logsWrites ? undefined : this.#applyCall(command, context))' },
      symptom: /have left "initial|"records".*never committed/,
    },
  }),
  ...bugsFor(withTickets, /^one-run-takes-effect/, {
    'resent-call-runs': {
      what: 'A resent call runs again on the fork, so the next handler reads writes that never take effect',
      marks: { 'call-is-next': 'true' },
    },
  }),
  ...bugsFor(withDamage, /has read "a fallback"/, {
    'damaged-round-is-logged': {
      what: 'The leader logs the writes of a handler that has caught a failed read of a chunk',
      marks: { 'round-damage': 'false' },
    },
  }),
  ...bugsFor(onMembers, /^failed-calls-store-nothing/, {
    'fork-keeps-failed-writes': {
      what: 'The writes of a failed call stay on the fork, where the next handler reads them',
      marks: { 'fork-rolls-back': 'undefined' },
    },
    'caught-rejection-commits': {
      what: 'A handler that catches its own rejection takes effect',
      marks: { 'round-rejection': 'null' },
    },
    'rejection-is-not-logged': {
      what: 'A node tries a call on its own state, and reports a rejection without logging it',
      marks: {
        'outgoing-call': `(() => {
          const context = { at: { index: 0, term: 0 }, time: 0, version: this.version };
          const [bytes] = this.prepare([{ command: this.commands.encode(call), context, mayRun: true }], Infinity);
          const tried = this.commands.decode(bytes);
          if (tried.form === Form.rejection) throw toError('command', tried);
          return command;
        })()`,
      },
    },
  }),
  ...bugsFor(withService(['overrun'], {}), /^failed-calls-store-nothing/, {
    'caught-overrun-counts': {
      what: 'A handler that catches the exception of its time limit succeeds',
      file: 'packages/machine/src/time-limits/limited-runs.ts',
      find: 'if (slice.hasOverrun) return;\n        outcomes.push(outcome);',
      replace: 'outcomes.push(outcome);',
    },
  }),
  ...bugsFor(withService(['lone-greedy-caller'], {}), /^calls-keep-order/, {
    'call-overtakes-its-session': {
      what: 'A quick command is logged before the deferred commands of its session',
      marks: { 'call-follows-deferred': 'undefined' },
    },
    'unrun-calls-are-dropped': {
      what: 'Deferred commands are lost if their round ends before it has run them',
      marks: { 'appended-drafts': "(type === 'take' ? Infinity : appended)" },
    },
    'calls-run-in-arrival-order': {
      what: 'Other callers wait for the whole burst of a greedy one',
      seed: 4,
      marks: { 'call-may-defer': 'false' },
      symptom: /^slow-calls-take-turns/,
    },
  }),
  ...bugsFor(withService(['two-backlogs'], {}), /^members-share-the-leader/, {
    'every-round-alternates': {
      what: 'Rounds of slow calls also change whose commands go first, so one member always starts the rounds of quick calls',
      marks: { 'first-kind-served': 'true' },
    },
  }),
  ...bugsFor(withService(['switch', 'leader-change'], { origin: 'rolling switch' }), /^no-unexpected-error/, {
    'switch-comes-early': {
      what: 'An upgraded node uses the forms of a service while other members still run defineMachine',
      file: 'packages/machine/src/service/service-machine.ts',
      find: 'Math.max(version, this.oldestVersion)',
      replace: 'this.version',
    },
  }),
  ...bugsFor(withTickets, /^callers-are-verified/, {
    'claimed-caller-counts': {
      what: 'A node keeps the caller that a client claims',
      marks: { 'verified-caller': '(call.caller || origin.caller)' },
    },
    'switched-node-drops-caller': {
      what: 'A node sends a call in the form of defineMachine after the switch, which drops its caller',
      marks: {
        'outgoing-call': '(call.caller ? toMachineCommand(this.#table, this.#attached.runs, call) : command)',
      },
    },
    'clients-send-writes': {
      what: 'A write set from a client is logged as it is',
      marks: { 'call-form': 'Form.call' },
      also: [
        {
          file: 'packages/machine/src/calls/dispatch.ts',
          find: '  const { name } = call;',
          replace: "  if ('keys' in call) return call;\n  const { name } = call;",
        },
        {
          file: 'packages/machine/src/service/command-runner.ts',
          find: '    if (call === NO_CALL)',
          replace: "    if ('keys' in call) return this.#calls[index].command;\n    if (call === NO_CALL)",
        },
      ],
    },
    'grants-ignore-names': {
      what: 'A ticket may call a command that it does not name',
      marks: { 'grant-by-name': 'undefined' },
    },
  }),
  ...bugsFor(onMembers, /^scheduled-commands-run-once.*already run/, {
    'fired-task-stays': {
      what: 'A scheduled command runs again, because its task is not deleted with its writes',
      marks: { 'fire-deletes-task': 'undefined' },
    },
    'task-fires-early': {
      what: 'A scheduled command runs before its time',
      marks: { 'fire-time': 'Infinity', 'next-attempt': 'task.nextAt - 500' },
      symptom: /^scheduled-commands-run-once.*early/,
    },
  }),
  ...bugsFor(onMembers, /^repeating-tasks-recur.*planned twice/, {
    'plan-does-not-advance': {
      what: 'A repetition keeps its next occurrence after creating the task for it',
      marks: { 'plan-advances': 'row.next' },
    },
  }),
  ...bugsFor(onMembers, /^actions-call.*aborted/, {
    'call-passes-after-abort': {
      what: 'An action can still call commands after its attempt was aborted',
      marks: { 'call-after-abort': 'false' },
    },
  }),
  ...bugsFor(onMembers, /^actions-run.*never succeeded/, {
    'claimed-action-is-lost': {
      what: 'An action does not run again if its leader has stopped after the claim',
      marks: { 'claim-lease': 'after(1e12)' },
      symptom: /^actions-run.*is left/,
    },
    'failed-action-is-dropped': {
      what: 'An action that has thrown counts as done',
      marks: { 'attempt-failure': '(backoffMs === null ? failure : null)' },
    },
    'actions-skip-backoff': {
      what: 'A failed action runs again at once',
      marks: { 'action-backoff': '0' },
      symptom: /^actions-run.*early/,
    },
  }),
  ...bugsFor(withMails, /^actions-keep-limits.*in one window/, {
    'new-leader-counts-from-claims': {
      what: "A new leader assumes that its predecessor's attempts have started at their claims",
      marks: { 'inherited-deadline': '(deadline - MIN_START_GRACE_MS)' },
    },
    'attempt-starts-after-deadline': {
      what: 'An attempt starts however long its claim has taken, so the next leader opens the rate too early',
      seed: 4,
      marks: { 'start-deadline': '0' },
    },
    'concurrency-is-exceeded': {
      what: "An action's running attempts do not count against its concurrency",
      marks: { 'running-attempts': '0' },
      symptom: /^actions-keep-limits.*at once/,
    },
  }),
  ...bugsFor(withMails, /^failures-are-reported.*no final failure/, {
    'every-failure-calls-the-hook': {
      what: 'The failure hook is also called for an attempt that will be retried',
      marks: { 'hook-is-final': 'null' },
    },
    'hooks-share-a-key': {
      what: 'The hook of a failure replaces that of another failure with the same time',
      seed: 18,
      marks: { 'hook-key': '0' },
      symptom: /^failures-are-reported.*(never received|is retried)/,
    },
    'retry-overtakes-its-hook': {
      what: 'A retried task starts before the hook of its last failure has taken effect',
      seed: 83,
      marks: { 'retry-awaits-hook': 'false' },
      symptom: /^failures-are-reported.*is retried/,
    },
    'handled-failure-stays': {
      what: 'A task stays after its hook has taken over an UnrecoverableError, so a retry repeats it',
      marks: { 'hook-takes-over': 'false' },
      symptom: /^failures-are-reported.*stays failed/,
    },
    'unrecoverable-failure-lacks-its-hook': {
      what: 'An UnrecoverableError deletes its task, but schedules no hook',
      marks: { 'schedules-hook': '(isUnrecoverable || scheduleHook(scope, updated, hook, context))' },
      symptom: /^failures-are-reported.*without a hook/,
    },
    'exhausted-task-is-deleted': {
      what: 'A task that has used up its attempts is deleted, so the operator cannot retry it after an outage',
      marks: { 'hook-takes-over': 'true' },
      symptom: /^failures-are-reported.*is deleted/,
    },
  }),
  ...bugsFor(withMails, /^one-attempt-for-each-key/, {
    'replacement-runs-at-once': {
      what: 'A task starts beside the attempt of the task that it has replaced',
      seed: 7,
      marks: { 'key-is-running': '(this.#running.get(task.key)?.id === task.id)' },
    },
  }),
  ...bugsFor(withMails, /^actions-give-back.*has a result/, {
    'give-back-succeeds': {
      what: 'An attempt that gives its task back counts as a success',
      seed: 2,
      marks: { 'is-given-back': 'null' },
    },
    'give-back-uses-attempt': {
      what: 'An attempt that gives its task back is counted',
      seed: 2,
      marks: { 'given-back-attempts': '(attempts + 1)' },
      symptom: /^actions-give-back.*has used/,
    },
    'give-back-ignores-delay': {
      what: 'A task that is given back is due at once',
      seed: 2,
      marks: { 'give-back-delay': '0' },
      symptom: /^actions-give-back.*waits only/,
    },
  }),
  ...bugsFor(withMails, /^ids-are-unique/, {
    'ids-lack-a-count': {
      what: 'The ids of one command are equal',
      marks: { 'id-count': '0' },
    },
    'ids-lack-padding': {
      what: 'An id sorts before an earlier one whose count has fewer digits',
      marks: { 'id-width': '0' },
    },
  }),
  ...bugsFor(withService(['compaction'], {}), /^live-queries-follow.*misses a change/, {
    'misses-are-not-recorded': {
      what: 'A live query does not run again when a key appears that it has found missing',
      seed: 2,
      marks: { 'records-key': '(this.scope.store.get(storeKey) !== undefined && reads?.addKey(storeKey))' },
    },
    'install-marks-no-query': {
      what: 'Live queries do not run again when a snapshot replaces the state',
      seed: 59,
      marks: { 'install-marks-all': 'undefined' },
    },
  }),
  ...bugsFor(withViewers, /^callers-are-verified.*a result for/, {
    'personal-result-is-shared': {
      what: 'Equal live queries share a run although its handler has read the caller',
      marks: { 'shareable-run': 'true' },
    },
  }),
  ...bugsFor(withPages, /^pages-agree.*never one state/, {
    'update-reads-newest-state': {
      what: 'The runs of an update read the newest state, so a write between them tears the page',
      seed: 195,
      maxSeeds: 200,
      marks: { 'update-pin': 'undefined' },
    },
    'update-leaves-in-parts': {
      what: 'An update takes only as many stale stores as may run at once',
      marks: { 'update-stores': 'new Set([...this.#stale].slice(0, 16))' },
      also: [
        {
          file: UPDATES_FILE,
          find: 'this.#stale.clear();',
          replace: 'for (const each of this.#update.waiting) this.#stale.delete(each);',
        },
      ],
    },
  }),
  ...bugsFor(withPages, /^pages-agree.*has no data/, {
    'later-stores-never-load': {
      what: 'A connection passes only one read barrier, so the stores that it opens later never load',
      marks: { 'store-barrier': 'mayPass && !this.#hasPassedBarrier' },
    },
  }),
  ...bugsFor(withPages, /^pages-show-own-writes.*is late/, {
    'every-reply-is-late': {
      what: 'No update releases the reply to a command, so each waits for a second',
      marks: { 'holds-reply': 'stores.holdReply(Infinity, () => reply(send))' },
    },
  }),
  ...bugsFor(withPages, /^pages-show-own-writes/, {
    'reply-is-not-held': {
      what: "The reply to a command does not wait for the client's stores",
      marks: { 'holds-reply': 'reply(send)' },
    },
    'new-store-holds-no-reply': {
      what: 'The reply to a resent command overtakes the stores, which still show the results of the last connection',
      seed: 4,
      marks: { 'new-stores': '0' },
    },
  }),
  ...bugsFor(
    withService(['leaderless-node', 'lagging-nodes'], {}, CLIENTS),
    /^live-queries-follow.*goes back in time/,
    {
      'live-query-goes-back': {
        what: "A client's live query resumes with an outdated result on a node that lags behind",
        seed: 71,
        marks: { 'live-barrier': "'weak'" },
        also: [
          { file: LINK_FILE, find: 'seen: this.seen', replace: 'seen: 0' },
          { file: LINK_FILE, find: 'if (frame.applied < this.seen) throw', replace: 'if (false) throw' },
        ],
      },
    },
  ),
];
