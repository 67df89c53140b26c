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

it("the status names the members that delay the leader's activation", () => {
  const show = (activation?: object): string =>
    showStatuses([
      ['a:1', { ok: true, body: { id: 'n1', role: 'follower', activation: { inForce: 0, newest: 6 } } }],
      ['b:1', { ok: true, body: { id: 'n2', role: 'leader', activation } }],
    ]);
  expect(show({ inForce: 0, newest: 6, blockedBy: ['n3', 'n4'] })).toContain('activation waits for n3, n4:');
  expect(show({ inForce: 6, newest: 6 })).not.toContain('activation');
  expect(show()).not.toContain('activation');
});
