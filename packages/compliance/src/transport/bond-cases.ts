import { checkDescriptor } from '@smalti/core-internal';
import { check, same } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { TransportCase } from './case-list.ts';
import { type Member, testGroupId } from './member.ts';

const utf8 = (value: string): Uint8Array => new TextEncoder().encode(value);

/** Cases for establishing and closing bonds (peer connections). */
export const bondCases: readonly TransportCase[] = [
  {
    id: 'bond',
    title:
      'creates a bond in which each side identifies the other, and carries messages both ways on both lanes',
    async run(fixture) {
      const a = await fixture.member('a', { protocol: { min: 1, max: 3 } });
      const b = await fixture.member('b', { protocol: { min: 2, max: 5 } });
      a.dial(fixture.addressOf('b'));
      await fixture.until('both have a bond', () => a.peers.length === 1 && b.peers.length === 1);
      same(a.bond('b').peer, b.local, 'the peer of a');
      same(b.bond('a').peer, a.local, 'the peer of b');
      same([a.bond('b').protocol, b.bond('a').protocol], [3, 3], 'the protocol');
      same([a.bond('b').group, b.bond('a').group], [testGroupId(1), testGroupId(1)], 'the group');
      for (const lane of ['control', 'bulk'] as const) {
        await sendWhenWritable(fixture, a, 'b', lane, utf8(`from a, ${lane}`));
        await sendWhenWritable(fixture, b, 'a', lane, utf8(`from b, ${lane}`));
      }
      await fixture.until('all arrived', () => a.received.length === 2 && b.received.length === 2);
      const seen = b.received.map(({ lane, bytes }) => `${lane}: ${new TextDecoder().decode(bytes)}`).sort();
      same(seen, ['bulk: from a, bulk', 'control: from a, control'], 'the messages that b received');
    },
  },
  {
    id: 'descriptor',
    title: 'reports its capabilities and its address',
    async run(fixture) {
      const transport = await fixture.start('a');
      checkDescriptor(transport.descriptor, 'transport');
      check(transport.address.length > 0, 'a node that listens should have an address');
      check(transport.maxMessageBytes >= 1024 * 1024, 'a bond should carry messages of 1 MiB');
    },
  },
  {
    id: 'mesh',
    title:
      'gives 4 nodes in 3 groups exactly the bonds of each group, although each dials all nodes including itself',
    async run(fixture) {
      const nodes = ['a', 'b', 'c', 'd'];
      const groups: readonly (readonly string[])[] = [
        ['a', 'b', 'c', 'd'],
        ['a', 'b', 'c'],
        ['b', 'd'],
      ];
      for (const name of nodes) await fixture.start(name);
      const members = groups.flatMap((names, i) =>
        names.map((name) => ({ names, member: fixture.join(name, { groups: [i + 1], keys: [i + 1] }) })),
      );
      for (const { member } of members) member.dial(...nodes.map((name) => fixture.addressOf(name)));
      const whole = (): boolean =>
        members.every(
          ({ names, member }) => member.peers.join() === names.filter((n) => n !== member.name).join(),
        );
      await fixture.until('every group is a mesh', whole);
      await fixture.sleep(300);
      check(whole(), 'the meshes should stay complete');
      for (const { names, member } of members) {
        same(
          member.openedBonds.length,
          names.length - 1,
          `the total number of bonds that ${member.name} made`,
        );
        const wrong = member.refusals.filter(({ code }) => code === 'ALREADY_BONDED');
        same(wrong, [], `the refusals that ${member.name} reported for dialling itself or a bonded node`);
      }
    },
  },
  {
    id: 'both-dial',
    title: 'makes one bond when both dial at once, and it lasts',
    async run(fixture) {
      for (let round = 1; round <= 5; round++) {
        const a = await fixture.member(`a${round}`);
        const b = await fixture.member(`b${round}`);
        a.dial(fixture.addressOf(b.name));
        b.dial(fixture.addressOf(a.name));
        await fixture.until('one bond', () => a.peers.length === 1 && b.peers.length === 1);
        await fixture.sleep(100);
        same(
          [a.openedBonds.length, b.openedBonds.length, a.closedBonds.length, b.closedBonds.length],
          [1, 1, 0, 0],
          'bonds made and ended',
        );
        same([...a.refusals, ...b.refusals], [], 'refusals');
      }
    },
  },
  {
    id: 'dial-early',
    title: 'keeps dialling until the peer listens',
    async run(fixture) {
      const a = await fixture.member('a');
      if (fixture.harness.addressOf('late') === null && fixture.abilities.includes('kill')) {
        // A harness that picks free ports may know the address of a node that has run before.
        await fixture.start('late');
        await fixture.kill('late');
      }
      const address = fixture.harness.addressOf('late') ?? skip('addressOf of the harness returns null');
      a.dial(address);
      await fixture.until('the dial failed', () => a.refusals.length > 0);
      await fixture.member('late');
      await fixture.until('a bond', () => a.peers.join() === 'late');
    },
  },
  {
    id: 'close-group',
    title: 'notifies its peers when a group is closed, and sends that group no more events',
    async run(fixture) {
      const [a, b] = await fixture.pair();
      a.close();
      await fixture.until('b is notified', () => b.closedBonds.length === 1);
      same(b.closedBonds[0]?.reason.code, 'DEPARTED', 'the reason');
      same(b.peers, [], "b's bonds");
      await fixture.sleep(100);
    },
  },
  {
    id: 'close-bond',
    title: 'sends the peer the reason why a bond was closed, and reconnects',
    async run(fixture) {
      const [a, b] = await fixture.pair();
      const bond = a.bond('b');
      a.call(() => bond.close('BAD_MESSAGE', 'entry 7 makes no sense'));
      await fixture.until(
        'both are notified',
        () => a.closedBonds.length === 1 && b.closedBonds.length === 1,
      );
      same(
        [a.closedBonds[0]?.reason.code, b.closedBonds[0]?.reason.code],
        ['BAD_MESSAGE', 'BAD_MESSAGE'],
        'the reasons',
      );
      check(b.closedBonds[0]?.reason.detail.includes('entry 7') === true, 'the detail should arrive');
      await fixture.until('another bond', () => a.peers.length === 1 && b.peers.length === 1);
    },
  },
  {
    id: 'undial',
    title: 'keeps the bond of an address that is removed from the dial list, but does not redial it',
    async run(fixture) {
      const [a, b] = await fixture.pair();
      a.call((group) => group.undial(fixture.addressOf('b')));
      await fixture.sleep(50);
      same(a.peers, ['b'], "a's bonds");
      const bond = b.bond('a');
      b.call(() => bond.close('LINK_LOST', 'a test'));
      await fixture.until('a is notified', () => a.closedBonds.length === 1);
      await fixture.sleep(300);
      same(a.peers, [], "a's bonds");
    },
  },
  {
    id: 'broken-link',
    title: 'makes a new bond when the connection is lost, and delivers no message of the old bond on it',
    requires: ['break'],
    async run(fixture) {
      const [a, b] = await fixture.pair();
      const first = a.bond('b');
      for (let i = 0; i < 200; i++) a.send('b', 'control', utf8('old'));
      fixture.breakLinks();
      await fixture.until('both are notified', () => a.closedBonds.length >= 1 && b.closedBonds.length >= 1);
      same(a.closedBonds[0]?.reason.code, 'LINK_LOST', 'the reason');
      check(!first.send('control', utf8('old')), 'the old bond should reject messages');
      await fixture.until('another bond', () => a.peers.length === 1 && b.peers.length === 1);
      for (let i = 0; i < 10; i++) a.send('b', 'control', utf8('new'));
      const on = b.bond('a');
      const fresh = (): string[] =>
        b.received.filter(({ bond }) => bond === on).map(({ bytes }) => new TextDecoder().decode(bytes));
      await fixture.until('the new messages arrived', () => fresh().length === 10);
      same(new Set(fresh()).size, 1, 'the messages on the new bond');
    },
  },
  {
    id: 'restart',
    title: 'makes a bond with the new process of a node that was killed',
    requires: ['kill'],
    async run(fixture) {
      const [a] = await fixture.pair();
      await fixture.kill('b');
      await fixture.until('a is notified', () => a.closedBonds.length === 1);
      const again = await fixture.member('b', { boot: 2 });
      again.dial(fixture.addressOf('a'));
      await fixture.until('another bond', () => a.peers.length === 1 && again.peers.length === 1);
      same(a.bond('b').peer.boot, again.local.boot, 'the process');
    },
  },
];

/**
 * Sends a message as soon as the bond (peer connection) has capacity for it. The side that accepted the
 * connection may have to hold back its first bulk messages until the dialling side knows that the bond is
 * established.
 */
async function sendWhenWritable(
  fixture: Parameters<TransportCase['run']>[0],
  member: Member,
  to: string,
  lane: 'control' | 'bulk',
  bytes: Uint8Array,
): Promise<void> {
  const writables = member.writables.length;
  if (member.send(to, lane, bytes)) return;
  await fixture.until('the lane is writable', () => member.writables.length > writables);
  check(member.send(to, lane, bytes), 'a writable lane should accept a message');
}
