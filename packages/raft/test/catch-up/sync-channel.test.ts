import type { Bond, Clock, CompressionCodec, Compressor, CompressorCallback } from '@smalti/core';
import type { GroupMessage } from '@smalti/wire';
import { describe, expect, it } from 'vitest';
import type { SyncEnvelope } from '../../src/catch-up/port.ts';
import { SyncChannel } from '../../src/catch-up/sync-channel.ts';

type SyncMessage = Extract<GroupMessage, { type: 'sync' }>;

const KIB = 1024;
const MIB = 1024 * KIB;
const MAX_MESSAGE_BYTES = 32 * MIB;

/**
 * A channel whose compressor finishes a job only when the test calls `finish`. A message's version serves as
 * its number.
 */
class ChannelHarness {
  now = 0;
  isLaneFull = false;
  wakes = 0;
  readonly sent: SyncMessage[] = [];
  readonly control: GroupMessage[] = [];
  readonly delivered: SyncEnvelope[] = [];
  readonly jobs: { bytes: Uint8Array; maxBytes?: number; done: CompressorCallback }[] = [];
  readonly channel: SyncChannel;

  constructor(offered = 'zstd deflate', codecs: readonly CompressionCodec[] = ['zstd', 'deflate']) {
    const compressor: Compressor = {
      codecs,
      compress: (_, bytes, done) => this.jobs.push({ bytes, done }),
      decompress: (_, bytes, maxBytes, done) => this.jobs.push({ bytes, maxBytes, done }),
    };
    this.channel = new SyncChannel({ peer: { id: 'n2' } } as Bond, {
      platform: { clock: { now: () => this.now } as Clock, ...(codecs.length > 0 && { compressor }) },
      wire: {
        sendBulk: (_, body) => !this.isLaneFull && this.sent.push(body as SyncMessage) > 0,
        sendControl: (_, body) => this.control.push(body) > 0,
      },
      maxMessageBytes: MAX_MESSAGE_BYTES,
      host: () => ({
        received: (_, envelope) => this.delivered.push(envelope),
        writable: () => this.wakes++,
      }),
    });
    this.channel.setPeerCodecs(offered);
  }

  send(version: number, length: number, isFromProvider = true): boolean {
    return this.channel.send({ strategy: 's', version, bytes: new Uint8Array(length) }, isFromProvider);
  }

  receive(version: number, fields: Partial<SyncMessage> = {}): void {
    this.channel.received({ type: 'sync', strategy: 's', version, bytes: new Uint8Array(10), ...fields });
  }

  /** Ends the oldest job with a result of this length, or with an error. */
  finish(result: number | Error): void {
    const job = this.jobs.shift();
    if (job === undefined) throw new Error('no job is running');
    if (result instanceof Error) job.done(result, new Uint8Array(0));
    else job.done(null, new Uint8Array(result));
  }

  /** Sends messages until one is compressed, and returns how many were not. */
  countPlain(length: number): number {
    for (let count = 0; ; count++) {
      this.send(1, length);
      if (this.jobs.length > 0) return count;
    }
  }
}

