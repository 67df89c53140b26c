import { describe, expect, test } from 'vitest';
import { LinkPulses } from '../../src/building-blocks/transport/bonding/link-pulses.ts';
import type { Pulse } from '../../src/building-blocks/transport/bonding/pulse.ts';
import type { Challenge, Prove } from '../../src/building-blocks/transport/index.ts';
import { DecodeError } from '../../src/index.ts';
import { opener, party } from './parties.ts';
import { ManualClock, type ManualLink, SwitchboardHarness } from './switchboard-harness.ts';

const INTERVAL_MS = 100;
const LONG_MS = 1_000_000;

/** Returns both ends of a link with `bonds` bonds. Messages are queued until the test delivers them. */
function setUp(bonds = 3) {
  const clock = new ManualClock();
  const wires = { ab: [] as (() => void)[], ba: [] as (() => void)[] };
  const frames = { pulses: 0, bytes: 0 };
  const objected: number[] = [];
  const ends = { a: new Map<number, Pulse>(), b: new Map<number, Pulse>() };
  const make = (mine: 'a' | 'b', wire: (() => void)[], other: () => LinkPulses): LinkPulses =>
    new LinkPulses(clock, {
      maxChannels: 100,
      pulse: (body) => {
        frames.pulses += 1;
        frames.bytes += body.length;
        wire.push(() => other().received(body));
      },
      answer: (body) => wire.push(() => other().answered(body)),
      find: (channel) => ends[mine].get(channel),
      objected: (channel) => objected.push(channel),
    });
  const a: LinkPulses = make('a', wires.ab, () => b);
  const b: LinkPulses = make('b', wires.ba, () => a);
  for (let channel = 1; channel <= bonds; channel++) {
    ends.a.set(channel, a.of(channel));
    ends.b.set(channel, b.of(channel));
  }
  const carry = (): void => {
    for (const work of wires.ab.splice(0)) work();
    for (const work of wires.ba.splice(0)) work();
  };
  const pulse = (end: 'a' | 'b', channel: number): Pulse => {
    const found = ends[end].get(channel);
    if (found === undefined) throw new Error(`no bond ${channel}`);
    return found;
  };
  return { clock, a, b, ends, wires, frames, objected, carry, pulse };
}

