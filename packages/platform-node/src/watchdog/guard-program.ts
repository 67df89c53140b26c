/*
 * The program of the guard thread, and the memory that it shares with the main thread.
 *
 * The word at `STATE` has a `GuardState`, or the positive number of the run that is in progress:
 *
 *     absent ─guard→ idle ─main→ run ─guard→ firing ⇄guard fired ─main→ idle
 *     absent ←guard─ idle ←main─ run
 *
 * Each step but the guard's way out of `firing` is a compare-and-swap. So the guard fires only at a run that
 * has not ended, and the main thread always learns of a shot before it leaves that run.
 */

/** The indexes of the shared words. Nothing changes the one at `SLEEP`. */
export const STATE = 0;
export const LIMIT_MS = 1;
const SLEEP = 2;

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
  /** The guard ends after this time without a run. */
  readonly maxIdleMs: number;
}

export const GUARD_PROGRAM: string = `
const { Session } = process.getBuiltinModule('node:inspector');
const { words, maxIdleMs } = process.getBuiltinModule('node:worker_threads').workerData;
const SHOT = ['Runtime.terminateExecution'];
const CLEARING = ['Runtime.evaluate', ${JSON.stringify(CLEARING_EVALUATION)}];
const swap = (from, to) => Atomics.compareExchange(words, ${STATE}, from, to) === from;
const announce = (state) => {
  Atomics.store(words, ${STATE}, state);
  Atomics.notify(words, ${STATE});
};

// Resolves when the main thread has handled the requests, whose replies may come much later, or never. The
// session is short, because Node.js prints a notice if the process exits while one is connected.
async function send(...requests) {
  const session = new Session();
  session.connectToMainThread();
  for (const request of requests) session.post(...request);
  await new Promise((resolve) => session.post('Runtime.getIsolateId', resolve));
  session.disconnect();
}

async function guard() {
  await send();
  announce(${GuardState.idle});
  let [seen, seenAt, polls] = [${GuardState.idle}, 0, 0];
  for (;;) {
    const waited = Atomics.wait(words, ${STATE}, ${GuardState.idle}, maxIdleMs);
    if (waited === 'timed-out' && swap(${GuardState.idle}, ${GuardState.absent})) return;
    const state = Atomics.load(words, ${STATE});
    if (state !== seen) [seen, seenAt, polls] = [state, performance.now(), 0];
    const leftMs = state > 0 ? seenAt + Atomics.load(words, ${LIMIT_MS}) - performance.now() : ${POLL_MS};
    if ((leftMs <= 0 || polls === ${POLLS_PER_SHOT}) && swap(state, ${GuardState.firing})) {
      await (state > 0 ? send(SHOT) : send(CLEARING, SHOT));
      announce(${GuardState.fired});
      polls = 0;
    } else if (state === ${GuardState.fired} && ++polls > 1) await send();
    Atomics.wait(words, ${SLEEP}, 0, leftMs > 0 ? Math.min(leftMs, ${POLL_MS}) : ${POLL_MS});
  }
}

// A session does not keep the event loop alive while it awaits a reply.
const keepAlive = setInterval(() => {}, 2 ** 30);
guard().finally(() => {
  announce(${GuardState.absent});
  clearInterval(keepAlive);
});
`;
