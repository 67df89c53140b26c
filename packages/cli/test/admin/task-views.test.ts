import { expect, it } from 'vitest';
import { showTasks as showListing } from '../../src/admin/task-views.ts';

const showTasks = (tasks: object[]) =>
  showListing(
    {
      tasks: tasks.map((task) => ({ name: 'mail', state: 'pending', dueAt: 0, attempts: 1, ...task })),
    } as never,
    { name: null, state: null, prefix: null },
  );

it('a listing of tasks shows an open attempt and the next one, unless the node omits them', () => {
  expect(showTasks([{ key: 'a', mayBeRunning: true, nextAt: 7_200_000 }, { key: 'b' }])).toMatch(
    /pending, may be running .*T02:00:00Z +-\nb +mail +pending +\S+ +1 +- +-/,
  );
});

it('a listing keeps similar keys apart', () => {
  const keys = ['a\n', 'a\\n', 'a', 'a ', '\ud800'];
  expect(showTasks(keys.map((key) => ({ key }))).match(/^\S+/gm)).toEqual([
    'KEY',
    'a\\n',
    'a\\\\n',
    'a',
    'a\\u0020',
    '\\ud800',
  ]);
});
