// These tests need a process of their own, because they set flags of Node.js, or would end the test runner
// if they failed.
import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { STATE } from '../src/watchdog/guard-program.ts';

const sourceOf = (file: string): string => JSON.stringify(import.meta.resolve(`../src/watchdog/${file}.ts`));

const HEADER = `import { once } from 'node:events';
  import { writeSync } from 'node:fs';
  import inspector from 'node:inspector';
  import { setTimeout as sleep } from 'node:timers/promises';
  import { Worker } from 'node:worker_threads';
  import { evaluate, evaluateWithTimeout } from ${sourceOf('evaluate')};
  import { Guard } from ${sourceOf('guard')};
  import { runWithTimeout } from ${sourceOf('timeouts')};
  const loopEndlessly = () => { for (;;); };
  const spin = (ms) => { for (const end = performance.now() + ms; performance.now() < end; ); };
  const guard = new Guard();
  const untilReady = async () => { do await sleep(1); while (!guard.isReady); };
  await untilReady();`;

/** Node.js reads `process.domain` while it records a rejection, and swallows a termination of that code. */
const SWALLOW = `const swallowTermination = () => {
    Object.defineProperty(process, 'domain', { configurable: true, get: loopEndlessly });
    const rejected = Promise.reject(0);
    delete process.domain;
    rejected.catch(() => {});
  };`;

/** Makes `runWithTimeout` start its own guard, and waits until a run needs no `vm` timeout. */
const WARM_UP = `for (let isInVm = true; isInVm; await sleep(1))
    runWithTimeout(60_000, () => (isInVm = new Error().stack.includes('runInContext')));`;

/**
 * Occupies V8's only worker thread for many seconds. The inspector's own timeout would fire only afterwards,
 * and an ordinary exit would wait for it too, so the program ends with `printAndExit`.
 */
const COMPILE = `const varint = (n) => (n < 128 ? [n] : [(n & 127) | 128, ...varint(n >> 7)]);
  const sized = (...parts) => { const all = Buffer.concat(parts.map((part) => Buffer.from(part))); return Buffer.concat([Buffer.from(varint(all.length)), all]); };
  const body = sized([0, 0x20, 0], ...Array.from({ length: 1_000 }, (_, i) => [0x41, (i & 63) | 1, 0x6c, 0x20, 0, 0x73]), [0x0b]);
  const count = 6_000;
  const module = Buffer.concat([[0, 97, 115, 109, 1, 0, 0, 0, 1], sized([1, 0x60, 1, 0x7f, 1, 0x7f]), [3],
    sized(varint(count), Array(count).fill(0)), [10], sized(varint(count), ...Array(count).fill(body))].map((part) => Buffer.from(part)));
  let isCompiled = false;
  void WebAssembly.compile(module).then(() => (isCompiled = true));
  const printAndExit = async (...results) => {
    await sleep(20);
    writeSync(1, results.join(' ') + (isCompiled ? ' after compiling' : ' while compiling'));
    process.kill(process.pid, 'SIGKILL');
  };`;
const BUSY_FLAGS = [
  '--no-liftoff',
  '--no-wasm-lazy-compilation',
  '--v8-pool-size=1',
  // A loop whose function waits for the optimizer checks for a termination only after seconds, also in `vm`.
  '--no-concurrent-recompilation',
];

/** Returns the output of a program that has a ready `guard`. */
function run(program: string, ...flags: string[]): { stdout: string; stderr: string } {
  const args = [...flags, '--input-type=module', '-e', HEADER + program];
  const options = { encoding: 'utf8', timeout: 60_000 } as const;
  const { stdout, stderr } = spawnSync(process.execPath, args, options);
  expect(stdout, stderr).not.toBe('');
  return { stdout: stdout.trim(), stderr };
}

