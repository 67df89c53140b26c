import { type Logger, silentLogger, toIndex } from '@smalti/core';
import type { MemoryUse } from '@smalti/raft';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { AnyGroup } from '../../src/machine/node-machine.ts';
import { memoryTrouble, nodeTrouble } from '../../src/memory/kv-memory.ts';
import type { NodeMemoryDeps } from '../../src/memory/node-memory.ts';
import { NodeMemory } from '../../src/memory/node-memory.ts';

const LIMIT = 1_000;
const heap = {
  used: 100,
  lasting: 100,
  limit: 1_600,
  machine: 80_000,
  resident: 0,
  allocated: 0,
  collected: (listener: () => void) => collect(listener),
  collect: () => void asked.push(now),
};
const state = { memory: 0, writtenBytes: 0, gainedBytes: 0, allowHeap: vi.fn() };
let now = 0;
let timer: (() => void) | null;
let onCollected: () => void;
const asked: number[] = [];
let reported: MemoryUse[];
let warned: string[];
let memory: NodeMemory;
let tightest: { voter: string; bytes: number; limit?: number } | null;
let applied: () => void;
let isOnline: boolean;
const activity = { hasSnapshot: false, progressCount: 0 };

function collect(listener: () => void): () => void {
  onCollected = listener;
  return () => {
    onCollected = () => {};
  };
}

const clock = {
  now: () => now,
  setTimer: (_: number, fire: () => void) => {
    timer = fire;
    return { cancel: () => (timer = null) };
  },
};

function make(limit: number | null, scanBacklog?: NodeMemoryDeps['scanBacklog']): NodeMemory {
  const logger: Logger = { ...silentLogger, warn: (text) => warned.push(text) };
  return new NodeMemory({ heap, state, clock, logger, limit, scanBacklog, isOnline: () => isOnline });
}

/** Returns a group that behaves like a one-node Raft group. */
function group(): AnyGroup {
  const full = (): string[] => {
    const last = reported.at(-1);
    return last !== undefined && last.used >= last.limit ? ['n1'] : [];
  };
  const members = {
    report: (use: MemoryUse) => reported.push(use),
    get full() {
      return full();
    },
    get tightest() {
      return tightest;
    },
  };
  async function* advances() {
    for (;;) yield await new Promise<void>((resolve) => (applied = resolve));
  }
  return {
    memory: members,
    when: { advances },
    checkpointActivity: () => ({ ...activity }),
  } as unknown as AnyGroup;
}

beforeEach(() => {
  [now, reported, warned] = [0, [], []];
  asked.length = 0;
  Object.assign(heap, { used: 100, lasting: 100, limit: 1_600, machine: 80_000, resident: 0, allocated: 0 });
  tightest = null;
  isOnline = true;
  activity.hasSnapshot = false;
  Object.assign(state, { memory: 0, writtenBytes: 0, gainedBytes: 0 });
  memory = make(LIMIT);
  memory.serve(group());
});

