import { Socket } from 'node:net';
import type { Scheduler } from '@smalti/core';
import { describe, expect, test, vi } from 'vitest';
import type { WebSocket } from 'ws';
import { LaneWriter } from '../src/lane-writer.ts';
import { MessageKind, readBatch } from '../src/messages.ts';

/** A lane over a fake connection whose writes complete only when the test allows it. */
class Harness {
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
    return given.flatMap(({ message }) => decodeTexts(message));
  }
}

function decodeTexts(message: Uint8Array): string[] {
  const texts: string[] = [];
  const read = (frame: Uint8Array): boolean => texts.push(Buffer.from(frame.subarray(1)).toString()) > 0;
  if (message[0] === MessageKind.batch) readBatch(message, read);
  else read(message.subarray(1));
  return texts;
}

describe('a lane whose connection is slow', () => {
  test('keeps small frames in about as much memory as they are long', () => {
    const harness = new Harness();
    harness.push('first');
    harness.endTurn();
    expect(harness.given).toHaveLength(1);
    const texts = Array.from({ length: 20_000 }, (_, i) => `a small frame, number ${i}`);
    for (const text of texts) {
      harness.push(text);
      harness.endTurn();
    }
    expect(harness.given).toHaveLength(1);
    const waiting = harness.lane.queued - 'first'.length - 1;
    expect(harness.take()).toEqual(['first']);
    const memory = new Set(harness.given.map(({ message }) => message.buffer));
    const held = [...memory].reduce((sum, { byteLength }) => sum + byteLength, 0);
    expect(held).toBeGreaterThan(waiting);
    expect(held).toBeLessThan(1.5 * waiting);
    expect(harness.take()).toEqual(texts);
    expect(harness.lane.queued).toBe(0);
  });

  test('sends only the newest frame of a topic, after the waiting frames', () => {
    const harness = new Harness();
    harness.push('first');
    harness.endTurn();
    for (let i = 0; i < 1_000; i++) {
      harness.push(`heartbeat ${i}`, 'heartbeat');
      if (i % 100 === 0) harness.push(`entry ${i}`);
      if (i % 250 === 0) harness.push(String(i).padEnd(20_000));
      if (i % 2 === 0) harness.endTurn();
    }
    harness.push('question', 'read');
    harness.endTurn();
    harness.take();
    const texts = harness.take().map((text) => text.trim());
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
    expect(harness.lane.queued).toBe(0);
  });

  test('builds no message above the size limit of the peer', () => {
    const harness = new Harness(1_000);
    harness.push('first');
    harness.endTurn();
    for (let i = 0; i < 100; i++) {
      harness.push('a'.repeat(i * 9));
      harness.push(`${i}`.padEnd(300), i % 2 === 0 ? 'even' : 'odd');
      if (i % 3 === 0) harness.endTurn();
    }
    harness.take();
    expect(Math.max(...harness.given.map(({ message }) => message.length))).toBeLessThanOrEqual(1_000);
    expect(harness.take().filter((text) => text.startsWith('a'))).toHaveLength(99);
  });
});

describe('a lane whose connection accepts everything', () => {
  test('sends the frames of a turn together, in their order', () => {
    const harness = new Harness();
    for (const text of ['a', 'b', 'c']) harness.push(text, text === 'b' ? 'b' : undefined);
    harness.endTurn();
    expect(harness.given).toHaveLength(1);
    expect(harness.take()).toEqual(['a', 'b', 'c']);
    harness.push('d');
    harness.endTurn();
    expect(harness.take()).toEqual(['d']);
  });
});

describe('a pooled frame', () => {
  function send(socket: object) {
    const write = vi.fn();
    const lane = new LaneWriter({ endOfTurn() {}, nextTurn() {} }, 1e6, 1e6, true, () => {});
    lane.attach(
      { OPEN: 1, readyState: 1 } as WebSocket,
      Object.assign(socket, { write, cork() {}, uncork() {} }) as never,
    );
    const body = new Uint8Array(20_000).fill(7);
    const release = vi.fn(() => void body.fill(0));
    lane.push(Uint8Array.of(1), body, undefined, release);
    lane.flush();
    const [written, done] = write.mock.lastCall ?? [];
    return { body, release, written, done };
  }

  test.each([
    ['has completed', 1],
    ['has failed', 0],
    ['was cancelled', 0],
  ])('whose write %s is released %i times', (outcome, count) => {
    const socket = new Socket();
    const { body, release, written, done } = send(socket);
    expect(written).toBe(body);
    expect(release).not.toHaveBeenCalled();
    if (outcome === 'was cancelled') socket.destroy();
    done(outcome === 'has failed' ? new Error('reset') : undefined);
    expect(release).toHaveBeenCalledTimes(count);
  });

  test('is copied for a stream that is no socket', () => {
    const { release, written } = send({});
    expect([release.mock.calls.length, written[0]]).toEqual([1, 7]);
  });

  test('is copied if it joins a batch', () => {
    const harness = new Harness();
    const body = new TextEncoder().encode('small');
    harness.lane.push(Uint8Array.of(1), body, undefined, () => body.fill(0));
    harness.endTurn();
    expect([harness.take(), body[0]]).toEqual([['small'], 0]);
  });
});
