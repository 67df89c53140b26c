import {
  type Bond,
  type Configuration,
  type MemberKey,
  memberKey,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import type { GroupMessage } from '@smalti/wire';
import type { Memory } from '@smalti/wire/internal';
import { describe, expect, it } from 'vitest';
import type { MemoryUse } from '../../src/api/memory.ts';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { memoryShortageAdvice } from '../../src/members/crowding.ts';
import { MemberMemory } from '../../src/members/member-memory.ts';

const MINUTE = 60_000;
const MIB = 2 ** 20;
const NAMES = ['n1', 'n2', 'n3', 'n4'] as const;
type Name = (typeof NAMES)[number];

const member = (name: Name) => ({
  id: toPeerId(name),
  incarnation: toIncarnation('0f'.repeat(16)),
  address: name,
  preference: 'normal' as const,
});
const keyOf = (name: Name): MemberKey => memberKey(member(name).id, member(name).incarnation);
const configuration: Configuration = {
  voters: [member('n1'), member('n2'), member('n3')],
  outgoing: [],
  learners: [member('n4')],
};

/**
 * Four nodes, of which n4 is a learner. Messages arrive immediately, unless a link is cut or a lane is full.
 */
class Nodes {
  now = 0;
  readonly sent: string[] = [];
  readonly stuck = new Set<string>();
  readonly spared: Name[] = [];
  readonly stalled = new Set<MemberKey>();
  readonly consensus = { ...UNINITIALIZED_CONSENSUS, configuration };
  readonly #cut = new Set<string>();
  readonly #memories = new Map<Name, MemberMemory>();

  constructor() {
    for (const name of NAMES) {
      const others = NAMES.filter((other) => other !== name);
      const bondTo = (to: Name): Bond => ({ peer: member(to) }) as unknown as Bond;
      const entries = (): [MemberKey, Bond][] =>
        others.filter((to) => !this.#cut.has([name, to].sort().join())).map((to) => [keyOf(to), bondTo(to)]);
      this.#memories.set(
        name,
        new MemberMemory(
          {
            self: keyOf(name),
            platform: { clock: { now: () => this.now } } as never,
            consensus: this.consensus,
            presences: { stateOf: (key) => ({ stalled: this.stalled.has(key) }) as never },
            wake() {},
          },
          { entries, get: (key) => new Map(entries()).get(key) },
          {
            sendControl: (bond: Bond, body: GroupMessage) => {
              const to = bond.peer.id as string as Name;
              if (this.stuck.has(to)) return false;
              this.sent.push(`${name} ${to}`);
              this.of(to).receive(bondTo(name), body as Memory);
              return true;
            },
          },
          () => this.spared.push(name),
        ),
      );
    }
  }

  of(name: Name): MemberMemory {
    return this.#memories.get(name) as MemberMemory;
  }

  /** The members that each node believes to be at their memory limit. */
  get full(): Record<string, readonly string[]> {
    return Object.fromEntries(NAMES.map((name) => [name, this.of(name).full]));
  }

  cut(a: Name, b: Name): void {
    this.#cut.add([a, b].sort().join());
    this.of(a).unbonded(keyOf(b));
    this.of(b).unbonded(keyOf(a));
  }

  join(a: Name, b: Name): void {
    this.#cut.delete([a, b].sort().join());
    const bond = (to: Name) => ({ peer: member(to) }) as unknown as Bond;
    this.of(a).bonded(bond(b));
    this.of(b).bonded(bond(a));
  }
}

const all = (...names: string[]) => Object.fromEntries(NAMES.map((name) => [name, names]));

it('requires whole numbers, and a limit of at least one byte', () => {
  const memory = new Nodes().of('n1');
  expect(() => memory.report({ used: 0, limit: 1 })).not.toThrow();
  for (const use of [
    { used: 0, limit: 0 },
    { used: -1, limit: 1 },
    { used: 0.5, limit: 1 },
    { used: 0, limit: 1.5 },
    { used: 0, limit: 1, state: -1 },
    { used: 0, limit: 1, state: 0.5 },
    { used: 1, limit: 1, retained: 2 },
  ])
    expect(() => memory.report(use)).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }));
});

