/*
 * The program of the guard thread, and the memory that it shares with the main thread.
 *
 * The word at `STATE` has a `GuardState`, or the positive number of the run that is in progress:
 *
 *     absent ─guard→ idle ─main→ run ─guard→ firing ⇄guard fired ─main→ idle
 *     absent ←guard─ idle ←main─ run
 *
 * Each step but the guard's way out of `firing` is a compare-and-swap. So the guard fires only at a run that
 * has not ended, and the main thread always learns of a shot before it leaves that run. When the process
 * exits, the main thread stores `absent`, which ends the guard.
 */
import { THREAD_STATE_NAME, triggerExpression } from './thread-state.ts';

/** The indexes of the shared words. Nothing changes the one at `SLEEP`. */
export const STATE = 0;
export const LIMIT_MS = 1;
const SLEEP = 2;
/** From this time of a run on, the guard has the main thread check its heap. */
export const HEAP_CHECK_MS = 3;
/** While this word is not 0, the guard does not end for being idle. */
export const IS_RETAINED = 4;
/** This word is 1 while the guard has a session with the main thread. */
export const IS_CONNECTED = 5;
export const WORD_COUNT = 6;

export const GuardState = {
  /** The thread is starting, or has ended. */
  absent: 0,
  idle: -1,
  /** A request to terminate is on its way to the main thread. */
  firing: -2,
  /** V8 has that request, and acts on it when the main thread next checks for interrupts. */
  fired: -3,
} as const;

/** The guard looks at the state this often while runs start, so it notices a run at most this late. */
const POLL_MS = 10;
const HEAP_POLL_MS = 2;
/**
 * The guard fires again if the main thread stays in the run for this many polls after a shot, because a
 * termination can be swallowed: by another evaluation, by the end of a `vm` timeout, or while Node.js records
 * a rejection. Each of these polls needs a reply from the main thread, so a thread that is only stalled on
 * its way out of the run is never hit.
 */
const POLLS_PER_SHOT = 10;
/**
 * V8 refuses a shot while it takes an earlier one for pending, which lasts until the turn of the event loop
 * ends or an evaluation is terminated. So this evaluation runs into its timeout before a repeated shot, while
 * the state `firing` keeps the main thread in the run. The loop is finite, because the timeout is late while
 * V8's worker threads are busy. It counts, because the application can replace any clock.
 */
const CLEARING_EVALUATION = { expression: 'for (let i = 0; i < 1e7; i++);', timeout: 1 };

/** The guard receives this object as its `workerData`. */
export interface GuardData {
  readonly words: Int32Array;
  /** The guard ends after one to two times this long without a run. */
  readonly maxIdleMs: number;
  /** False if the guard must compile a script for each check of the heap. */
  readonly hasTriggers: boolean;
}

export const GUARD_PROGRAM: string = `
const { Session } = process.getBuiltinModule('node:inspector');
const { words, maxIdleMs, hasTriggers } = process.getBuiltinModule('node:worker_threads').workerData;
const SHOT = ['Runtime.terminateExecution'];
const CLEARING = ['Runtime.evaluate', ${JSON.stringify(CLEARING_EVALUATION)}];
const load = (index) => Atomics.load(words, index);
const swap = (from, to) => Atomics.compareExchange(words, ${STATE}, from, to) === from;
const announce = (index, value) => {
  Atomics.store(words, index, value);
  Atomics.notify(words, index);
};
let [session, trigger, wasUsed] = [null, null, false];

// The guard connects only when a run needs it, because Node.js prints a notice if a process sends itself a
// fatal signal meanwhile. It then stays connected, because V8 forgets the ids of heap snapshots when any
// session ends.
function connect() {
  announce(${IS_CONNECTED}, 1);
  session = new Session();
  session.connectToMainThread();
  // With an open inspector port, the signal would wait for this session.
  session.on('NodeRuntime.waitingForDisconnect', disconnect);
  session.post('NodeRuntime.notifyWhenWaitingForDisconnect', { enabled: true });
}

function disconnect() {
  session?.disconnect();
  session = trigger = null;
  announce(${IS_CONNECTED}, 0);
}

function ask(method, params) {
  if (session === null) connect();
  return new Promise((resolve) => session.post(method, params, (_, reply) => resolve(reply)));
}

// Resolves when the main thread has handled the requests, whose replies may come much later, or never.
async function send(...requests) {
  for (const request of requests) void ask(...request);
  await ask('Runtime.getIsolateId');
}

// If the run has exceeded its memory, the main thread sets its time limit to 0.
async function checkHeap() {
  if (!hasTriggers) return ask('Runtime.evaluate', { expression: '${THREAD_STATE_NAME}.checkHeap?.()' });
  trigger ??= await ask('Runtime.evaluate', { expression: ${JSON.stringify(triggerExpression('checkHeap'))} });
  await ask('Runtime.getProperties', { objectId: trigger?.result.objectId, accessorPropertiesOnly: true });
}

async function guard() {
  // A thread without an inspector must fail now, and not at its first shot.
  new Session().connect();
  announce(${STATE}, ${GuardState.idle});
  let [seen, seenAt, polls] = [${GuardState.idle}, 0, 0];
  for (;;) {
    await Atomics.waitAsync(words, ${STATE}, ${GuardState.idle}).value;
    const state = load(${STATE});
    if (state === ${GuardState.absent}) return;
    wasUsed = true;
    if (state !== seen) [seen, seenAt, polls] = [state, performance.now(), 0];
    const timeUntil = (index) => (state > 0 ? seenAt + load(index) - performance.now() : ${POLL_MS});
    if (timeUntil(${HEAP_CHECK_MS}) <= 0 && timeUntil(${LIMIT_MS}) > 0) await checkHeap();
    const leftMs = timeUntil(${LIMIT_MS});
    if ((leftMs <= 0 || polls === ${POLLS_PER_SHOT}) && swap(state, ${GuardState.firing})) {
      await (state > 0 ? send(SHOT) : send(CLEARING, SHOT));
      announce(${STATE}, ${GuardState.fired});
      polls = 0;
    } else if (state === ${GuardState.fired} && ++polls > 1) await send();
    const heapMs = Math.max(timeUntil(${HEAP_CHECK_MS}), ${HEAP_POLL_MS});
    Atomics.wait(words, ${SLEEP}, 0, leftMs > 0 ? Math.min(leftMs, heapMs, ${POLL_MS}) : ${POLL_MS});
  }
}

// This timer also keeps the event loop alive, which no wait and no session does.
const idleTimer = setInterval(() => {
  if (!wasUsed && load(${IS_RETAINED}) === 0 && swap(${GuardState.idle}, ${GuardState.absent}))
    Atomics.notify(words, ${STATE});
  wasUsed = false;
}, maxIdleMs);
guard().finally(() => {
  announce(${STATE}, ${GuardState.absent});
  disconnect();
  clearInterval(idleTimer);
});
`;
