import { expect, it } from 'vitest';
import { showStatuses } from '../../src/admin/group-views.ts';

it('the status has a line for each node that has terminated a handler', () => {
  const show = (fields: object): string =>
    showStatuses([
      ['a:1', { ok: true, body: { id: 'n1' } }],
      ['b:1', { ok: true, body: { id: 'n2', ...fields } }],
    ]);
  const processWarning = 'this process has terminated the action mail';
  expect(show({})).not.toMatch(/^n\d:/m);
  expect(show({ processWarning })).toBe(`${show({})}n2: ${processWarning}\n`);
});
