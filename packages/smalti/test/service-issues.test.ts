import { expect, it, onTestFinished } from 'vitest';
import { defineService } from '../src/index.ts';
import { testCluster, testService } from '../src/testing.ts';

const issuesOf = (count: number) =>
  Array.from({ length: count }, (_, row) => ({ message: 'empty', path: ['rows', row] }));
/** The input is the number of issues. Some libraries report a success with `issues: null`. */
const validate = (value: unknown) =>
  value === 0 ? { value, issues: null as never } : { issues: issuesOf(Number(value)) };
const check = { schema: { '~standard': { version: 1, validate } }, run: () => 'valid' } as const;
const machine = defineService({
  name: 'example.com/forms',
  state: {},
  commands: { check, refuse: (_, text: string, { reject }) => reject('invalid-input', text) },
  queries: { check },
});

it('every caller of a service gets the issues of a schema, and a message without them', async () => {
  const cluster = await testCluster({ machine });
  onTestFinished(() => cluster.close());
  const callers = [cluster.node('n1'), cluster.node('n2'), await cluster.connect(), testService(machine)];
  for (const { commands, queries } of callers) {
    for (const call of [commands.check, queries.check]) {
      expect(await call(0)).toBe('valid');
      const message = expect.stringMatching(
        /^invalid input for the \w+ check: rows.0: empty; .*rows.19: empty$/,
      );
      await expect(call(20)).rejects.toMatchObject({
        code: 'REJECTED',
        message,
        cause: { reason: 'invalid-input', message },
        details: { issues: issuesOf(20) },
      });
      await expect(call(5_000)).rejects.toMatchObject({ details: { issues: issuesOf(207) } });
    }
    const malformed = ['[null]', '[', '3'].map((json) => `invalid input for the form\nissues: ${json}`);
    for (const message of ['bad title\nissues: []', ...malformed])
      await expect(commands.refuse(message)).rejects.toMatchObject({ message });
  }
});
