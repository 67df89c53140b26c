import type { Socket } from 'node:net';
import type { Scheduler } from '@smalti/core';
import { describe, expect, test } from 'vitest';
import type { WebSocket } from 'ws';
import { LaneWriter } from '../src/lane-writer.ts';
import { MessageKind, readBatch } from '../src/messages.ts';

/** A lane over a fake connection whose writes complete only when the test allows it. */
class Bench {
  readonly lane: LaneWriter;
  /** The messages written to the connection, each with its completion callback. */
  given: { readonly message: Uint8Array; readonly left: () => void }[] = [];
  #work: (() => void)[] = [];

  constructor(maxMessageBytes = 1024 * 1024) {
    const scheduler: Scheduler = {
      endOfTurn: (work) => this.#work.push(work),
      nextTurn: (work) => this.#work.push(work),
    };
    this.lane = new LaneWriter(scheduler, 64 * 1024 * 1024, maxMessageBytes, true, () => {});
    const ws = {
      OPEN: 1,
      readyState: 1,
      send: (message: Uint8Array, _options: object, left: () => void) => this.given.push({ message, left }),
    };
    const heads: Uint8Array[] = [];
    const socket = {
      cork() {},
      uncork() {},
      write: (bytes: Uint8Array, left?: () => void) => {
        if (left === undefined) heads.push(bytes.subarray(-2));
        else this.given.push({ message: Buffer.concat([heads.pop() as Uint8Array, bytes]), left });
      },
    };
    this.lane.attach(ws as unknown as WebSocket, socket as unknown as Socket);
  }

  /** Sends a frame on the channel of one group. */
  push(text: string, topic?: string): void {
    // Use a pooled buffer, as most small messages do.
    this.lane.push(Uint8Array.of(1), Buffer.from(text), topic);
  }

  endTurn(): void {
    for (const work of this.#work.splice(0)) work();
  }

  /** Completes all writes, and returns the text of each frame written. */
  take(): string[] {
    const given = this.given.splice(0);
    for (const { left } of given) left();
    this.endTurn();
    return given.flatMap(({ message }) => textsOf(message));
  }
}

function textsOf(message: Uint8Array): string[] {
  const texts: string[] = [];
  const read = (frame: Uint8Array): boolean => texts.push(Buffer.from(frame.subarray(1)).toString()) > 0;
  if (message[0] === MessageKind.batch) readBatch(message, read);
  else read(message.subarray(1));
  return texts;
}

describe('a lane whose connection is slow', () => {
  test('keeps small frames in about as much memory as they are long', () => {
    const bench = new Bench();
    bench.push('first');
    bench.endTurn();
    expect(bench.given).toHaveLength(1);
    const texts = Array.from({ length: 20_000 }, (_, i) => `a small frame, number ${i}`);
    for (const text of texts) {
      bench.push(text);
      bench.endTurn();
    }
    expect(bench.given).toHaveLength(1);
    const waiting = bench.lane.queued - 'first'.length - 1;
    expect(bench.take()).toEqual(['first']);
    const memory = new Set(bench.given.map(({ message }) => message.buffer));
    const held = [...memory].reduce((sum, { byteLength }) => sum + byteLength, 0);
    expect(held).toBeGreaterThan(waiting);
    expect(held).toBeLessThan(1.5 * waiting);
    expect(bench.take()).toEqual(texts);
    expect(bench.lane.queued).toBe(0);
  });

  test('sends only the newest frame of a topic, after the waiting frames', () => {
    const bench = new Bench();
    bench.push('first');
    bench.endTurn();
    for (let i = 0; i < 1_000; i++) {
      bench.push(`heartbeat ${i}`, 'heartbeat');
      if (i % 100 === 0) bench.push(`entry ${i}`);
      if (i % 250 === 0) bench.push(String(i).padEnd(20_000));
      if (i % 2 === 0) bench.endTurn();
    }
    bench.push('question', 'read');
    bench.endTurn();
    bench.take();
    const texts = bench.take().map((text) => text.trim());
    const entries = [
      'entry 0',
      '0',
      'entry 100',
      'entry 200',
      '250',
      'entry 300',
      'entry 400',
      'entry 500',
      '500',
    ];
    entries.push('entry 600', 'entry 700', '750', 'entry 800', 'entry 900');
    expect(texts).toEqual([...entries, 'heartbeat 999', 'question']);
    expect(bench.lane.queued).toBe(0);
  });

  test('builds no message above the size limit of the peer', () => {
    const bench = new Bench(1_000);
    bench.push('first');
    bench.endTurn();
    for (let i = 0; i < 100; i++) {
      bench.push('a'.repeat(i * 9));
      bench.push(`${i}`.padEnd(300), i % 2 === 0 ? 'even' : 'odd');
      if (i % 3 === 0) bench.endTurn();
    }
    bench.take();
    expect(Math.max(...bench.given.map(({ message }) => message.length))).toBeLessThanOrEqual(1_000);
    expect(bench.take().filter((text) => text.startsWith('a'))).toHaveLength(99);
  });
});

describe('a lane whose connection accepts everything', () => {
  test('sends the frames of a turn together, in their order', () => {
    const bench = new Bench();
    for (const text of ['a', 'b', 'c']) bench.push(text, text === 'b' ? 'b' : undefined);
    bench.endTurn();
    expect(bench.given).toHaveLength(1);
    expect(bench.take()).toEqual(['a', 'b', 'c']);
    bench.push('d');
    bench.endTurn();
    expect(bench.take()).toEqual(['d']);
  });
});
