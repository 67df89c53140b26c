import { Console } from 'node:console';
import { Writable } from 'node:stream';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { HeldOutput } from '../src/watchdog/held-output.ts';
import { vmWatchdog } from '../src/watchdog/watchdog.ts';

const nextTurn = () => new Promise(setImmediate);

describe('a rejected promise', () => {
  const error = new Error('failed');
  const fail = () => Promise.reject(error);
  const ignore = (): void => {};
  async function failAfter(awaited: unknown): Promise<never> {
    await awaited;
    throw error;
  }

  async function findUnhandled(work: () => unknown): Promise<unknown[]> {
    const created: Promise<unknown>[] = [];
    const unhandled: unknown[] = [];
    vmWatchdog(60_000, work, (promise) => created.push(promise));
    const probes = created.map((each) => vmWatchdog.catchRejection(each, (thrown) => unhandled.push(thrown)));
    for (let turn = 0; turn < 3; turn++) await nextTurn();
    expect(probes.some((probe) => probe() !== null)).toBe(unhandled.length > 0);
    return unhandled;
  }

  describe.each<[string, () => Promise<unknown>]>([
    ['by itself', fail],
    ['in a chain', () => fail().then(ignore).finally(ignore)],
    ['in Promise.all', () => Promise.all([fail(), fail()])],
    ['in Promise.race', () => Promise.race([fail(), fail()])],
    ['that a function awaits', () => failAfter(fail())],
    ['that a function returns', async () => fail()],
    ['after an awaited value', () => failAfter(1)],
    // biome-ignore lint/suspicious/noThenProperty: V8 treats a thenable differently from a promise.
    ['after an awaited thenable', () => failAfter({ then: setImmediate })],
    [
      'that is awaited in a later turn',
      async () => {
        const late = failAfter(nextTurn().then(nextTurn));
        await nextTurn();
        await 1;
        await late;
      },
    ],
  ])('%s', (_, start) => {
    it('is reported once', async () => expect(await findUnhandled(start)).toEqual([error]));

    it('is not reported if it is caught', async () => {
      expect(await findUnhandled(() => start().catch(ignore))).toEqual([]);
      expect(await findUnhandled(() => Promise.allSettled([start()]))).toEqual([]);
    });

    it('is judged alike if a continuation creates it', async () => {
      const later = (work: () => unknown) => () => void Promise.resolve().then(() => void work());
      expect(await findUnhandled(later(start))).toEqual([error]);
      expect(await findUnhandled(later(() => start().catch(ignore)))).toEqual([]);
      expect(await findUnhandled(later(later(() => Promise.allSettled([start()]))))).toEqual([]);
    });
  });

  it('is found at the end of thousands of awaits, which overflow no stack', async () => {
    const fulfilled = Promise.resolve();
    const loop = (end: () => unknown) => async () => {
      for (let turn = 0; turn < 6_000; turn++) await fulfilled;
      void end();
    };
    expect(await findUnhandled(loop(ignore))).toEqual([]);
    expect(await findUnhandled(loop(fail))).toEqual([error]);
  });
});

describe('the output of a handler', () => {
  function createStream(written: string[]): Writable {
    return new Writable({
      write(chunk, _, done) {
        written.push(String(chunk));
        done();
      },
    });
  }

  it.each(['stdout', 'stderr'] as const)('reaches %s only outside the watchdog', (name) => {
    const write = vi.spyOn(process[name], 'write').mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    vmWatchdog(60_000, () => {
      process[name].write('a', 'utf8');
      expect(write).not.toHaveBeenCalled();
    });
    expect(write).toHaveBeenCalledExactlyOnceWith('a', undefined);
    expect(process[name].write).toBe(write);
  });

  it('keeps its order, its bytes and its callbacks', async () => {
    const written: string[] = [];
    const [out, err] = [createStream(written), createStream(written)];
    const held = new HeldOutput([out, err]);
    const bytes = Buffer.from('b');
    new Console(out).log('a');
    err.write(bytes);
    bytes.fill(0);
    const done = new Promise((resolve) => out.write('63', 'hex', resolve));
    held.release();
    await done;
    expect(written).toEqual(['a\n', 'b', 'c']);
    expect(Object.hasOwn(out, 'write')).toBe(false);
  });

  it('is joined and bounded in an endless loop', () => {
    const written: string[] = [];
    const out = createStream(written);
    const held = new HeldOutput([out]);
    const line = 'x'.repeat(8192 - 128);
    for (let i = 0; i < 3000; i++) out.write(line);
    held.release();
    expect(written).toHaveLength(1001);
    expect(written[1000]?.slice(1048 * line.length)).toMatch(/^\nsmalti: .* dropped\n$/);
  });

  it('keeps a bounded number of the callbacks of dropped writes', async () => {
    const out = createStream([]);
    const held = new HeldOutput([out]);
    let calls = 0;
    out.write('x'.repeat(16 * 1024 * 1024));
    for (let i = 0; i < 11_000; i++) out.write('dropped', () => calls++);
    held.release();
    await nextTurn();
    expect(calls).toBe(10_001);
  });

  it('calls the callbacks of dropped writes', async () => {
    const out = createStream([]);
    const held = new HeldOutput([out]);
    const done = vi.fn();
    out.write('x'.repeat(16 * 1024 * 1024));
    for (let i = 0; i < 3; i++) out.write('dropped', done);
    held.release();
    await nextTurn();
    expect(done.mock.calls).toEqual([[null], [null], [null]]);
  });

  it.each(['plain', 'bound'])(
    'leaves no chain of wrappers if an action restores the %s method after an await',
    (kind) => {
      const out = createStream([]);
      const held = new HeldOutput([out]);
      const write = kind === 'bound' ? out.write.bind(out) : out.write;
      out.write = () => true;
      held.release();
      out.write = write;
      new HeldOutput([out]).release();
      expect(out.write).toBe(Writable.prototype.write);
    },
  );

  it('passes through the wrapper of a library that the handler has loaded', () => {
    const written: string[] = [];
    const out = createStream(written);
    const held = new HeldOutput([out]);
    const write = out.write.bind(out);
    out.write = (text: string) => write(`> ${text}`);
    out.write('a');
    held.release();
    out.write('b');
    expect(written).toEqual(['> a', '> b']);
  });
});
