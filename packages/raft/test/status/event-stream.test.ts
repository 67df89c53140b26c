import { SmaltiError } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import type { GroupEvent } from '../../src/api/events.ts';
import { eventStream, GroupEvents } from '../../src/status/events.ts';

function openStream(buffer: number): { events: GroupEvents; stream: AsyncIterableIterator<GroupEvent> } {
  const events = new GroupEvents();
  const { clock } = new Simulation().node('n').ports;
  return { events, stream: eventStream(events, clock, { buffer }) };
}

async function collectRemaining(stream: AsyncIterableIterator<GroupEvent>): Promise<unknown[]> {
  const seen: unknown[] = [];
  for await (const event of stream) {
    if (event.type === 'note') seen.push(event.text);
    else seen.push(event.type === 'missed' ? event.count : event.type);
  }
  return seen;
}

const closed = new SmaltiError('GROUP_CLOSED', 'closed');

describe('the events of a group, for one reader', () => {
  it('are buffered while it is busy, keeping the newest and counting those dropped', async () => {
    const { events, stream } = openStream(4);
    const first = stream.next();
    for (let i = 0; i < 10; i++) events.emit({ type: 'note', level: 'info', text: `${i}` });
    events.close(closed);
    expect((await first).value).toMatchObject({ type: 'note', text: '0' });
    expect(await collectRemaining(stream)).toEqual([6, '7', '8', '9']);
  });

  it('are counted from zero after a missed event has been delivered', async () => {
    const { events, stream } = openStream(2);
    const note = (text: string): void => events.emit({ type: 'note', level: 'info', text });
    const first = stream.next();
    for (const text of 'abcd') note(text);
    await first;
    expect((await stream.next()).value).toMatchObject({ type: 'missed', count: 2 });
    note('e');
    note('f');
    events.close(closed);
    expect(await collectRemaining(stream)).toEqual([2, 'f']);
  });

  it('carry a timestamp, omit positions, and end with the group', async () => {
    const { events, stream } = openStream(8);
    const first = stream.next();
    const at = { index: 1, term: 1 } as never;
    events.emit({ type: 'position', position: 'log', from: at, to: at });
    events.emit({ type: 'online', online: true });
    expect((await first).value).toEqual({ type: 'online', online: true, time: expect.any(Number) });
    const waits = stream.next();
    events.close(closed);
    expect(await waits).toEqual({ done: true, value: undefined });
    expect(events.hasListeners).toBe(false);
  });

  it.each([1, 0, 1.5, Number.NaN])('cannot have a buffer size of %s', (buffer) => {
    expect(() => openStream(buffer)).toThrow('option buffer');
  });
});