it("terminates work while the compiler occupies all of V8's worker threads", () => {
  const program = `${COMPILE}
    const results = [];
    for (let i = 0; i < 10; i++) results.push(guard.run(10, loopEndlessly), await untilReady());
    await printAndExit(results.some(Boolean));`;
  expect(run(program, ...BUSY_FLAGS).stdout).toBe('false while compiling');
});

it('terminates work while a debugger is attached', () => {
  const program = `inspector.open(0, '127.0.0.1');
    const socket = new WebSocket(inspector.url());
    await once(socket, 'open');
    socket.send(JSON.stringify({ id: 1, method: 'Debugger.enable' }));
    await new Promise((resolve) => (socket.onmessage = ({ data }) => JSON.parse(data).id === 1 && resolve()));
    const result = guard.run(10, loopEndlessly);
    await untilReady();
    console.log(result, guard.run(60_000, () => {}));
    socket.close();`;
  expect(run(program).stdout).toBe('false true');
});

it('terminates work while another thread pauses at each exception, as Sentry does', () => {
  const observer = `const session = new (require('node:inspector').Session)();
    session.connectToMainThread();
    setInterval(() => {}, 60_000);
    session.on('Debugger.paused', ({ params }) => {
      const call = { functionDeclaration: 'function () { this.seen = true; }', objectId: params.data.objectId, silent: true };
      session.post('Runtime.callFunctionOn', call, () => session.post('Debugger.resume'));
    });
    session.post('Debugger.enable');
    session.post('Debugger.setPauseOnExceptions', { state: 'all' }, () => require('node:worker_threads').parentPort.postMessage(0));`;
  const program = `const observer = new Worker(${JSON.stringify(observer)}, { eval: true, execArgv: [] });
    await once(observer, 'message');
    const throwEndlessly = () => { for (;;) try { throw new Error('failed'); } catch {} };
    const results = [];
    for (let i = 0; i < 10; i++) results.push(guard.run(10, throwEndlessly), await untilReady());
    console.log(results.some(Boolean));
    await observer.terminate();`;
  expect(run(program).stdout).toBe('false');
});

it('terminates nothing outside work that ends just at its limit', () => {
  // The duration follows the moment at which the guard fires.
  const program = `let [ms, shotCount] = [2, 0];
    const { post } = inspector.Session.prototype;
    while (shotCount < 200) {
      await sleep(11);
      await untilReady();
      let hasFired = false;
      // Only a shot makes the run end with an evaluation that has a timeout.
      inspector.Session.prototype.post = function (...request) {
        hasFired ||= request[1].timeout !== undefined;
        post.apply(this, request);
      };
      guard.run(1, () => spin(ms));
      ms += hasFired ? -0.02 : 0.02;
      if (hasFired) shotCount++;
      spin(1);
    }
    console.log('survived');`;
  expect(run(program)).toEqual({ stdout: 'survived', stderr: '' });
});

it('waits for a shot that is still on its way when the work ends', () => {
  const delay = `const { prototype } = require('node:inspector').Session;
    const { connectToMainThread } = prototype;
    prototype.connectToMainThread = function () {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
      connectToMainThread.call(this);
    };`;
  const program = `let words;
    process.getBuiltinModule('node:worker_threads').Worker = function (source, options) {
      ({ words } = options.workerData);
      return new Worker(${JSON.stringify(`{ ${delay} }`)} + source, options);
    };
    const slowGuard = new Guard();
    while (!slowGuard.isReady) await sleep(10);
    slowGuard.run(1, () => { while (Atomics.load(words, ${STATE}) > 0); });
    spin(300);
    console.log('survived');`;
  expect(run(program)).toEqual({ stdout: 'survived', stderr: '' });
});

it('discards a termination that V8 has not yet acted on when the work ends', () => {
  // V8 acts on the request only at the next call or loop, and the guard's timing rarely avoids both.
  const program = `const session = new inspector.Session();
    session.connect();
    let isFirst = true;
    evaluate(60_000, () => {}, () => {
      if (isFirst) { isFirst = false; session.post('Runtime.terminateExecution'); }
      return true;
    });
    console.log('survived');`;
  expect(run(program)).toEqual({ stdout: 'survived', stderr: '' });
});