describe('sending', () => {
  it.each([
    ['zstd deflate', ['zstd', 'deflate'], 'zstd'],
    ['deflate', ['zstd', 'deflate'], 'deflate'],
    ['future zstd deflate', ['deflate'], 'deflate'],
  ] as const)('to a peer with "%s" from a node with %j uses %s', (offered, codecs, codec) => {
    const harness = new ChannelHarness(offered, codecs);
    harness.send(1, 5000);
    harness.finish(100);
    expect(harness.sent).toMatchObject([{ codec, plainLength: 5000, bytes: { length: 100 } }]);
  });

  it.each([
    ['', ['zstd', 'deflate']],
    ['future', ['zstd', 'deflate']],
    ['zstd deflate', []],
  ] as const)('to a peer with "%s" from a node with %j adds no field', (offered, codecs) => {
    const harness = new ChannelHarness(offered, codecs);
    harness.send(1, MIB);
    expect(harness.sent.map(Object.keys)).toEqual([['type', 'strategy', 'version', 'bytes']]);
  });

  it("compresses neither small messages nor a session's, and keeps the order", () => {
    const harness = new ChannelHarness();
    harness.send(1, 5000);
    harness.send(2, 1000);
    harness.send(3, 5000, false);
    harness.send(4, 5000);
    expect(harness.sent).toEqual([]);
    harness.finish(100);
    harness.finish(100);
    expect(harness.sent.map(({ version, codec = 'plain' }) => `${version} ${codec}`)).toEqual([
      '1 zstd',
      '2 plain',
      '3 plain',
      '4 zstd',
    ]);
  });

  it("is not affected by the reuse of a strategy's buffer", () => {
    const harness = new ChannelHarness();
    const bytes = new Uint8Array(5000).fill(1);
    harness.channel.send({ strategy: 's', version: 1, bytes }, true);
    bytes.fill(2);
    expect(harness.jobs[0]?.bytes[0]).toBe(1);
  });

  it('refuses messages beyond 4 MiB, and wakes the host when one has left', () => {
    const harness = new ChannelHarness();
    expect([1, 2, 3, 4].map((version) => harness.send(version, MIB))).toEqual([true, true, true, false]);
    harness.finish(100);
    expect(harness.wakes).toBe(1);
    expect(harness.send(4, MIB)).toBe(true);
    expect(new ChannelHarness().send(1, 8 * MIB)).toBe(true);
  });

  it('keeps a compressed message until the lane has space', () => {
    const harness = new ChannelHarness();
    harness.isLaneFull = true;
    harness.send(1, 5000);
    harness.finish(100);
    harness.send(2, 10);
    harness.isLaneFull = false;
    harness.channel.flush();
    expect(harness.sent).toMatchObject([{ version: 1, codec: 'zstd' }, { version: 2 }]);
  });

  it.each([4600, new Error('out of memory')])('pauses compression after the result %s', (result) => {
    const harness = new ChannelHarness();
    harness.send(1, 5000);
    harness.finish(result);
    expect(harness.sent).toEqual([{ type: 'sync', strategy: 's', version: 1, bytes: new Uint8Array(5000) }]);
    expect(harness.countPlain(5000)).toBe(3);
  });

  it.each([
    [400_000, 10, 32],
    [400_000, 32, 0],
    [100_000, 1, 0],
  ])('after a receipt for %i bytes within %i ms leaves %i such messages plain', (bytes, delayMs, count) => {
    const harness = new ChannelHarness();
    harness.send(1, MIB);
    harness.now += 1000;
    harness.finish(bytes);
    harness.now += delayMs;
    harness.channel.recordReceipt(harness.sent[0]?.receipt ?? 0);
    expect(harness.countPlain(bytes)).toBe(count);
  });

  it('times a run of messages as a whole', () => {
    const harness = new ChannelHarness();
    for (let i = 0; i < 10; i++) harness.send(1, 100_000, false);
    harness.now += 25;
    harness.channel.recordReceipt(10);
    expect(harness.countPlain(100_000)).toBe(32);
  });

  it.each([
    [13, 8],
    [14, 0],
  ])('after a receipt for 200 kB within %i ms tries %i plain messages, once', (delayMs, count) => {
    const harness = new ChannelHarness();
    harness.send(1, 200_000, false);
    harness.now += delayMs;
    harness.channel.recordReceipt(1);
    for (let i = 0; i < count; i++) harness.send(1, 100_000);
    expect(harness.jobs).toEqual([]);
    harness.now += 1_000;
    harness.send(1, 200_000, false);
    harness.now += delayMs;
    harness.channel.recordReceipt(count + 2);
    expect(harness.countPlain(100_000)).toBe(0);
  });

  it.each([
    [5, 8],
    [6, 0],
  ])(
    'to a receiver that has declined before, a receipt within %i ms tries %i plain messages',
    (delayMs, count) => {
      const harness = new ChannelHarness('');
      harness.channel.setPeerCodecs('zstd');
      harness.send(1, 200_000, false);
      harness.now += delayMs;
      harness.channel.recordReceipt(1);
      expect(harness.countPlain(100_000)).toBe(count);
    },
  );

  it('tries plain messages ever more rarely on a link of 200 Mbit/s', () => {
    const harness = new ChannelHarness();
    const probesAtMib: number[] = [];
    for (let mib = 0, wasPlain = false; mib < 160; mib++) {
      harness.send(1, MIB);
      const isPlain = harness.jobs.length === 0;
      if (!isPlain) harness.finish(MIB / 4);
      if (isPlain && !wasPlain) probesAtMib.push(mib);
      wasPlain = isPlain;
      const { bytes, receipt = 0 } = harness.sent.pop() as SyncMessage;
      harness.now += bytes.length / 25_000;
      harness.channel.recordReceipt(receipt);
    }
    // Between two probes, 10 and then 26 MiB on the wire carry four times as many plain bytes.
    expect(probesAtMib).toEqual([1, 47, 157]);
  });

  it.each([
    { mbit: 100, burstKib: 0, plain: 0 },
    { mbit: 100, burstKib: 128, plain: 1 },
    { mbit: 100, burstKib: 256, plain: 1 },
    { mbit: 200, burstKib: 128, plain: 6 },
    { mbit: 1000, burstKib: 128, plain: 29 },
  ])(
    'a slow sender leaves $plain of 30 MiB plain at $mbit Mbit/s with bursts of $burstKib KiB',
    ({ mbit, burstKib, plain }) => {
      const harness = new ChannelHarness();
      for (let mib = 0; mib < 30; mib++) {
        // The limiter regains its whole burst while the sender prepares a message.
        harness.now += 100;
        harness.send(1, MIB);
        if (harness.jobs.length > 0) harness.finish(220_000);
        const { bytes, receipt = 0 } = harness.sent.at(-1) as SyncMessage;
        harness.now += 1 + Math.max(0, bytes.length - burstKib * KIB) / (mbit * 125);
        harness.channel.recordReceipt(receipt);
      }
      expect(harness.sent.filter(({ codec }) => codec === undefined).length).toBe(plain);
    },
  );

  it('ignores a receipt that it does not await', () => {
    const harness = new ChannelHarness();
    for (let i = 0; i < 65; i++) harness.send(1, 40_000, false);
    for (const id of [0, 1, 66]) harness.channel.recordReceipt(id);
    expect(harness.countPlain(5000)).toBe(0);
  });
});