it('all members know what a checkpoint keeps, which a disconnected voter does not need', () => {
  const nodes = new Nodes();
  nodes.of('n2').report({ used: 100, limit: 100, retained: 30 });
  expect(nodes.of('n1').tightest).toEqual({ voter: 'n2', bytes: 0, limit: 100, retained: 30 });
  expect([nodes.of('n1').awaitsCheckpoint, nodes.of('n2').awaitsCheckpoint]).toEqual([false, true]);
  nodes.of('n2').report({ used: 100, limit: 100 });
  expect(nodes.of('n1').tightest).toEqual({ voter: 'n2', bytes: 0, limit: 100 });
  nodes.of('n2').report({ used: 100, limit: 100, retained: 30 });
  nodes.cut('n1', 'n2');
  expect(nodes.of('n1').tightest).toEqual({ voter: 'n2', bytes: 30, limit: 100 });
});

it('all members know which voters are full, and learners are ignored', () => {
  const nodes = new Nodes();
  for (const name of NAMES) nodes.of(name).report({ used: 50, limit: 100 });
  expect(nodes.full).toEqual(all());
  nodes.of('n4').report({ used: 100, limit: 100 });
  expect(nodes.full).toEqual(all());
  nodes.of('n2').report({ used: 100, limit: 100 });
  expect(nodes.full).toEqual(all('n2'));
  expect(nodes.of('n3').useOf(keyOf('n2'))).toEqual({ used: 100, limit: 100 });
  nodes.of('n2').report({ used: 99, limit: 100 });
  expect(nodes.full).toEqual(all());
});

it('sends significant changes, and resends them after a full send buffer', () => {
  const nodes = new Nodes();
  nodes.of('n1').report({ used: 5_000, limit: 10_000 });
  expect(nodes.sent).toEqual(['n1 n2', 'n1 n3', 'n1 n4']);
  nodes.sent.length = 0;
  nodes.of('n1').report({ used: 5_100, limit: 10_000 });
  expect(nodes.sent).toEqual([]);
  nodes.stuck.add('n3');
  nodes.of('n1').report({ used: 10_000, limit: 10_000 });
  expect(nodes.of('n3').full).toEqual([]);
  nodes.stuck.clear();
  nodes.of('n1').report({ used: 10_000, limit: 10_000 });
  expect(nodes.of('n3').full).toEqual(['n1']);
});

it('a member that is not connected is known through other peers', () => {
  const nodes = new Nodes();
  for (const name of NAMES) nodes.of(name).report({ used: 50, limit: 100 });
  nodes.now = 20 * MINUTE;
  nodes.cut('n1', 'n2');
  nodes.now += 11 * MINUTE;
  nodes.of('n1').report({ used: 50, limit: 100 });
  nodes.of('n2').report({ used: 100, limit: 100 });
  expect(nodes.full).toEqual(all('n2'));
  nodes.of('n2').report({ used: 60, limit: 100 });
  expect(nodes.full).toEqual(all());
});

it('a disconnected member counts for ten minutes, including the growth since', () => {
  const nodes = new Nodes();
  for (const name of NAMES) nodes.of(name).report({ used: 500, limit: name === 'n3' ? 600 : 1_000 });
  for (const name of ['n1', 'n2', 'n4'] as const) nodes.cut(name, 'n3');
  expect(nodes.of('n1').full).toEqual([]);
  nodes.of('n1').report({ used: 600, limit: 1_000 });
  expect(nodes.of('n1').full).toEqual(['n3']);
  // The node is back, and may have a different limit.
  nodes.of('n3').report({ used: 600, limit: 1_000 });
  nodes.join('n1', 'n3');
  expect(nodes.of('n1').full).toEqual([]);

  nodes.of('n3').report({ used: 1_000, limit: 1_000 });
  nodes.cut('n1', 'n3');
  expect(nodes.of('n1').full).toEqual(['n3']);
  nodes.now += 11 * MINUTE;
  for (const name of ['n1', 'n2', 'n4'] as const) nodes.of(name).report({ used: 600, limit: 1_000 });
  expect(nodes.of('n1').full).toEqual([]);
});

it('frees what it can when it is far above the limit', () => {
  const nodes = new Nodes();
  nodes.of('n1').report({ used: 1_000, limit: 900 });
  nodes.of('n2').report({ used: 999, limit: 900 });
  expect(nodes.spared).toEqual(['n1']);
});

it('rejects invalid reports', () => {
  const nodes = new Nodes();
  for (const use of [
    { used: -1, limit: 1 },
    { used: 0, limit: 0 },
    { used: Number.NaN, limit: 1 },
  ]) {
    expect(() => nodes.of('n1').report(use)).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }));
  }
});

