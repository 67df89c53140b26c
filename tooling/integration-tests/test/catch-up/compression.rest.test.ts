import { logReplay } from '@smalti/log-replay';
import { snapshotSync } from '@smalti/snapshot-sync';
import { decodeMessage } from '@smalti/wire';
import { describe, expect, it } from 'vitest';
import { KvCluster, singleWrites } from '../../src/kv-cluster.ts';
import type { SentMessage } from '../../src/wire-tap.ts';

const KEYS = 200;
/** The simulator's compressor finds only runs of one byte. */
const ITEMS = Array.from({ length: KEYS }, (_, i) => [`key ${i}`, `${i}`.padEnd(2000)] as const);
const PLAIN_BYTES = KEYS * 2000;

describe.each([
  ['log replay', logReplay],
  ['snapshot sync', snapshotSync],
] as const)('%s', (_, strategy) => {
  /** Returns a cluster that holds the items, and a list that receives its sync messages. */
  async function filled(compresses: (id: string) => boolean = () => true, idleMs?: () => number) {
    const cluster = await new KvCluster({
      compresses,
      ...(idleMs && { idleMs }),
      sync: () => [strategy({ batchBytes: 64 * 1024, ...(idleMs && { requestsPerPeer: 1 }) })],
      join: { limits: { windowBytes: 1 } },
      tap: {},
    }).ready();
    await cluster.writeEach(singleWrites(ITEMS));
    if (strategy === snapshotSync) await cluster.compactLogs();
    await cluster.converge();
    cluster.sim.network.set({ bytesPerMs: 1250 });
    const sent: (Omit<SentMessage, 'body'> & Extract<SentMessage['body'], { type: 'sync' }>)[] = [];
    cluster.tap.listen(({ body, ...rest }) => body.type === 'sync' && sent.push({ ...rest, ...body }));
    return { cluster, sent };
  }

  it('sends a fraction of the bytes, and the same ones in every run', async () => {
    const run = async () => {
      const { cluster, sent } = await filled();
      await cluster.untilEqual(await cluster.addReader('r1'), 10_000);
      await cluster.expectEqual(KEYS);
      return sent;
    };
    const sent = await run();
    expect(sent.reduce((sum, { bytes }) => sum + bytes.length, 0)).toBeLessThan(PLAIN_BYTES / 4);
    expect(await run()).toEqual(sent);
  });

  it.each(['r1', 'n2'])('sends neither compressed data nor receipts if %s has no codec', async (old) => {
    const { cluster, sent } = await filled((id) => id !== old);
    await cluster.untilEqual(await cluster.addReader('r1'), 10_000);
    await cluster.expectEqual(KEYS);
    const ofOld = sent.filter(({ from, to }) => from === old || to === old);
    expect(ofOld.length).toBeGreaterThan(0);
    expect(ofOld.filter(({ codec, receipt }) => codec !== undefined || receipt !== undefined)).toEqual([]);
    expect(sent.some(({ codec }) => codec !== undefined)).toBe(old === 'n2');
  });

  it.each([
    ['fast', 1e6, 'the session has ended'],
    ['slow', 100, 'the session runs'],
  ])(
    'a busy receiver on a %s link of %i kB/s asks for compression when %s',
    async (_, bytesPerMs, expected) => {
      const { cluster } = await filled(undefined, () => 0);
      cluster.sim.network.set({ bytesPerMs });
      const offers: { codecs: string | undefined; receivedBytes: number }[] = [];
      let receivedBytes = 0;
      cluster.tap.arrive = (deliver, _lane, bytes) => {
        const { body } = decodeMessage(bytes);
        if (body.type === 'sync') receivedBytes += body.plainLength ?? body.bytes.length;
        deliver();
      };
      cluster.tap.listen(({ from, to, body }) => {
        if (from === 'r1' && to === 'n2' && body.type === 'sync-offers')
          offers.push({ codecs: body.codecs, receivedBytes });
      });
      await cluster.untilEqual(await cluster.addReader('r1'), 30_000);
      expect(offers.slice(-3).map(({ codecs }) => codecs)).toEqual(['deflate', undefined, 'deflate']);
      const hasAll = (offers.at(-1)?.receivedBytes ?? 0) >= PLAIN_BYTES;
      expect(hasAll ? 'the session has ended' : 'the session runs').toBe(expected);
    },
  );

  it('fetches a corrupt message again', async () => {
    const { cluster } = await filled();
    let corrupted = 0;
    cluster.tap.arrive = (deliver, _lane, bytes) => {
      const { body } = decodeMessage(bytes);
      if (body.type === 'sync' && body.codec !== undefined && corrupted++ === 0) body.bytes.fill(7, 20, 30);
      deliver();
    };
    await cluster.untilEqual(await cluster.addReader('r1'), 30_000);
    await cluster.expectEqual(KEYS);
    expect(cluster.syncStatus('r1').totals).toMatchObject({ dropped: 1, failed: 0 });
  });

  it('continues when a provider is killed in the middle', async () => {
    const { cluster, sent } = await filled();
    const reader = await cluster.addReader('r1');
    const first = () => sent.find(({ codec }) => codec !== undefined);
    expect(await cluster.sim.runUntil(() => first() !== undefined, 10_000)).toBe(true);
    cluster.kill(first()?.from ?? '');
    await cluster.untilEqual(reader, 30_000);
    await cluster.expectEqual(KEYS);
  });
});