describe('the pulses of a link', () => {
  test('list all quiescent bonds in one frame, and are confirmed for each', () => {
    const { clock, frames, carry, pulse, objected } = setUp(3);
    for (const channel of [1, 2, 3]) {
      pulse('a', channel).beat(INTERVAL_MS, LONG_MS);
      pulse('b', channel).confirm(LONG_MS);
    }
    for (let i = 0; i < 10; i++) {
      clock.advance(INTERVAL_MS);
      carry();
    }
    expect(frames.pulses).toBe(10);
    expect(frames.bytes).toBeLessThan(10 * 8);
    expect(objected).toEqual([]);
    for (const channel of [1, 2, 3]) {
      expect(pulse('b', channel).heardAt).toBe(1_000);
      expect(pulse('a', channel).answeredAt).toBe(1_000);
      expect(pulse('a', channel).heardAt).toBe(Number.NEGATIVE_INFINITY);
    }
  });

  test('stop for an objected bond only, and do not count as received for it', () => {
    const { clock, carry, pulse, objected } = setUp(2);
    for (const channel of [1, 2]) pulse('a', channel).beat(INTERVAL_MS, LONG_MS);
    pulse('b', 1).confirm(LONG_MS);
    clock.advance(INTERVAL_MS);
    carry();
    expect(objected).toEqual([2]);
    expect(pulse('b', 2).heardAt).toBe(Number.NEGATIVE_INFINITY);
    expect(pulse('a', 2).answeredAt).toBe(Number.NEGATIVE_INFINITY);
    pulse('b', 2).confirm(LONG_MS);
    clock.advance(INTERVAL_MS);
    carry();
    expect(pulse('b', 2).heardAt).toBe(Number.NEGATIVE_INFINITY);
    expect(pulse('b', 1).heardAt).toBe(2 * INTERVAL_MS);
  });

  test('end when either side has not renewed them', () => {
    const { clock, carry, pulse, objected, frames } = setUp(2);
    pulse('a', 1).beat(INTERVAL_MS, 250);
    pulse('b', 1).confirm(LONG_MS);
    pulse('a', 2).beat(INTERVAL_MS, LONG_MS);
    pulse('b', 2).confirm(250);
    for (let i = 0; i < 4; i++) {
      clock.advance(INTERVAL_MS);
      carry();
    }
    expect(pulse('b', 1).heardAt).toBe(200);
    expect(pulse('b', 2).heardAt).toBe(200);
    expect(objected).toEqual([2]);
    clock.advance(10 * INTERVAL_MS);
    expect(frames.pulses).toBe(3);
  });

  test('keep the time of their last answer when they expire, and ignore an answer that is read later', () => {
    const { clock, carry, pulse } = setUp(1);
    pulse('a', 1).beat(INTERVAL_MS, 250);
    pulse('b', 1).confirm(LONG_MS);
    clock.advance(INTERVAL_MS);
    carry();
    clock.advance(INTERVAL_MS);
    clock.advance(50);
    carry();
    clock.advance(INTERVAL_MS);
    expect(pulse('a', 1).answeredAt).toBe(INTERVAL_MS);
  });

  test('are not confirmed by the answer to an earlier pulse that did not list the bond', () => {
    const { clock, wires, carry, pulse } = setUp(2);
    pulse('a', 1).beat(INTERVAL_MS, LONG_MS);
    for (const channel of [1, 2]) pulse('b', channel).confirm(LONG_MS);
    clock.advance(INTERVAL_MS);
    pulse('a', 2).beat(INTERVAL_MS, LONG_MS);
    const late = wires.ab.splice(0);
    clock.advance(INTERVAL_MS);
    for (const work of late) work();
    for (const work of wires.ba.splice(0)) work();
    expect(pulse('a', 1).answeredAt).toBe(2 * INTERVAL_MS);
    expect(pulse('a', 2).answeredAt).toBe(Number.NEGATIVE_INFINITY);
    carry();
    expect(pulse('a', 2).answeredAt).toBe(2 * INTERVAL_MS);
  });

  test('that have restarted are not confirmed by earlier answers', () => {
    const { clock, wires, carry, pulse } = setUp(1);
    pulse('a', 1).beat(INTERVAL_MS, LONG_MS);
    pulse('b', 1).confirm(LONG_MS);
    clock.advance(INTERVAL_MS);
    for (const work of wires.ab.splice(0)) work();
    pulse('a', 1).still();
    pulse('a', 1).beat(INTERVAL_MS, LONG_MS);
    for (const work of wires.ba.splice(0)) work();
    expect(pulse('a', 1).answeredAt).toBe(Number.NEGATIVE_INFINITY);
    clock.advance(INTERVAL_MS);
    carry();
    expect(pulse('a', 1).answeredAt).toBe(2 * INTERVAL_MS);
  });

  test('use the shortest interval that any bond requests', () => {
    const { clock, frames, pulse } = setUp(2);
    pulse('a', 1).beat(400, LONG_MS);
    pulse('a', 2).beat(INTERVAL_MS, LONG_MS);
    clock.advance(800);
    expect(frames.pulses).toBe(8);
  });

  test('of all links are sent at once, at multiples of the interval, whenever they began', () => {
    const { clock, wires, pulse } = setUp(2);
    const sentAt: Record<'ab' | 'ba', number[]> = { ab: [], ba: [] };
    const pass = (ms: number): void => {
      for (let left = ms; left > 0; left--) {
        clock.advance(1);
        for (const wire of ['ab', 'ba'] as const)
          for (const _ of wires[wire].splice(0)) sentAt[wire].push(clock.now());
      }
    };
    pass(30);
    pulse('a', 1).beat(INTERVAL_MS, LONG_MS);
    pass(15);
    pulse('b', 1).beat(INTERVAL_MS, LONG_MS);
    pass(355);
    expect(sentAt).toEqual({ ab: [100, 200, 300, 400], ba: [100, 200, 300, 400] });
  });

  test.each([
    ['a quarter of the interval', 75, [100, 200]],
    ['less than that', 76, [200, 300]],
  ])('begin with the next multiple of the interval, unless that is nearer: %s', (_, beganAt, expected) => {
    const { clock, frames, pulse } = setUp(1);
    clock.advance(beganAt);
    pulse('a', 1).beat(INTERVAL_MS, LONG_MS);
    const sentAt: number[] = [];
    while (sentAt.length < 2) {
      clock.advance(1);
      if (frames.pulses > sentAt.length) sentAt.push(clock.now());
    }
    expect(sentAt).toEqual(expected);
  });

  test('stop listing a bond that has ended', () => {
    const { clock, a, ends, frames, pulse } = setUp(1);
    const gone = pulse('a', 1);
    gone.beat(INTERVAL_MS, LONG_MS);
    ends.a.delete(1);
    a.ended(1);
    clock.advance(10 * INTERVAL_MS);
    gone.beat(INTERVAL_MS, LONG_MS);
    clock.advance(10 * INTERVAL_MS);
    expect(frames.pulses).toBe(0);
  });

  test.each([
    ['is empty', []],
    ['names more bonds than a link has', [1, 1, 101]],
    ['ends early', [1, 1, 3, 1, 2]],
    ['has trailing bytes', [1, 1, 1, 1, 1]],
  ])('are refused if one %s', (_, bytes) => {
    const { a } = setUp();
    expect(() => a.received(Uint8Array.from(bytes))).toThrow(DecodeError);
    expect(() => a.answered(Uint8Array.from(bytes))).toThrow(DecodeError);
  });

  test('of a newer version are ignored, and an answer to an unsent pulse is refused', () => {
    const { a, wires } = setUp();
    a.received(Uint8Array.of(2, 9, 9, 9));
    a.answered(Uint8Array.of(2, 9, 9, 9));
    expect(wires.ab).toEqual([]);
    expect(() => a.answered(Uint8Array.of(1, 1, 0))).toThrow(DecodeError);
    expect(() => a.answered(Uint8Array.of(1, 0, 0))).toThrow(DecodeError);
  });
});

