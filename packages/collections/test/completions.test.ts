import { expect, it, vi } from 'vitest';
import { Completions } from '../src/jobs/worker/completions.ts';

it.each(['add', 'send'])(
  '%s fails the acknowledgements that an earlier subject has collected',
  async (next) => {
    const first = new AbortController();
    const client = { ended: first.signal, clock: { setTimer: () => ({ cancel() {} }) } };
    const execute = vi.fn((_command: { leases: unknown[] }) => new Promise(() => {}));
    const completions = new Completions({ client, execute, key: 'jobs' } as never);
    const stale = completions.add({ id: 'of Ada', token: 1 } as never);
    first.abort(new Error('another subject'));
    client.ended = new AbortController().signal;
    if (next === 'add') void completions.add({ id: 'of Bob', token: 2 } as never);
    void completions.send(null);
    expect(execute.mock.calls.flatMap(([{ leases }]) => leases)).toEqual(
      next === 'add' ? [['of Bob', 2]] : [],
    );
    await expect(stale).rejects.toThrow('another subject');
  },
);