it.each(['guard.run', 'evaluateWithTimeout'])(
  '%s does not pass on a termination that Node.js has swallowed while it recorded a rejection',
  (runner) => {
    const program = `process.on('unhandledRejection', () => {});
      for (let i = 0; i < 20; i++) {
        const end = performance.now() + 50;
        ${runner}(5, () => { while (performance.now() < end) Promise.reject(0).catch(() => {}); });
        await untilReady();
      }
      console.log('survived');`;
    expect(run(program).stdout).toBe('survived');
  },
);

describe('after Node.js has swallowed a termination', () => {
  it.each(['guard.run', 'evaluateWithTimeout'])('%s reports the overrun of work that finishes', (runner) => {
    // The timer starts before the work, so on a busy host it can fire before the work has taken 10 ms.
    const program = `${SWALLOW} console.log(${runner}(10, () => { swallowTermination(); spin(10); }));`;
    expect(run(program).stdout).toBe('false');
  });

  it('the guard fires again', () => {
    const program = `${SWALLOW}
      console.log(guard.run(10, () => { swallowTermination(); swallowTermination(); loopEndlessly(); }));`;
    expect(run(program).stdout).toBe('false');
  });

  it('the next run of the same turn is terminated, even while the compiler is busy', () => {
    const program = `${SWALLOW} ${WARM_UP} ${COMPILE}
      await sleep(100);
      await printAndExit(runWithTimeout(10, swallowTermination), runWithTimeout(10, loopEndlessly));`;
    expect(run(program, ...BUSY_FLAGS).stdout).toBe('false false while compiling');
  });

  it('a repeated shot does not wait for the compiler', () => {
    const program = `${SWALLOW} ${COMPILE}
      await sleep(100);
      await printAndExit(guard.run(10, () => { swallowTermination(); spin(500); }));`;
    expect(run(program, ...BUSY_FLAGS).stdout).toBe('false while compiling');
  });
});

describe.each(['guard.run', 'evaluateWithTimeout'])('%s runs and terminates work', (runner) => {
  const program = `console.log(${runner}(60_000, () => {}), ${runner}(10, loopEndlessly));`;

  it('if the global object was frozen before the import', () => {
    const preload = 'data:text/javascript,Object.freeze(globalThis)';
    expect(run(program, '--import', preload).stdout).toBe('true false');
  });

  it('if the global object was frozen after a run', () => {
    expect(run(`${runner}(60_000, () => {}); Object.freeze(globalThis); ${program}`).stdout).toBe(
      'true false',
    );
  });
});

it('leaves no guard timing a run that was nested in that of another copy of the package', () => {
  const program = `${WARM_UP}
    const copy = await import(${sourceOf('timeouts')} + '?copy');
    const isInTime = copy.runWithTimeout(50, () => runWithTimeout(200, loopEndlessly));
    spin(400);
    console.log(isInTime);`;
  expect(run(program).stdout).toBe('false');
});

it('keeps the ban on generating code from strings', () => {
  const program = `guard.run(60_000, () => { try { eval('0'); } catch ({ name }) { console.log(name); } });`;
  expect(run(program, '--disallow-code-generation-from-strings').stdout).toBe('EvalError');
});

it('leaves no termination behind for the native code and the microtasks of the same turn', () => {
  const program = `const { createHmac } = await import('node:crypto');
    guard.run(10, loopEndlessly);
    createHmac('sha256', 'key');
    await null;
    await sleep(1);
    console.log('survived');`;
  expect(run(program)).toEqual({ stdout: 'survived', stderr: '' });
});