describe('a pulse on a link', () => {
  const PULSE = Uint8Array.of(6, 0, 1, 1, 1, 1);
  const isAnswer = (frame: Uint8Array): boolean => frame[0] === 7;

  function comes(board: SwitchboardHarness): ManualLink {
    const link = board.accept();
    const member = opener(party('n2'));
    link.deliver(1, member.start());
    link.deliver(1, member.receive(link.lastSent(1) as Challenge).reply as Prove);
    return link;
  }

  test('from an unauthenticated peer ends the link', () => {
    const board = new SwitchboardHarness(party('n1'));
    const link = board.accept();
    link.events?.frame('control', PULSE);
    expect(link.end).toBe('BAD_HANDSHAKE');
  });

  test('is answered whether or not its bonds agreed to pulses, unless the queue is full', () => {
    const board = new SwitchboardHarness(party('n1'), { controlQueueBytes: 1_000 });
    const link = comes(board);
    const [bond] = board.group.bonds;
    link.events?.frame('control', PULSE);
    expect(link.sent.at(-1)).toEqual(Uint8Array.of(7, 0, 1, 1, 1, 1));
    bond?.pulse?.confirm(LONG_MS);
    link.events?.frame('control', PULSE);
    expect(link.sent.at(-1)).toEqual(Uint8Array.of(7, 0, 1, 1, 0));
    expect(bond?.pulse?.heardAt).toBe(0);
    const before = link.sent.filter(isAnswer).length;
    link.waiting.control = 1_000;
    link.events?.frame('control', PULSE);
    expect(link.sent.filter(isAnswer)).toHaveLength(before);
  });

  test('reports an objection to its group, and ends the link if it arrives on the bulk lane', async () => {
    const board = new SwitchboardHarness(party('n1'));
    const link = comes(board);
    const [bond] = board.group.bonds;
    bond?.pulse?.beat(INTERVAL_MS, LONG_MS);
    board.clock.advance(INTERVAL_MS);
    expect(link.sent.at(-1)).toEqual(PULSE);
    link.events?.frame('control', Uint8Array.of(7, 0, 1, 1, 1, 1));
    await board.settle();
    expect(board.objections).toEqual(['n2']);
    link.events?.frame('bulk', PULSE);
    expect(link.end).toBe('BAD_MESSAGE');
  });
});