describe('the memory of a node', () => {
  it('gives the state a sixteenth of the free memory as spare heap', () => {
    expect(state.allowHeap).toHaveBeenLastCalledWith((LIMIT - heap.used) / 16);
    memory.setLimit(heap.used + 32);
    expect(state.allowHeap).toHaveBeenLastCalledWith(2);
    memory.setLimit(heap.used - 32);
    expect(state.allowHeap).toHaveBeenLastCalledWith(0);
  });

  it('reports a new limit at once', () => {
    memory.setLimit(50);
    expect(memory.full).toEqual(['n1']);
    memory.setLimit(null);
    expect(reported.at(-1)).toEqual({ used: 100, limit: 1_200 });
  });

  it('measures growth from the smallest size since the group became full, but not while it catches up', () => {
    const grownAt = (size: number): number => {
      state.memory = size;
      timer?.();
      return memory.grownWhileFull;
    };
    expect(grownAt(100)).toBe(0);
    isOnline = false;
    memory.setLimit(1);
    expect([200, 500].map(grownAt)).toEqual([0, 0]);
    isOnline = true;
    expect([500, 530, 400, 410].map(grownAt)).toEqual([0, 30, 0, 10]);
    memory.setLimit(null);
    expect(grownAt(450)).toBe(0);
  });

  it('does not charge the reserve for writes that arrive after the group became full', () => {
    memory.setLimit(1);
    expect(memory.grownWhileFull).toBe(0);
    Object.assign(state, { memory: 530, writtenBytes: 500 });
    expect(memory.grownWhileFull).toBe(30);
  });

  it('charges what transactions have gained to transactions only', () => {
    memory.setLimit(1);
    expect(memory.grownWhileFull).toBe(0);
    Object.assign(state, { memory: 530, gainedBytes: 500 });
    expect([memory.grownWhileFull, memory.grownInAll]).toEqual([30, { whileFull: 530, whileShort: 530 }]);
  });

  it('measures the growth for ticket holders from seven eighths of the limit', () => {
    const grownAt = (size: number) => {
      state.memory = size;
      tightest = { voter: 'n2', bytes: 800 - size, limit: 800 };
      timer?.();
      return Object.values(memory.grownInAll);
    };
    expect([600, 710, 750].map(grownAt)).toEqual([
      [0, 0],
      [0, 0],
      [0, 40],
    ]);
  });

  it('grows and shrinks with the state, ignoring uncollected garbage', () => {
    state.memory = 600;
    heap.used = 5_000;
    timer?.();
    expect(memory.use).toEqual({ used: 700, limit: LIMIT });
    expect(memory.full).toEqual([]);
    state.memory = 900;
    // The change is reported immediately, without waiting for the next check.
    expect(memory.full).toEqual(['n1']);
    expect(reported.at(-1)).toEqual({ used: 1_000, limit: LIMIT });
    state.memory = 899;
    expect(memory.full).toEqual([]);
  });

  it('is the heap after a full collection, or the current heap if that is smaller', () => {
    state.memory = 500;
    Object.assign(heap, { used: 1_150, lasting: 1_100 });
    onCollected();
    expect(memory.use.used).toBe(1_100);
    expect(memory.full).toEqual(['n1']);
    heap.used = 800;
    timer?.();
    expect(memory.use.used).toBe(800);
    state.memory = 0;
    expect(memory.use.used).toBe(300);
  });

  it('is limited to three quarters of the heap, whatever limit was configured', () => {
    expect(make(null).use.limit).toBe(1_200);
    expect(make(5_000).use.limit).toBe(1_200);
  });

  it('includes long strings, which are outside the heap', () => {
    memory = make(null);
    memory.serve(group());
    state.memory = 59_999;
    heap.used = 100;
    timer?.();
    expect([memory.use, memory.full]).toEqual([{ used: 59_999, limit: 60_000 }, []]);
    state.memory = 60_000;
    timer?.();
    expect(memory.full).toEqual(['n1']);
  });

  it('forces a garbage collection while full, at growing intervals', () => {
    timer?.();
    Object.assign(heap, { used: 1_300, lasting: 1_300 });
    onCollected();
    for (now = 1_000; now < 200_000; now += 200) timer?.();
    expect(asked).toEqual([1_000, 6_000, 16_000, 36_000, 76_000, 136_000, 196_000]);
    Object.assign(heap, { used: 300, lasting: 300 });
    onCollected();
    expect(memory.full).toEqual([]);
    timer?.();
    heap.used = 1_500;
    state.memory = 900;
    now += 200;
    timer?.();
    expect(asked).toHaveLength(8);
  });

  describe('after a collection that finds much more than the state', () => {
    const MIB = 2 ** 20;
    const find = (mib: number): void => {
      Object.assign(heap, { used: mib * MIB, lasting: mib * MIB });
      onCollected();
    };
    const waitUntil = (end: number): void => {
      for (; now <= end; now += 100) timer?.();
    };

    beforeEach(() => {
      Object.assign(heap, { used: 20 * MIB, limit: 400 * MIB, machine: 4_000 * MIB });
      memory = make(100 * MIB);
      memory.serve(group());
    });

    it('does not count the working memory of a script that has ended', () => {
      find(120);
      expect([memory.full, memory.use.used]).toEqual([[], 20 * MIB]);
      waitUntil(2_000);
      find(22);
      waitUntil(30_000);
      expect([asked, memory.use.used]).toEqual([[500], 22 * MIB]);
    });

    it('counts a rise that lasts, and still doubts a further one', () => {
      find(60);
      waitUntil(7_000);
      find(60);
      state.memory = MIB;
      expect([asked, memory.use.used]).toEqual([[500, 3_000, 6_500], 21 * MIB]);
      find(150);
      waitUntil(8_000);
      expect([memory.full, memory.use.used]).toEqual([[], 61 * MIB]);
      waitUntil(16_000);
      expect(memory.full).toEqual(['n1']);
    });

    it('is full at once near the limit of V8', () => {
      find(300);
      expect(memory.full).toEqual(['n1']);
    });
  });

  it('counts a state once that a collection has measured during its load', () => {
    Object.assign(heap, { used: 900, lasting: 900 });
    onCollected();
    state.memory = 800;
    expect(memory.full).toEqual([]);
    expect(reported.at(-1)).toEqual({ used: 900, limit: LIMIT });
  });

  it('reports growth when it is applied, without waiting for the timer', async () => {
    state.memory = 500;
    heap.used = 700;
    applied();
    await vi.waitFor(() => expect(reported.at(-1)).toEqual({ used: 600, limit: LIMIT }), { interval: 1 });
  });

  it('deducts the growth that the report of another voter cannot include yet', () => {
    tightest = { voter: 'n2', bytes: 300 };
    expect(memory.tightest?.bytes).toBe(300);
    state.memory = 200;
    expect(memory.tightest).toEqual({ voter: 'n2', bytes: 100 });
    timer?.();
    expect(memory.tightest?.bytes).toBe(100);
    timer?.();
    expect(memory.tightest?.bytes).toBe(300);
  });

  it('is full when the whole process nears the container limit, until deletes free memory that stays resident', () => {
    memory = make(null);
    memory.serve(group());
    const measure = (figures: { state: number; resident: number; allocated: number }) => {
      state.memory = figures.state;
      Object.assign(heap, { resident: figures.resident, allocated: figures.allocated });
      timer?.();
      return memory.full;
    };
    expect(measure({ state: 30_000, resident: 67_000, allocated: 50_000 })).toEqual([]);
    expect(measure({ state: 31_000, resident: 69_000, allocated: 52_000 })).toEqual(['n1']);
    expect([memory.use, asked.length]).toEqual([{ used: 69_000, limit: 68_000 }, 1]);
    // The deleted data is garbage, so V8 is asked to collect again at once.
    expect(measure({ state: 10_000, resident: 69_000, allocated: 52_000 })).toEqual(['n1']);
    expect(asked).toHaveLength(2);
    expect(measure({ state: 10_000, resident: 69_000, allocated: 31_000 })).toEqual([]);
    expect(measure({ state: 15_000, resident: 69_000, allocated: 36_000 })).toEqual([]);
    // The allocator takes new memory instead of reusing the freed memory.
    expect(measure({ state: 16_000, resident: 70_000, allocated: 37_000 })).toEqual(['n1']);
  });

  it('points to a backlog in the log and in errors, and names its queues only in the log', () => {
    const scan = vi.fn(() => ({ advice: 'job queues hold 9 MiB', largest: 'mails (9 MiB)' }));
    memory = make(LIMIT, scan);
    memory.serve(group());
    state.memory = 2_000;
    timer?.();
    expect(warned).toEqual([expect.stringContaining('The largest queues are mails (9 MiB)')]);
    expect(memoryTrouble(memory)).toMatch(/refused: job queues hold 9 MiB, or give the node more memory$/);
    expect(scan).toHaveBeenCalledOnce();
  });

  describe('that knows the size of its state', () => {
    beforeEach(() => {
      const logger: Logger = { ...silentLogger, warn: (text) => warned.push(text) };
      memory = new NodeMemory({ heap, state, clock, logger, limit: null, knowsStateSize: () => true });
      memory.serve(group());
      Object.assign(heap, { resident: 75_000, allocated: 75_000 });
      state.memory = 10.4;
      timer?.();
    });

    it('reports that size, and advises no deletes for a leak', () => {
      expect(reported.at(-1)).toEqual({ used: 75_000, limit: 68_000, state: 10 });
      expect(warned).toEqual([expect.stringContaining('look for a leak')]);
      expect(warned[0]).not.toContain('delete');
    });

    it('reports a heap that the state has filled, although a leak outside the heap is larger', () => {
      state.memory = 1_100;
      heap.used = heap.lasting = 1_200;
      onCollected();
      expect(reported.at(-1)).toEqual({ used: 1_200, limit: 1_200, state: 1_100 });
    });
  });

  it('logs once a minute that memory is full, and nothing after it is closed', () => {
    state.memory = 2_000;
    for (now of [0, 30_000, 59_999, 60_000]) timer?.();
    expect(warned).toHaveLength(2);
    expect(warned[0]).toContain('--max-memory');
    memory.close();
    expect(timer).toBeNull();
  });
});

