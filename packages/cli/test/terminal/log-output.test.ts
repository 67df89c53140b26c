import type { Clock } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { LogOutput, type WriteBytes } from '../../src/terminal/log-output.ts';

type Done = Parameters<WriteBytes>[1];

/** A file descriptor whose writes the test controls. */
class Descriptor {
  written = '';
  /** The number of bytes accepted before writes fail. With `EAGAIN`, the rest is written later. */
  capacity = Number.POSITIVE_INFINITY;
  error = 'ENOSPC';
  readonly #pendingWrites: { readonly bytes: Uint8Array; readonly done: Done }[] = [];
  readonly #timers: (() => void)[] = [];
  readonly clock: Clock = {
    now: () => 0,
    wallNow: () => 0,
    setTimer: (_, fire) => {
      this.#timers.push(fire);
      return { cancel: () => {} };
    },
  };
  readonly output = new LogOutput(
    (bytes, done) => void this.#pendingWrites.push({ bytes, done }),
    (count, because) => this.output.write(`${count} lost: ${because}\n`),
    this.clock,
  );

  /** Completes writes until none is pending. */
  completeWrites(): void {
    for (let each = this.#pendingWrites.shift(); each !== undefined; each = this.#pendingWrites.shift()) {
      const { bytes, done } = each;
      const count = Math.min(bytes.length, this.capacity);
      if (count === 0) {
        done(Object.assign(new Error(this.error), { code: this.error }), 0);
        continue;
      }
      this.capacity -= count;
      this.written += Buffer.from(bytes.subarray(0, count)).toString();
      done(null, count);
    }
  }

  fireTimers(): void {
    for (const fire of this.#timers.splice(0)) fire();
    this.completeWrites();
  }

  writeLines(...lines: readonly string[]): void {
    for (const line of lines) this.output.write(`${line}\n`);
    this.completeWrites();
  }
}

describe('log output', () => {
  it('writes lines in order, however few bytes each write accepts', () => {
    const to = new Descriptor();
    to.writeLines('a', 'b', 'ü');
    expect(to.written).toBe('a\nb\nü\n');
  });

  it.each(['ENOSPC', 'EPIPE', 'EIO', 'EDQUOT'])(
    'drops output that fails with %s, and reports how much',
    (error) => {
      const to = new Descriptor();
      Object.assign(to, { capacity: 0, error });
      to.writeLines('a');
      to.writeLines('b', 'c');
      to.capacity = Number.POSITIVE_INFINITY;
      to.writeLines('d');
      to.writeLines('e');
      expect(to.written).toBe(`d\n3 lost: ${error}\ne\n`);
    },
  );

  it('does not join a partial line to the next one, and counts it', () => {
    const to = new Descriptor();
    to.capacity = 3;
    to.writeLines('a', 'bcd', 'e');
    to.writeLines('f');
    to.capacity = Number.POSITIVE_INFINITY;
    to.writeLines('g');
    expect(to.written).toBe('a\nb\ng\n3 lost: ENOSPC\n');
  });

  it('waits for a slow reader, and drops the excess', () => {
    const to = new Descriptor();
    Object.assign(to, { capacity: 2, error: 'EAGAIN' });
    to.writeLines('first');
    to.fireTimers();
    expect(to.written).toBe('fi');
    const long = 'x'.repeat(1024);
    for (let i = 0; i < 2_000; i++) to.writeLines(long);
    to.capacity = Number.POSITIVE_INFINITY;
    to.fireTimers();
    const lines = to.written.split('\n');
    expect(lines[0]).toBe('first');
    const kept = lines.filter((line) => line === long).length;
    // The loss is reported immediately, because the next line may not come for a long time.
    expect(lines.slice(-2)).toEqual([`${2_000 - kept} lost: the output is not being read`, '']);
    expect(kept * 1025).toBeLessThan(600_000);
    to.writeLines('last');
    expect(to.written.endsWith('\nlast\n')).toBe(true);
  });

  it('discards pending output when the process ends', () => {
    const to = new Descriptor();
    for (const line of ['a\n', 'b\n', 'c\n']) to.output.write(line);
    // The operating system is already writing the first line.
    expect(Buffer.from(to.output.takeWaiting()).toString()).toBe('b\nc\n');
    to.completeWrites();
    expect(to.written).toBe('a\n');
  });
});
