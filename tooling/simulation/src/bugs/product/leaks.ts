import { type Bug, bugsFor } from '../bug.ts';
import { CLIENTS, forced } from './forced-plan.ts';

const HELD_FILE = 'packages/collections/src/locks/held.ts';
const LOCAL_WAITERS_FILE = 'packages/collections/src/locks/waiters.ts';
const GATEWAY_FILE = 'packages/node/src/gateway/gateway.ts';
const CONNECTION_FILE = 'packages/server/src/client/client-connection.ts';

/** Bugs in the release of memory, leases and subscriptions. */
export const LEAK_BUGS: readonly Bug[] = [
  ...bugsFor(forced(['jobs'], []), /^nothing-is-left:.* the lease ".jobs/, {
    'given-back-job-keeps-lease': {
      what: 'A job that is given back keeps its lease',
      file: 'packages/collections/src/jobs/worker/job-lease.ts',
      find: 'giveBack(delayMs = 0, ready?: Promise<void>): Promise<void> {',
      replace:
        'giveBack(delayMs = 0, ready?: Promise<void>): Promise<void> { return this.#settle(async () => {});',
    },
  }),
  ...bugsFor(forced(['job-features'], [], CLIENTS), /^nothing-is-left:/, {
    'closed-events-observe': {
      what: 'A reader of job events that has ended still observes its queue',
      file: 'packages/collections/src/jobs/queue/events.ts',
      find: 'const unlisten =',
      replace: 'observation.close = () => {};\n  const unlisten =',
      symptom: /^nothing-is-left:.* a subscription to ".features"/,
    },
  }),
  ...bugsFor(forced([], ['burst']), /^nothing-is-left:/, {
    'expired-call-keeps-memory': {
      what: 'A write that times out in the queue of waiting calls keeps its memory reserved',
      file: 'packages/node/src/gateway/call-queue.ts',
      find: '    if (verdict?.refused === null) gateway.release(verdict);\n',
      replace: '',
      symptom: /^nothing-is-left:.* memory reservation/,
    },
    'expired-call-releases-twice': {
      what: 'A write that times out in the queue of waiting calls releases its memory twice',
      file: 'packages/node/src/gateway/call-queue.ts',
      find: 'gateway.release(verdict);',
      replace: 'for (const each of [verdict, verdict]) gateway.release(each);',
      symptom: /^nothing-is-left:.* released twice/,
    },
  }),
  ...bugsFor(forced(['topics', 'job-limits'], []), /^nothing-is-left:/, {
    'release-keeps-bytes': {
      what: 'The gateway does not subtract the memory of a command that has settled',
      file: GATEWAY_FILE,
      find: '    this.#reservedBytes -= bytes;\n',
      replace: '',
      symptom: /^nothing-is-left:.* \d+ bytes in the gateway/,
    },
    'release-keeps-command': {
      what: 'The gateway counts a command that has settled as in flight',
      file: GATEWAY_FILE,
      find: '    this.#inFlight[kind] -= 1;\n',
      replace: '',
      symptom: /^nothing-is-left:.* \d+ commands in the gateway/,
    },
    'release-keeps-draw': {
      what: 'A command that has settled keeps its draw on the reserve',
      file: GATEWAY_FILE,
      find: '    if (draw !== undefined) this.#reserve.release(draw);\n',
      replace: '',
      symptom: /^nothing-is-left:.* \d+ drawnBytes in the gateway/,
    },
    'stopped-worker-counts': {
      what: 'A node counts a worker that has stopped',
      file: 'packages/node/src/service/worker-counts.ts',
      find: 'if (--queue.observations === 0) this.#queues.delete(digest);',
      replace: '',
      symptom: /^nothing-is-left:.* a worker of/,
    },
    'topic-ignores-signal': {
      what: 'A subscription to a topic ends only when its process closes',
      file: 'packages/collections/src/topics/topic.ts',
      find: 'endWith(subscription, this.#client, call.signal);',
      replace: 'endWith(subscription, this.#client, undefined);',
      symptom: /^nothing-is-left:.* a subscription to a topic/,
    },
  }),
  ...bugsFor(forced(['locks', 'watches'], []), /^nothing-is-left:/, {
    'closing-holder-keeps-lock': {
      what: 'A lock that is released during close() stays in the state',
      file: HELD_FILE,
      find: 'void this.#shutdown.track(this.#claim.release()).then(',
      replace: 'void (this.#shutdown.closing.aborted ? Promise.resolve() : this.#claim.release()).then(',
      symptom: /^nothing-is-left:.* the lease "l/,
    },
    'leaving-waiter-stays': {
      what: 'A process that stops waiting for a lock stays registered',
      file: LOCAL_WAITERS_FILE,
      find: 'if (isStale && queue.shared.mayExist) {',
      replace: 'if (false) {',
      symptom: /^nothing-is-left:.* a waiter for/,
    },
    'checkpoint-keeps-lease': {
      what: 'A checkpoint that has been stored keeps its chunks leased',
      file: 'packages/raft/src/checkpoints/writer/checkpoint-job.ts',
      find: '    this.#lease?.release();\n    this.captured.release();',
      replace: '    this.captured.release();',
      symptom: /^nothing-is-left:.* a checkpoint lease/,
    },
    'closed-watch-follows': {
      what: 'A watch that has ended still follows its key',
      file: 'packages/collections/src/backend/local-view.ts',
      find: '    this.#unfollow?.();\n',
      replace: '',
      symptom: /^nothing-is-left:.* a subscription to "items"/,
    },
  }),
  ...bugsFor(forced(['watches', 'topics'], ['lost-replies'], CLIENTS), /^nothing-is-left:/, {
    'cancel-skips-views': {
      what: 'A node ignores that a client cancels a watch',
      file: CONNECTION_FILE,
      find: 'of [views, this.#topics]',
      replace: 'of [this.#topics]',
      symptom: /^nothing-is-left:.* a subscription to "items"/,
    },
    'cancel-skips-topics': {
      what: 'A node ignores that a client leaves a topic',
      file: CONNECTION_FILE,
      find: 'of [views, this.#topics]',
      replace: 'of [views]',
      symptom: /^nothing-is-left:.* a subscription to a topic/,
    },
    'lost-connection-keeps-views': {
      what: 'A connection that has ended keeps its watches',
      file: CONNECTION_FILE,
      find: '    this.#views.close();\n',
      replace: '',
      symptom: /^nothing-is-left:.* a subscription to "items"/,
    },
  }),
];