it('gives the sizes of a full voter, and not those of another voter', () => {
  const use = { used: 200 * 2 ** 20, limit: 192 * 2 ** 20, state: 2 ** 20 };
  const tightest = { voter: 'n2', bytes: use.limit - use.used, limit: use.limit, use };
  expect(memoryTrouble({ full: ['n2'], tightest })).toMatch(/refused: the data takes 1.0 MiB and the rest/);
  expect(memoryTrouble({ full: ['n1', 'n2'], tightest })).toContain('refused: on n2, the data takes');
  expect(memoryTrouble({ full: ['n3'], tightest })).toContain('refused: delete keys');
});

it('a lasting divergence alarm does not hide a shortage of memory', () => {
  const checkpoints = {
    kept: [],
    open: null,
    cutting: null,
    waiting: null,
    reports: [],
    pruned: toIndex(0),
    diverged: null,
  };
  const status = { trouble: 'alarm', checkpoints: { ...checkpoints, divergenceAlarm: 'alarm' } };
  expect(nodeTrouble(status, { full: ['n1'] })).toContain('no memory left');
  expect(nodeTrouble(status, { full: [] })).toBe('alarm');
});

describe('the memory that a checkpoint keeps', () => {
  const measure = (bytes: number): void => {
    Object.assign(heap, { used: bytes, lasting: bytes });
    onCollected();
  };
  const tick = (): void => {
    now += 200;
    timer?.();
  };

  beforeEach(() => {
    memory.setLimit(null);
    state.memory = 800;
    measure(900);
    activity.hasSnapshot = true;
  });

  it('is reported while memory is short, until two collections after the checkpoint', () => {
    measure(1_000);
    expect(reported.at(-1)).toEqual({ used: 1_000, limit: 1_200 });
    measure(1_250);
    expect([reported.at(-1), warned]).toEqual([{ used: 1_250, limit: 1_200, retained: 350 }, []]);
    tick();
    activity.hasSnapshot = false;
    asked.length = 0;
    tick();
    measure(1_250);
    expect(reported.at(-1)?.retained).toBe(350);
    tick();
    expect(asked).toEqual([400, 600]);
    measure(1_250);
    expect([reported.at(-1)?.retained, warned.length]).toEqual([undefined, 1]);
  });

  it('does not include the growth of the state', () => {
    state.memory += 350;
    measure(1_250);
    expect([reported.at(-1)?.retained, warned.length]).toEqual([undefined, 1]);
  });

  it('counts as lasting once the checkpoint has stalled for ten seconds', () => {
    measure(1_250);
    for (let i = 0; i < 100; i++, activity.progressCount++) tick();
    for (let i = 0; i < 49; i++) tick();
    expect(reported.at(-1)?.retained).toBe(350);
    for (let i = 0; i < 3; i++) tick();
    expect(reported.at(-1)?.retained).toBeUndefined();
  });

  it('is no trouble, unless the voter would be full without it', () => {
    const troubleOf = (bytes: number) =>
      memoryTrouble({ full: ['n1'], tightest: { voter: 'n1', bytes, limit: 1_200, retained: 100 } });
    expect([troubleOf(-99), troubleOf(-100)]).toEqual([null, expect.stringContaining('no memory left')]);
  });
});
