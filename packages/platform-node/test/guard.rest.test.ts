// These tests need a process of their own, because they set flags of Node.js, or would end the test runner
// if they failed.
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

const sourceOf = (file: string): string => JSON.stringify(import.meta.resolve(`../src/watchdog/${file}.ts`));

const HEADER = `import { once } from 'node:events';
  import { writeSync } from 'node:fs';
  import inspector from 'node:inspector';
  import { setTimeout as sleep } from 'node:timers/promises';
  import { Worker } from 'node:worker_threads';
  import { evaluateWithTimeout } from ${sourceOf('evaluate')};
  import { Guard } from ${sourceOf('guard')};
  const loopEndlessly = () => { for (;;); };
  const guard = new Guard();
  while (!guard.isReady) await sleep(10);`;

/** Returns the output of a program that has a ready `guard`. */
function run(program: string, ...flags: string[]): { stdout: string; stderr: string } {
  const args = [...flags, '--input-type=module', '-e', HEADER + program];
  const options = { encoding: 'utf8', timeout: 60_000 } as const;
  const { stdout, stderr } = spawnSync(process.execPath, args, options);
  expect(stdout, stderr).not.toBe('');
  return { stdout: stdout.trim(), stderr };
}

it("terminates work while the compiler occupies all of V8's worker threads", () => {
  // Compiling this module takes many seconds. The inspector's own timeout would fire only afterwards, and
  // an ordinary exit would wait for it too.
  const program = `const varint = (n) => (n < 128 ? [n] : [(n & 127) | 128, ...varint(n >> 7)]);
    const sized = (...parts) => { const all = Buffer.concat(parts.map((part) => Buffer.from(part))); return Buffer.concat([Buffer.from(varint(all.length)), all]); };
    const body = sized([0, 0x20, 0], ...Array.from({ length: 1_000 }, (_, i) => [0x41, (i & 63) | 1, 0x6c, 0x20, 0, 0x73]), [0x0b]);
    const count = 6_000;
    const module = Buffer.concat([[0, 97, 115, 109, 1, 0, 0, 0, 1], sized([1, 0x60, 1, 0x7f, 1, 0x7f]), [3],
      sized(varint(count), Array(count).fill(0)), [10], sized(varint(count), ...Array(count).fill(body))].map((part) => Buffer.from(part)));
    let isCompiled = false;
    void WebAssembly.compile(module).then(() => (isCompiled = true));
    const results = [];
    for (let i = 0; i < 10; i++) results.push(guard.run(10, loopEndlessly), await sleep(20));
    writeSync(1, results.some(Boolean) + ' ' + isCompiled);
    process.kill(process.pid, 'SIGKILL');`;
  expect(run(program, '--no-liftoff', '--no-wasm-lazy-compilation', '--v8-pool-size=1').stdout).toBe(
    'false false',
  );
});

it('terminates work while a debugger is attached', () => {
  const program = `inspector.open(0, '127.0.0.1');
    const socket = new WebSocket(inspector.url());
    await once(socket, 'open');
    socket.send(JSON.stringify({ id: 1, method: 'Debugger.enable' }));
    await new Promise((resolve) => (socket.onmessage = ({ data }) => JSON.parse(data).id === 1 && resolve()));
    console.log(guard.run(10, loopEndlessly), guard.run(60_000, () => {}));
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
    for (let i = 0; i < 10; i++) results.push(guard.run(10, throwEndlessly), await sleep(1));
    console.log(results.some(Boolean));
    await observer.terminate();`;
  expect(run(program).stdout).toBe('false');
});

it('terminates nothing outside work that ends just at its limit', () => {
  // The duration follows the moment at which the guard fires.
  const program = `let [ms, terminatedCount] = [2, 0];
    while (terminatedCount < 200) {
      await sleep(11);
      const end = performance.now() + ms;
      const isFinished = guard.run(1, () => { while (performance.now() < end); });
      if (isFinished === null) throw new Error('the guard is not ready');
      ms += isFinished ? 0.02 : -0.02;
      if (!isFinished) terminatedCount++;
    }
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
        await sleep(1);
      }
      console.log('survived');`;
    expect(run(program).stdout).toBe('survived');
  },
);

it('keeps the ban on generating code from strings', () => {
  const program = `guard.run(60_000, () => { try { eval('0'); } catch ({ name }) { console.log(name); } });`;
  expect(run(program, '--disallow-code-generation-from-strings').stdout).toBe('EvalError');
});