/** Returns a report from sizes in MiB. */
const use = (state: number, rest: number, limit = 120): MemoryUse => ({
  used: (state + rest) * MIB,
  limit: limit * MIB,
  state: state * MIB,
});

describe('a voter whose application takes its memory', () => {
  /** All nodes hold 2 MiB of state, and n3 has a leak that exceeds its limit. */
  function withLeak(): Nodes {
    const nodes = new Nodes();
    for (const name of NAMES) nodes.of(name).report(use(2, name === 'n3' ? 150 : 20));
    return nodes;
  }

  it('stops no write, and is relayed to nobody as full', () => {
    const nodes = withLeak();
    expect(nodes.full).toEqual(all());
    for (const name of NAMES) expect(nodes.of(name).overLimit).toEqual([keyOf('n3')]);
    nodes.cut('n3', 'n4');
    nodes.now += 11 * MINUTE;
    nodes.of('n4').report(use(2, 20));
    expect([nodes.of('n4').useOf(keyOf('n3')), nodes.of('n4').full]).toEqual([null, []]);
  });

  it('lets the state grow to a quarter of its use, and is full from there on', () => {
    const nodes = withLeak();
    expect(nodes.of('n1').tightest).toMatchObject({ voter: 'n3', bytes: 48 * MIB, limit: 50 * MIB });
    nodes.of('n3').report(use(49, 150));
    expect(nodes.full).toEqual(all());
    nodes.of('n3').report(use(50, 150));
    expect(nodes.of('n3').full).toEqual(['n3']);
    nodes.of('n1').report(use(50, 20));
    expect(nodes.of('n1').full).toEqual(['n3']);
  });

  it('is full if the state itself reaches the limit', () => {
    const nodes = withLeak();
    nodes.of('n3').report(use(32, 500, 32));
    expect(nodes.full).toEqual(all('n3'));
  });

  it('is full if it reports no size, as paged nodes do', () => {
    const nodes = withLeak();
    nodes.of('n3').report({ used: 152 * MIB, limit: 120 * MIB });
    expect(nodes.full).toEqual(all('n3'));
    nodes.of('n3').report(use(0, 152));
    expect(nodes.full).toEqual(all());
  });

  it('is judged by its own report, even if a peer relays it as full', () => {
    const nodes = withLeak();
    const bond = { peer: member('n2') } as unknown as Bond;
    nodes
      .of('n1')
      .receive(bond, { type: 'memory', used: 22 * MIB, limit: 120 * MIB, full: [keyOf('n3')] } as Memory);
    expect(nodes.of('n1').full).toEqual([]);
    expect([keyOf('n1'), keyOf('n2'), keyOf('n3')].map((key) => nodes.of('n3').maySucceed(key))).toEqual([
      true,
      true,
      false,
    ]);
    expect(nodes.of('n1').maySucceed(keyOf('n2'))).toBe(false);
  });

  it("is not mistaken for a node that is still loading the leader's large state", () => {
    const nodes = new Nodes();
    Object.assign(nodes.consensus, { leader: keyOf('n1') });
    for (const name of NAMES) nodes.of(name).report(name === 'n3' ? use(0, 125) : use(110, 20, 1_000));
    expect(nodes.full).toEqual(all('n3'));
    for (const name of NAMES) nodes.of(name).report(name === 'n3' ? use(0, 125) : use(1, 129, 1_000));
    expect(nodes.full).toEqual(all());
  });

  it.each<[string, (nodes: Nodes) => void]>([
    ['is disconnected', (nodes) => nodes.cut('n1', 'n2')],
    ['is full', (nodes) => nodes.of('n2').report(use(2, 119))],
    [
      'is stalled',
      (nodes) => {
        nodes.stalled.add(keyOf('n2'));
        nodes.of('n1').update();
      },
    ],
    [
      'is only a learner',
      (nodes) => {
        nodes.consensus.configuration = {
          ...configuration,
          voters: [member('n1'), member('n3')],
          learners: [member('n2')],
        };
      },
    ],
    [
      'is missing from one half of a joint configuration',
      (nodes) => {
        nodes.consensus.configuration = { ...configuration, outgoing: [member('n1'), member('n3')] };
      },
    ],
  ])('is full if another member %s', (_, change) => {
    const nodes = withLeak();
    change(nodes);
    expect(nodes.of('n1').full).toContain('n3');
    expect(nodes.of('n1').overLimit).toEqual([]);
  });

  it('leaves a quorum under its real limits if all voters are crowded', () => {
    const nodes = new Nodes();
    for (const [name, rest] of [
      ['n1', 100],
      ['n2', 110],
      ['n3', 115],
    ] as const)
      nodes.of(name).report(use(2, rest));
    expect(nodes.of('n1').tightest).toMatchObject({ voter: 'n2', bytes: 8 * MIB, limit: 120 * MIB });
  });

  it('counts only with its state once it has disconnected', () => {
    const nodes = withLeak();
    nodes.cut('n1', 'n3');
    nodes.of('n1').report(use(100, 20, 1_000));
    expect(nodes.of('n1').full).toEqual([]);
    nodes.of('n1').report(use(120, 20, 1_000));
    expect(nodes.of('n1').full).toEqual(['n3']);
  });

  it('is not charged with its leak again if it dies before its next report', () => {
    const nodes = withLeak();
    nodes.cut('n1', 'n3');
    nodes.of('n1').report(use(100, 20, 1_000));
    nodes.now += 9 * MINUTE;
    nodes.of('n1').unbonded(keyOf('n3'));
    expect(nodes.of('n1').tightest).toMatchObject({ voter: 'n3', bytes: 20 * MIB });
    nodes.now += 2 * MINUTE;
    nodes.of('n1').update();
    expect(nodes.of('n1').useOf(keyOf('n3'))).toBeNull();
  });

  it.each([
    ['its next process', 'next', []],
    ['the same process', undefined, ['n3']],
  ])('is judged anew only after a restart, when %s replaces its connection', (_, boot, full) => {
    const nodes = withLeak();
    nodes.cut('n1', 'n2');
    nodes.stuck.add('n3');
    nodes.of('n1').bonded({ peer: { ...member('n3'), boot } } as unknown as Bond);
    expect(nodes.of('n1').full).toEqual(full);
  });

  it('is not a healthy voter with a small state, which keeps its whole report when it disconnects', () => {
    const nodes = new Nodes();
    for (const name of NAMES) nodes.of(name).report(use(2, 20, name === 'n3' ? 120 : 1_000));
    expect(nodes.of('n1').tightest).toMatchObject({ voter: 'n3', bytes: 98 * MIB, limit: 120 * MIB });
    nodes.cut('n1', 'n3');
    nodes.of('n1').report(use(100, 20, 1_000));
    expect(nodes.of('n1').full).toEqual(['n3']);
    expect(nodes.of('n1').tightest?.use).toEqual(use(100, 20));
  });

  it('is described by the grown state, and not by its last report, once it has disconnected', () => {
    const nodes = withLeak();
    nodes.cut('n1', 'n3');
    nodes.of('n1').report(use(120, 20, 1_000));
    expect(nodes.of('n1').tightest).toMatchObject({ voter: 'n3', use: use(120, 0) });
  });

  it('does not charge its leak to a disconnected voter', () => {
    const nodes = new Nodes();
    for (const name of NAMES) nodes.of(name).report(use(2, 20, name === 'n3' ? 120 : 1_000));
    nodes.cut('n1', 'n3');
    nodes.of('n1').report(use(2, 400, 1_000));
    expect(nodes.of('n1').full).toEqual([]);
  });
});

it.each([
  [
    use(1, 150),
    "1.0 MiB and the rest of the process 150 MiB, of a limit of 120 MiB; look for a leak in the node's application",
  ],
  [
    use(1, 119),
    "1.0 MiB and the rest of the process 119 MiB, of a limit of 120 MiB; look for a leak in the node's application",
  ],
  [
    use(50, 130),
    "50.0 MiB and the rest of the process 130 MiB, of a limit of 120 MiB; look for a leak in the node's application",
  ],
  [
    use(50, 70),
    "50.0 MiB and the rest of the process 70.0 MiB, of a limit of 120 MiB; look for a leak in the node's application, delete",
  ],
  [use(100, 20), '100 MiB and the rest of the process 20.0 MiB, of a limit of 120 MiB; delete'],
  [use(0, 20), '0 B and the rest of the process 20.0 MiB, of a limit of 120 MiB; write less at once'],
])('advises deleting only if that can help: %o', (report, text) => {
  expect(memoryShortageAdvice(report, 'delete')).toBe(`the data takes ${text}, or give the node more memory`);
});
