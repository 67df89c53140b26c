import { cursor } from '@smalti/core';
import { servedCheckpoints, WatchedLeases } from '@smalti/node/internal';
import { nodePlatform } from '@smalti/platform-node';
import { replaceTimers } from '@smalti/platform-node/internal';
import type { Checkpoints } from '@smalti/raft';
import { MemorySnapshotStore } from '@smalti/storage-memory';
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { FakeGroup } from '../support/fake-group.ts';

beforeAll(() => replaceTimers(globalThis));

/** A group that records checkpoint requests and their replies, in order. */
class RecordingGroup extends FakeGroup {
  readonly calls: string[] = [];

  override checkpoints: Checkpoints = {
    list: () => [],
    take: () => {
      this.calls.push('taken');
      return Promise.resolve({ marker: cursor(2, 9), root: 'ab'.repeat(32) as never });
    },
  };

  override async query(...asked: Parameters<FakeGroup['query']>): ReturnType<FakeGroup['query']> {
    const [, consistency, options] = asked;
    const over = new Promise<never>((_, reject) => {
      options?.signal?.addEventListener('abort', () => reject(options.signal?.reason));
    });
    const answer = await Promise.race([super.query(...asked), over]);
    this.calls.push(`read ${consistency}`);
    return answer;
  }
}

function served(group: RecordingGroup): ReturnType<typeof servedCheckpoints> {
  const setTimer = (ms: number, fire: () => void) => {
    const timer = setTimeout(fire, ms);
    return { cancel: () => clearTimeout(timer) };
  };
  // Unlike the platform's clock, this one follows fake timers.
  const platform = { ...nodePlatform(), clock: { now: () => Date.now(), setTimer } as never };
  const store = new WatchedLeases(new MemorySnapshotStore(platform), platform.clock);
  return servedCheckpoints(group, store, platform);
}

describe('a checkpoint requested over HTTP', () => {
  it('includes writes that other nodes acknowledged, because this node catches up first', async () => {
    const group = new RecordingGroup();
    await served(group).take({ timeoutMs: 10_000 });
    expect(group.calls).toEqual(['read strong', 'taken']);
  });

  it('names the stall of this node instead of blaming the majority', async () => {
    const group = new RecordingGroup();
    group.held = true;
    const status = { ...group.status(), stall: { work: 'store', waitsFor: 'its disk', ms: 5_000 } } as const;
    vi.spyOn(group, 'status').mockReturnValue(status);
    await expect(served(group).take({ timeoutMs: 1 })).rejects.toThrow(
      '1 ms because this node is stalled: it waits for its disk',
    );
  });

  it('is not served stale while this node cannot confirm that it is current', async () => {
    const group = new RecordingGroup();
    group.held = true;
    await expect(served(group).take({ timeoutMs: 1 })).rejects.toMatchObject({ code: 'TIMEOUT' });
    expect(group.calls).toEqual([]);
  });
});

describe('the wait for a checkpoint', () => {
  const marker = cursor(2, 9);
  let group: RecordingGroup;
  let outcome: string;

  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
    group = new RecordingGroup();
    group.checkpoints = { list: () => [], take: () => new Promise(() => {}) };
    outcome = 'waiting';
    served(group)
      .take({ timeoutMs: 3_000 })
      .catch((error: Error) => (outcome = error.message));
  });

  afterEach(() => vi.useRealTimers());

  async function pass(seconds: number, each: (second: number) => void = () => {}): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      each(second);
      await new Promise((resolve) => setImmediate(resolve));
      await vi.advanceTimersByTimeAsync(1_000);
    }
  }

  it('lasts as long as this node writes, and ends when it stalls', async () => {
    await pass(20, (bytes) => (group.kept = { open: { marker }, cutting: { marker, bytes } } as never));
    expect(outcome).toBe('waiting');
    await pass(4);
    expect(outcome).toMatch(/no progress for 3000 ms/);
  });

  it('lasts while the other nodes write, and ends when the majority is lost', async () => {
    group.kept = { open: { marker }, cutting: null } as never;
    await pass(20);
    expect(outcome).toBe('waiting');
    group.held = true;
    await pass(5);
    expect(outcome).toMatch(/waiting for a majority/);
  });
});
