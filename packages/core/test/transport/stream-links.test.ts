import { EventEmitter } from 'node:events';
import { often } from '@smalti/config/thorough';
import { describe, expect, it, vi } from 'vitest';
import { StreamLinks, type StreamLinksOptions } from '../../src/building-blocks/transport/index.ts';
import { StreamLink } from '../../src/building-blocks/transport/stream/stream-link.ts';
import { DEFAULT_BOND_LIMITS, fromHex, silentLogger, toGroupId, toHex } from '../../src/index.ts';
import { nodeHasher as hasher } from '../node-hasher.ts';
import { party, random } from './parties.ts';
import { ManualClock } from './switchboard-harness.ts';

const PREFACE = '534d4c01';
const WINDOW_BYTES = 32 * 1024;
const NO_BYTES = new Uint8Array(0);

/** A stream that takes any amount of data at once, like the buffers of a kernel. */
class ManualStream extends EventEmitter {
  readonly written: Uint8Array[] = [];
  readonly end = vi.fn();
  readonly destroy = vi.fn();

  write(bytes: Uint8Array, done: () => void): void {
    this.written.push(bytes);
    done();
  }

  take(): Uint8Array {
    return Buffer.concat(this.written.splice(0));
  }
}

function createPorts() {
  const clock = new ManualClock();
  const deferred: (() => void)[] = [];
  const defer = (work: () => void): void => void deferred.push(work);
  const settle = (): void => {
    while (deferred.length > 0) deferred.shift()?.();
  };
  return {
    clock,
    scheduler: { endOfTurn: defer, nextTurn: defer },
    random,
    hasher,
    logger: silentLogger,
    settle,
  };
}

function createLink({ isProven = true } = {}) {
  const ports = createPorts();
  const limits = { ...DEFAULT_BOND_LIMITS, maxMessageBytes: 100_000, maxBondsPerLink: 1 };
  const link = new StreamLink({ ...ports, limits, bulkWindowBytes: WINDOW_BYTES }, 'peer');
  const stream = new ManualStream();
  const events = { opened: vi.fn(), frame: vi.fn(), arriving: vi.fn(), drained: vi.fn(), closed: vi.fn() };
  link.accept(stream, events);
  if (isProven) link.proven();
  ports.settle();
  const receive = (bytes: unknown): void => {
    stream.emit('data', bytes);
    ports.settle();
  };
  return { ...ports, link, stream, events, receive };
}

describe('a link over a stream', () => {
  // The preface, a control frame, a bulk frame, an acknowledgement of one byte, and a goodbye.
  const SAMPLE = `${PREFACE}010002aabb030001cc040001010500050c03627965`;

  it('writes format 1', () => {
    const { link, stream, receive, settle } = createLink();
    link.send('bulk', NO_BYTES, fromHex('cc'));
    link.send('control', fromHex('aa'), fromHex('bb'));
    settle();
    receive(fromHex(`${PREFACE}030001cc`));
    link.close('DEPARTED', 'bye');
    settle();
    expect(toHex(stream.take())).toBe(SAMPLE);
    expect(stream.end).toHaveBeenCalledOnce();
  });

  it('reads format 1, wherever a read ends', () => {
    for (let split = 0; split <= SAMPLE.length; split += 2) {
      const { link, events, receive, settle } = createLink();
      link.send('bulk', NO_BYTES, fromHex('cc'));
      settle();
      receive(fromHex(SAMPLE.slice(0, split)));
      receive(fromHex(SAMPLE.slice(split)));
      expect(events.frame.mock.calls).toEqual([
        ['control', fromHex('aabb')],
        ['bulk', fromHex('cc')],
      ]);
      expect(events.closed.mock.calls).toEqual([['DEPARTED', 'bye']]);
    }
  });

  it('puts no more than the window of a bulk frame ahead of a control frame', () => {
    const [a, b] = [createLink(), createLink()];
    const large = random.bytes(90_000);
    a.link.send('bulk', NO_BYTES, large);
    a.settle();
    a.link.send('control', NO_BYTES, fromHex('aa'));
    a.settle();
    expect(a.link.queued('bulk')).toBe(large.length - WINDOW_BYTES);
    for (let round = 0; round < 3; round++) {
      b.receive(a.stream.take());
      a.receive(b.stream.take());
    }
    expect(b.events.frame.mock.calls.map(([lane]) => lane)).toEqual(['control', 'bulk']);
    expect(Buffer.compare(b.events.frame.mock.lastCall?.[1], large)).toBe(0);
    expect(a.link.queued('bulk')).toBe(0);
  });

  it('shows signs of life on both sides while a segment trickles in', () => {
    const [a, b] = [createLink(), createLink()];
    a.receive(b.stream.take());
    a.link.send('bulk', NO_BYTES, new Uint8Array(5000));
    a.settle();
    const before = a.link.received();
    b.receive(a.stream.take().subarray(0, 100));
    a.receive(b.stream.take());
    expect(a.link.received()).toBeGreaterThan(before);
    expect(a.events.arriving).not.toHaveBeenCalled();
    expect(b.events.arriving).toHaveBeenCalledWith('bulk');
  });

  it('counts bytes as queued until the stream has taken them', () => {
    const { link, stream, events, settle } = createLink();
    const write = vi.spyOn(stream, 'write').mockImplementation(() => {});
    for (let i = 0; i < 3; i++) {
      link.send('control', NO_BYTES, new Uint8Array(10));
      settle();
    }
    expect([link.queued('control'), write.mock.calls.length]).toEqual([30, 1]);
    write.mock.lastCall?.[1]();
    expect([link.queued('control'), write.mock.calls.length]).toEqual([20, 2]);
    expect(events.drained).toHaveBeenCalledWith('control');
  });

  it.each([
    ['another protocol', false, '47455420', 'BAD_HANDSHAKE'],
    ['another version', false, '534d4c02', 'VERSION_MISMATCH'],
    ["a stranger's large frame", false, `${PREFACE}011000`, 'FRAME_TOO_LARGE'],
    ["a stranger's bulk frame", false, `${PREFACE}030001`, 'BAD_HANDSHAKE'],
    ["a stranger's endless frames", false, PREFACE + `010100${'00'.repeat(256)}`.repeat(70), 'BAD_HANDSHAKE'],
    ['a malformed goodbye', false, `${PREFACE}050001ff`, 'BAD_HANDSHAKE'],
    ['an unknown segment', true, `${PREFACE}060000`, 'BAD_MESSAGE'],
    ['a short part', true, `${PREFACE}000001`, 'BAD_MESSAGE'],
    ['an excessive acknowledgement', true, `${PREFACE}04000101`, 'BAD_MESSAGE'],
    ['a frame beyond the limit', true, PREFACE + `004000${'00'.repeat(0x4000)}`.repeat(7), 'FRAME_TOO_LARGE'],
  ])('ends after %s, even if the peer never closes', (_, isProven, input, code) => {
    const { clock, stream, events, receive, settle } = createLink({ isProven });
    receive(Buffer.from(input, 'hex'));
    clock.advance(1000);
    settle();
    expect(events.closed.mock.calls).toEqual([[code, expect.any(String)]]);
    expect(stream.destroy).toHaveBeenCalledOnce();
  });

  it('ends if the stream throws or emits text', () => {
    const [throwing, text] = [createLink(), createLink()];
    throwing.stream.write = throwing.stream.destroy.mockImplementation(() => {
      throw new Error('broken');
    });
    throwing.link.send('control', NO_BYTES, fromHex('aa'));
    throwing.settle();
    text.receive('SML');
    expect(throwing.events.closed.mock.calls).toEqual([['LINK_LOST', 'peer: broken']]);
    expect(text.events.closed.mock.calls).toEqual([
      ['LINK_LOST', expect.stringContaining('must emit bytes')],
    ]);
  });
});