describe('receiving', () => {
  const compressed = { codec: 'deflate', plainLength: 5000 };

  it('keeps the order, and sends receipts before it decompresses', () => {
    const harness = new ChannelHarness();
    harness.receive(1, { ...compressed, receipt: 7 });
    harness.receive(2);
    expect(harness.control).toEqual([{ type: 'sync-receipt', id: 7 }]);
    expect(harness.jobs).toMatchObject([{ maxBytes: 5000 }]);
    expect(harness.delivered).toEqual([]);
    harness.finish(5000);
    expect(harness.delivered).toMatchObject([
      { version: 1, bytes: { length: 5000 }, wireBytes: 10, error: undefined },
      { version: 2, bytes: { length: 10 }, error: undefined },
    ]);
  });

  it.each([
    [{ codec: 'future' }, null, 'a codec that this node did not offer'],
    [{ plainLength: MAX_MESSAGE_BYTES + 1 }, null, `but at most ${MAX_MESSAGE_BYTES} are allowed`],
    [{}, 4999, 'it has 4999 bytes after decompression, not 5000'],
    [{}, new Error('wrong checksum'), 'wrong checksum'],
  ])('marks a message with %j and the result %s as corrupt, and continues', (fields, result, text) => {
    const harness = new ChannelHarness();
    harness.receive(1, { ...compressed, ...fields });
    harness.receive(2);
    if (result !== null) harness.finish(result);
    expect(harness.delivered.map(({ error }) => error?.message)).toEqual([
      expect.stringContaining(text),
      undefined,
    ]);
  });

  it('drops messages while 64 MiB wait', () => {
    const harness = new ChannelHarness();
    const bytes = new Uint8Array(30 * MIB);
    for (const version of [1, 2, 3]) harness.receive(version, { ...compressed, bytes });
    expect(harness.delivered.map(({ version, error }) => [version, error?.message])).toEqual([
      [3, 'too many messages wait to be decompressed'],
    ]);
  });
});

it('a closed channel discards the results of its jobs', () => {
  const harness = new ChannelHarness();
  harness.send(1, 5000);
  harness.receive(1, { codec: 'zstd', plainLength: 5000 });
  harness.channel.close();
  harness.finish(100);
  harness.finish(5000);
  expect([harness.sent, harness.delivered, harness.jobs]).toEqual([[], [], []]);
});