it.each(['', WARM_UP])('runs and terminates work after the process has signalled itself (%#)', (warmUp) => {
  // A terminal program does the like with SIGTSTP when its user presses Ctrl+Z.
  const program = `${warmUp}
    process.kill(process.pid, 'SIGCONT');
    const { retainGuard } = await import(${sourceOf('timeouts')});
    const keepAlive = setInterval(() => {}, 1_000);
    await retainGuard().started;
    clearInterval(keepAlive);
    let runCount = 0;
    console.log(runWithTimeout(60_000, () => runCount++), runCount, runWithTimeout(10, loopEndlessly));`;
  expect(run(program).stdout).toBe('true 1 false');
});

it('enforces both limits in a runtime that fires no trigger', () => {
  const preload = `import { Session } from 'node:inspector';
    const { post } = Session.prototype;
    Session.prototype.post = function (method, ...rest) {
      post.call(this, method === 'Runtime.getProperties' ? 'Runtime.getIsolateId' : method, ...rest);
    };`;
  const program = `const { enableTrigger } = await import(${sourceOf('evaluate')});
    const results = [enableTrigger(), guard.run(60_000, () => {}), guard.run(10, loopEndlessly)];
    await untilReady();
    console.log(...results, guard.run(600_000, loopEndlessly, { safeMs: 0, check: () => true }));`;
  const { stdout } = run(program, '--import', `data:text/javascript,${encodeURIComponent(preload)}`);
  expect(stdout).toBe('false true false false');
});

describe('a guard leaves no trace', () => {
  /** Makes the guard check the heap, and then fire. */
  const USE = `const use = async () => {
      let checkCount = 0;
      guard.run(60_000, () => {});
      guard.run(60_000, loopEndlessly, { safeMs: 0, check: () => ++checkCount > 10 });
      await untilReady();
    };`;

  it('in the ids of heap snapshots', () => {
    const program = `${USE}
      const session = new inspector.Session();
      session.connect();
      const post = (...request) => new Promise((resolve) => session.post(...request, (_, reply) => resolve(reply)));
      const { objectId } = (await post('Runtime.evaluate', { expression: 'globalThis.marker = {}' })).result;
      const idOfMarker = async () => (await post('HeapProfiler.getHeapObjectId', { objectId })).heapSnapshotObjectId;
      await post('HeapProfiler.takeHeapSnapshot', {});
      const before = await idOfMarker();
      ${WARM_UP}
      await use();
      await sleep(50);
      console.log(before !== '0' && before === (await idOfMarker()));`;
    expect(run(program)).toEqual({ stdout: 'true', stderr: '' });
  });

  it("in a debugger's scripts", () => {
    const program = `${USE}
      await use();
      const session = new inspector.Session();
      session.connect();
      session.post('Debugger.enable');
      let scriptCount = 0;
      session.on('Debugger.scriptParsed', () => scriptCount++);
      for (let i = 0; i < 100; i++) guard.run(60_000, () => {});
      let checkCount = 0;
      guard.run(60_000, () => { while (checkCount < 10) spin(1); }, { safeMs: 0, check: () => void checkCount++ });
      console.log(scriptCount);`;
    expect(run(program).stdout).toBe('0');
  });

  it.each(['', 'process.exit();', 'guard.run(60_000, () => process.exit());'])(
    'in the output of a process that ends with "%s"',
    (end) => {
      expect(run(`${USE} await use(); writeSync(1, 'used'); ${end}`)).toEqual({ stdout: 'used', stderr: '' });
    },
  );

  it('that would keep a process with an open inspector from ending by its own signal', () => {
    const program = `${USE} inspector.open(0, '127.0.0.1'); await use(); await sleep(50);
      writeSync(1, 'used');
      process.kill(process.pid, 'SIGTERM');`;
    const args = ['--input-type=module', '-e', HEADER + program];
    const { signal } = spawnSync(process.execPath, args, { timeout: 30_000, killSignal: 'SIGKILL' });
    expect(signal).toBe('SIGTERM');
  });
});