describe('StreamLinks', () => {
  const events = { bonded() {}, message() {}, writable() {}, unbonded() {}, refused() {} };
  const createNode = (options: Partial<StreamLinksOptions> = {}) => {
    const ports = createPorts();
    return { ...ports, links: new StreamLinks({ ...ports, dial: () => new ManualStream(), ...options }) };
  };

  /** Returns the number of bonds after `count` groups have dialled at once. */
  function connect(count: number, bindings = ['01', '01']): number {
    const [near, far] = [new ManualStream(), new ManualStream()];
    const a = createNode({ dial: () => near, binding: () => fromHex(bindings[0] ?? '') });
    const b = createNode({ binding: () => fromHex(bindings[1] ?? '') });
    const dialling = Array.from({ length: count }, (_, i) => {
      const ids = [toGroupId(String(i).padStart(64, '0'))];
      b.links.attach({ ...party('n2'), groups: () => ids }, events);
      return a.links.attach({ ...party('n1'), groups: () => ids }, events);
    });
    for (const group of dialling) group.dial('b');
    b.links.accept(far, 'a');
    for (let round = 0; round < 4; round++) {
      a.settle();
      far.emit('data', near.take());
      b.settle();
      near.emit('data', far.take());
    }
    a.settle();
    return dialling.flatMap(({ bonds }) => bonds).length;
  }

  it('bonds many groups that dial at once', () => expect(connect(often(100, 500))).toBe(often(100, 500)));

  it('makes no bond if the channel bindings differ', () => expect(connect(1, ['01', '02'])).toBe(0));

  it('drops the unauthenticated streams of the host that has most of them', () => {
    const { links } = createNode();
    const streams = Array.from({ length: 66 }, () => new ManualStream());
    for (const [i, stream] of streams.entries()) links.accept(stream, `${i === 0 ? 'member' : 'noisy'}:${i}`);
    expect(streams.flatMap(({ destroy }, i) => (destroy.mock.calls.length > 0 ? [i] : []))).toEqual([1, 2]);
  });

  it('drops the largest unauthenticated stream when all of them together have sent too much', () => {
    const { links } = createNode();
    const streams = [1.8e6, 2e6, 1.8e6, 1.8e6, 1.8e6].map((bytes, i) => {
      const stream = new ManualStream();
      links.accept(stream, `host${i}:1`);
      stream.emit('data', new Uint8Array(bytes));
      return stream;
    });
    expect(streams.map(({ destroy }) => destroy.mock.calls.length)).toEqual([0, 1, 0, 0, 0]);
  });

  it('aborts a pending dial when it closes, and destroys streams that come late', async () => {
    const [dialled, accepted] = [new ManualStream(), new ManualStream()];
    const { links, clock, settle } = createNode({
      dial: (_, signal) => new Promise((resolve) => signal.addEventListener('abort', () => resolve(dialled))),
    });
    links.attach(party('n1'), events).dial('b');
    settle();
    const closing = links.close();
    clock.advance(0);
    settle();
    await closing;
    links.accept(accepted, 'b');
    for (const stream of [dialled, accepted]) {
      expect(stream.destroy).toHaveBeenCalledOnce();
      stream.emit('error', new Error('a late error needs a listener'));
    }
  });

  it('refuses a window that no segment fits', () => {
    expect(() => createNode({ bulkWindowBytes: 100 })).toThrow('must be at least 16384, not 100');
  });
});
