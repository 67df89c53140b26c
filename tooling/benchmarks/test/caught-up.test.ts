import { expect, test } from 'vitest';
import type { Child } from '../src/systems/child.ts';
import { untilCaughtUp } from '../src/systems/members.ts';
import { StartLog } from '../src/systems/start-log.ts';

/**
 * Returns the order of events while a starting member, whose status reports these indexes, catches up to
 * index 10.
 */
async function traceCatchUp(...appliedIndexes: number[]): Promise<string[]> {
  const events: string[] = [];
  let log = (_: string): void => {};
  const onLogLine = (listener: typeof log): void => {
    log = listener;
  };
  const watched = { onLogLine, ended: new Promise<void>(() => {}), hasEnded: false } as Child;
  const applied = async (): Promise<number> => {
    events.push('status');
    return appliedIndexes.shift() as number;
  };
  const startLog = new StartLog(watched, 'online');
  const caughtUp = untilCaughtUp({ watched, startLog, applied }, 10, () => events.push('end'));
  for (const msg of ['started', 'online']) {
    events.push(msg);
    log(JSON.stringify({ msg }));
    await Promise.resolve();
  }
  await caughtUp;
  return events;
}

test('a starting member gets its first request after the timed end', async () => {
  expect(await traceCatchUp(10)).toEqual(['started', 'online', 'end', 'status']);
});

test('a member that is online but still lags is timed until it has caught up', async () => {
  expect(await traceCatchUp(9, 10)).toEqual(['started', 'online', 'end', 'status', 'status', 'end']);
});
