import { expect, it } from 'vitest';
import { CompressionDemand } from '../../src/catch-up/compression/compression-demand.ts';

const MESSAGE_BYTES = 125_000;

/** A receiver whose providers compress to a quarter while it wants that. */
class Receiver {
  now = 0;
  idleMs = 0;
  /** The time in which the receiver processes a megabyte. */
  workMsPerMb = 20;
  isHostBusy = false;
  readonly demand = new CompressionDemand(
    () => this.now,
    () => this.idleMs,
  );

  wait(ms: number): void {
    this.now += ms;
    if (!this.isHostBusy) this.idleMs += ms;
  }

  /** Receives `mb` megabytes, and returns for how many of them it has declined compression. */
  receive(mb: number, mbitPerSecond: number, compressedFraction = 0.25): number {
    const workMs = (MESSAGE_BYTES / 1e6) * this.workMsPerMb;
    let declinedBytes = 0;
    for (let bytes = 0; bytes < mb * 1e6; bytes += MESSAGE_BYTES) {
      const wireBytes = MESSAGE_BYTES * (this.demand.isWanted ? compressedFraction : 1);
      this.now += workMs;
      this.wait(Math.max(0, wireBytes / (mbitPerSecond * 125) - workMs));
      this.demand.recordMessage(MESSAGE_BYTES, wireBytes);
      if (!this.demand.isWanted) declinedBytes += MESSAGE_BYTES;
    }
    return declinedBytes / 1e6;
  }
}

it.each([
  { mbit: 10, isHostBusy: false, plainMb: 0.25 },
  { mbit: 100, isHostBusy: false, plainMb: 0.875 },
  { mbit: 1000, isHostBusy: false, plainMb: 90 },
  { mbit: 10, isHostBusy: true, plainMb: 0.375 },
  { mbit: 100, isHostBusy: true, plainMb: 4.875 },
  { mbit: 1000, isHostBusy: true, plainMb: 90 },
])(
  'takes $plainMb of 90 MB plain at $mbit Mbit/s (busy host: $isHostBusy)',
  ({ mbit, isHostBusy, plainMb }) => {
    const receiver = new Receiver();
    receiver.isHostBusy = isHostBusy;
    expect(receiver.receive(90, mbit)).toBe(plainMb);
  },
);

it('ignores one early pause of a provider', () => {
  const receiver = new Receiver();
  receiver.receive(0.5, 1000);
  receiver.wait(300);
  expect(receiver.receive(90, 1000)).toBe(90);
});

it('ends a compression that two pauses have started on a fast link', () => {
  const receiver = new Receiver();
  for (let pauses = 0; pauses < 2; pauses++) {
    receiver.receive(0.5, 1000);
    receiver.wait(600);
  }
  expect(receiver.receive(130, 1000)).toBe(0);
  expect(receiver.receive(770, 1000)).toBeGreaterThan(760);
});

it('spends little on its probes on a slow link', () => {
  expect(new Receiver().receive(900, 100)).toBeLessThan(3);
});

it('does not count the wait before the first large message', () => {
  const receiver = new Receiver();
  receiver.demand.recordMessage(100, 100);
  receiver.wait(5000);
  expect(receiver.demand.isWanted).toBe(true);
  expect(receiver.receive(10, 1000)).toBe(10);
});

it('keeps compression for a strategy that starts with large replies, until a plain probe shows a fast link', () => {
  const receiver = new Receiver();
  receiver.demand.recordMessage(1e6, 250_000);
  expect(receiver.receive(10, 100)).toBe(0);
  expect(receiver.receive(6, 100, 1)).toBe(0);
  receiver.receive(6, 1000, 1);
  expect(receiver.receive(50, 1000)).toBe(50);
});

it('tolerates a pause on a fast link, but notices that the link has become slow', () => {
  const receiver = new Receiver();
  receiver.receive(900, 1000);
  receiver.wait(400);
  expect(receiver.receive(90, 1000)).toBe(90);
  expect(receiver.receive(90, 10)).toBeLessThanOrEqual(1);
});
