import {
  type Bond,
  type Configuration,
  type MemberKey,
  memberKey,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import type { GroupMessage, Memory } from '@smalti/wire';
import { expect, it } from 'vitest';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { MemberMemory } from '../../src/members/member-memory.ts';

const MINUTE = 60_000;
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

/** Four nodes, of which n4 is a learner. Messages arrive immediately, unless a link is cut or a lane is full. */
class Nodes {
  now = 0;
  readonly sent: string[] = [];
  readonly stuck = new Set<string>();
  readonly spared: Name[] = [];
  readonly #cut = new Set<string>();
  readonly #memories = new Map<Name, MemberMemory>();

  constructor(protocol = 2) {
    for (const name of NAMES) {
      const others = NAMES.filter((other) => other !== name);
      const bondTo = (to: Name): Bond => ({ peer: member(to), protocol }) as unknown as Bond;
      this.#memories.set(
        name,
        new MemberMemory(
          {
            self: keyOf(name),
            platform: { clock: { now: () => this.now } } as never,
            consensus: { ...UNINITIALIZED_CONSENSUS, configuration },
          },
          {
            entries: () =>
              others
                .filter((to) => !this.#cut.has([name, to].sort().join()))
                .map((to) => [keyOf(to), bondTo(to)]),
          },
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
    const bond = (to: Name) => ({ peer: member(to), protocol: 2 }) as unknown as Bond;
    this.of(a).sendReport(bond(b));
    this.of(b).sendReport(bond(a));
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
  ])
    expect(() => memory.report(use)).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }));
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

it('sends nothing to a peer with an older protocol, and rejects invalid reports', () => {
  const nodes = new Nodes(1);
  nodes.of('n1').report({ used: 100, limit: 100 });
  expect(nodes.sent).toEqual([]);
  expect(nodes.of('n1').full).toEqual(['n1']);
  expect(memberId(keyOf('n1'))).toBe('n1');
  for (const use of [
    { used: -1, limit: 1 },
    { used: 0, limit: 0 },
    { used: Number.NaN, limit: 1 },
  ]) {
    expect(() => nodes.of('n1').report(use)).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }));
  }
});
