import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { childProcessLogStore } from '../src/child-process/index.ts';
import { failuresOf, logStoreSuite, reportOf } from '../src/index.ts';

const factory = childProcessLogStore({ program: new URL('./forgetful-process.ts', import.meta.url) });
const cases = logStoreSuite(factory, { seeds: 1 });
const selectCases = (...ids: readonly string[]) =>
  cases.filter(({ id }) => ids.includes(id.replace('log-store/', '')));

describe('a store in a child process', () => {
  it.runIf(THOROUGH)('forwards getters, calls, callbacks in order, and errors unchanged', async () => {
    const seen = selectCases(
      'visible-at-once',
      'ordered-completions',
      'refuses-holes',
      'groups',
      'prune-beyond',
      'lists',
    );
    expect(seen).toHaveLength(6);
    expect(await failuresOf(seen)).toEqual([]);
  });

  it.runIf(THOROUGH)('is really killed: a store that keeps everything in memory fails', async () => {
    const { cases: reports } = await reportOf(selectCases('reopen-empty', 'crash-completed', 'crash-vote'));
    expect(reports.map(({ outcome }) => outcome)).toEqual(['failed', 'failed', 'failed']);
    const [, crashed] = reports;
    expect(crashed?.error?.message).toContain('after a crash');
  });

  it.runIf(THOROUGH).each([
    ['rejects', /the child process threw Error: the driver is broken\n +at .*forgetful-process/],
    ['exits', /the child process exited with 3/],
  ])('shows the cause at once if the store %s instead of calling back', async (options, cause) => {
    const program = new URL('./forgetful-process.ts', import.meta.url);
    const failing = childProcessLogStore({ program, options });
    const [failed] = await failuresOf(logStoreSuite(failing).filter(({ id }) => id === 'log-store/lists'));
    expect(String(failed?.error)).toMatch(cause);

    const harness = await failing.create(1);
    const store = await harness.open('n1' as never);
    await expect(harness.drive(new Promise((done) => store.openGroup('g' as never, done)))).rejects.toThrow(
      cause,
    );
    expect(() => store.groups).toThrow(cause);
    await harness.dispose();
  });

  it('cannot be filled or broken', async () => {
    const harness = await factory.create(1);
    await expect(harness.fill()).rejects.toThrow('cannot be filled');
    await expect(harness.breakDown(1)).rejects.toThrow('cannot be broken');
    await harness.dispose();
  });

  it('reports why it could not be opened', async () => {
    const broken = childProcessLogStore({ program: new URL('./no-such-process.ts', import.meta.url) });
    const harness = await broken.create(1);
    await expect(harness.open('n1' as never)).rejects.toThrow(/exited with 1 before the store was open/);
    await harness.dispose();
  });
});
