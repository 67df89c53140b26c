import { expect, it } from 'vitest';
import { type Segment, SegmentFiles } from '../src/files/segment-files.ts';

it('files stay open while a read is in flight', () => {
  const segments = [1, 2].map((number): Segment => {
    const written = { bytes: 512, sectors: 1, readers: 0, dropped: false };
    return { number, file: {} as never, salt: 0, ...written };
  });
  const files = new SegmentFiles({} as never, segments, 3);
  files.hold(files.oldest);
  expect(files.busy).toBe(true);
  files.release(files.oldest);
  expect(files.busy).toBe(false);
});

it('removes old segments one at a time, and frees their space at once if no read is in flight', () => {
  const calls: string[] = [];
  const waiting: (() => void)[] = [];
  const later = (call: string, done: (error: null) => void): void => {
    calls.push(call);
    waiting.push(() => done(null));
  };
  const segments = [1, 2, 3].map((number): Segment => {
    const file = { close: (done: (error: null) => void) => later(`close ${number}`, done) };
    const written = { bytes: 512, sectors: 1, readers: 0, dropped: false };
    return { number, file: file as never, salt: 0, ...written };
  });
  const disk = {
    unlink: (path: string, done: (error: null) => void) => later(`unlink ${path}`, done),
    syncDirectory: (_: string, done: (error: null) => void) => later('sync', done),
  };
  const files = new SegmentFiles({ disk } as never, segments, 4);
  const read = files.get(2);
  files.hold(read);
  files.dropOldest();
  files.dropOldest();
  while (waiting.length > 0) {
    expect(waiting.length).toBe(1);
    waiting.shift()?.();
  }
  expect(calls).toEqual(['unlink wal-0000000001.log', 'close 1', 'unlink wal-0000000002.log', 'sync']);
  expect(files.busy).toBe(false);
  files.release(read);
  expect(calls.at(-1)).toBe('close 2');
});
