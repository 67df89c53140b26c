import { describe, expect, test } from 'vitest';
import type { Challenge, Open, Prove } from '../../src/building-blocks/transport/index.ts';
import { acceptor, opener, party } from './parties.ts';
import { type ManualLink, SwitchboardHarness } from './switchboard-harness.ts';

/** Simulates a member that dials in and completes its side of the handshake. */
function dialIn(board: SwitchboardHarness, name = 'n2', boot = '1'): ManualLink {
  const link = board.accept();
  const member = opener(party(name, { boot }));
  link.deliver(1, member.start());
  link.deliver(1, member.receive(link.lastSent(1) as Challenge).reply as Prove);
  return link;
}

/** Answers every unanswered ping on the link. */
function answersPings(link: ManualLink, upTo = Number.POSITIVE_INFINITY): void {
  const count = (kind: number, frames: readonly Uint8Array[]) => frames.filter(([of]) => of === kind).length;
  for (let left = Math.min(count(4, link.sent), upTo); left > 0; left--)
    link.events?.frame('control', Uint8Array.of(5, 0));
}

/** Returns the reason with which this side ended the bond on the channel, or null. */
function endedWith(link: ManualLink): string | null {
  const end = link.sent.find(([kind, channel]) => kind === 2 && channel === 1);
  return end === undefined ? null : new TextDecoder().decode(end);
}

/** Makes the dialled peer claim to be n2, without sending a proof. */
function claimIdentity(link: ManualLink, channel = 1): void {
  link.deliver(channel, acceptor(party('n2')).receive(link.lastSent(channel) as Open).reply as Challenge);
}

describe('an impostor at a dialled address that claims the id of a member', () => {
  test('delays that member only briefly when it dials in', async () => {
    const board = new SwitchboardHarness(party('n1'));
    board.group.dial('old:1');
    const stranger = await board.dialled('old:1');
    claimIdentity(stranger);
    expect(dialIn(board).lastSent(1)).toMatchObject({ kind: 'refuse', code: 'ALREADY_BONDED', quiet: true });
    board.clock.advance(1500);
    // The peer has retried meanwhile, as it does when both dials fail.
    expect(dialIn(board).lastSent(1)).toMatchObject({ kind: 'bonded' });
    expect(board.peers).toEqual(['n2']);
    expect(stranger.lastSent(1)).toMatchObject({ kind: 'refuse', code: 'ALREADY_BONDED' });
  });

  test('delays that member only briefly when it is dialled', async () => {
    const board = new SwitchboardHarness(party('n1'));
    board.group.dial('old:1');
    claimIdentity(await board.dialled('old:1'));
    board.group.dial('n2:9000');
    const first = await board.dialled('n2:9000');
    claimIdentity(first);
    expect(first.lastSent(1)).toMatchObject({ kind: 'refuse', code: 'ALREADY_BONDED', quiet: true });
    await board.settle();
    board.clock.advance(2000);
    const second = await board.dialled('n2:9000');
    expect(second).not.toBe(first);
    const member = acceptor(party('n2'));
    second.deliver(1, member.receive(second.lastSent(1) as Open).reply as Challenge);
    second.deliver(1, member.receive(second.lastSent(1) as Prove).reply as Challenge);
    expect(board.peers).toEqual(['n2']);
  });

  test('does not stop redials of that address while the member is bonded through another', async () => {
    const board = new SwitchboardHarness(party('n1'));
    dialIn(board);
    board.group.dial('n3:9000');
    claimIdentity(await board.dialled('n3:9000'));
    await board.settle();
    board.clock.advance(29_000);
    expect(board.links).toHaveLength(1);
    board.clock.advance(1000);
    expect(board.links).toHaveLength(2);
    board.group.dial('n2:9000');
    claimIdentity(await board.dialled('n2:9000'));
    await board.settle();
    board.clock.advance(29_000);
    expect(board.links.filter(({ address }) => address === 'n2:9000')).toHaveLength(1);
  });
});

describe('a second process with the data directory of a bonded member', () => {
  test('gets an authenticated notice that both run, once the first has answered a later ping', async () => {
    const board = new SwitchboardHarness(party('n1'));
    const first = dialIn(board);
    expect(dialIn(board, 'n2', '2').lastSent(1)).toMatchObject({ kind: 'refuse', code: 'ALREADY_BONDED' });
    answersPings(first);
    const second = dialIn(board, 'n2', '2');
    expect(second.lastSent(1)).toMatchObject({ kind: 'bonded' });
    expect(endedWith(second)).toMatch(
      /process 22222222.* has the same identity as .*process 11111111.*stop one/,
    );
    await board.settle();
    expect(board.group.bonds.map(({ peer }) => peer.boot)).toEqual(['1'.repeat(16)]);
    expect(board.events).toEqual(['bonded 1']);
    expect(board.refusals.map(({ code }) => code)).toEqual(['ALREADY_BONDED', 'ALREADY_BONDED']);
    // A third process is treated differently: the first process may have exited since it answered the ping.
    expect(dialIn(board, 'n2', '3').lastSent(1)).toMatchObject({ kind: 'refuse' });
  });

  test('is merely refused if the only traffic may be from a process that has died', async () => {
    const board = new SwitchboardHarness(party('n1'), { pingMs: 2000 });
    const first = dialIn(board);
    board.clock.advance(5000);
    const asked = first.sent.filter(([kind]) => kind === 4).length;
    expect(asked).toBeGreaterThan(0);
    expect(dialIn(board, 'n2', '2').lastSent(1)).toMatchObject({ kind: 'refuse' });
    answersPings(first, asked);
    first.events?.frame('control', Uint8Array.of(1, 1, 9, 9));
    expect(dialIn(board, 'n2', '2').lastSent(1)).toMatchObject({ kind: 'refuse' });
    first.events?.closed('LINK_LOST', 'it is gone');
    const second = dialIn(board, 'n2', '2');
    expect([second.lastSent(1)?.kind, endedWith(second)]).toEqual(['bonded', null]);
    await board.settle();
    expect(board.events).toEqual(['bonded 1', 'unbonded 1', 'bonded 2']);
  });

  test('gets that notice when it is dialled, too', async () => {
    const board = new SwitchboardHarness(party('n1'));
    const first = dialIn(board);
    board.group.dial('copy:1');
    for (const heard of ['refuse', 'prove']) {
      const link = await board.dialled('copy:1');
      const copy = acceptor(party('n2', { boot: '2' }));
      link.deliver(1, copy.receive(link.lastSent(1) as Open).reply as Challenge);
      expect(link.lastSent(1)?.kind).toBe(heard);
      if (heard === 'prove') {
        link.deliver(1, copy.receive(link.lastSent(1) as Prove).reply as Challenge);
        expect(endedWith(link)).toMatch(/process 22222222.* has the same identity as/);
      }
      answersPings(first);
      await board.settle();
      board.clock.advance(30_000);
    }
    expect(board.events).toEqual(['bonded 1']);
  });
});

describe('two nodes that dial each other at once', () => {
  test('keep the dial of the node with the lower key, however late the other is', async () => {
    const board = new SwitchboardHarness(party('n1'));
    board.group.dial('n2:9000');
    const out = await board.dialled('n2:9000');
    const member = acceptor(party('n2'));
    out.deliver(1, member.receive(out.lastSent(1) as Open).reply as Challenge);
    board.clock.advance(4000);
    expect(dialIn(board).lastSent(1)).toMatchObject({ kind: 'refuse', quiet: true });
    out.deliver(1, member.receive(out.lastSent(1) as Prove).reply as Challenge);
    expect(board.peers).toEqual(['n2']);
  });
});

describe('a bond', () => {
  test('emits writable when the rejected message fits, however little was queued', async () => {
    const board = new SwitchboardHarness(party('n1'), { bulkQueueBytes: 1000, maxMessageBytes: 4000 });
    const link = dialIn(board);
    link.events?.frame('control', Uint8Array.of(3, 1));
    const [bond] = board.group.bonds;
    link.waiting.bulk = 400;
    expect(bond?.send('bulk', new Uint8Array(3000))).toBe(false);
    link.events?.drained('bulk');
    await board.settle();
    expect(board.writables).toEqual([]);
    link.waiting.bulk = 0;
    link.events?.drained('bulk');
    link.events?.drained('bulk');
    await board.settle();
    expect(board.writables).toEqual(['bulk']);
    expect(bond?.send('bulk', new Uint8Array(3000))).toBe(true);
  });
});

describe('a link with a member', () => {
  test('answers no handshakes while its queue is full, so a peer that does not read costs no memory', () => {
    const board = new SwitchboardHarness(party('n1'));
    const link = dialIn(board);
    for (let channel = 2; channel < 20; channel++)
      link.events?.frame('control', Uint8Array.of(0, channel, 9, 9));
    const answered = link.sent.length;
    expect(answered).toBeGreaterThan(18);
    link.waiting.control = 65 * 1024 * 1024;
    for (let channel = 20; channel < 99; channel++)
      link.events?.frame('control', Uint8Array.of(0, channel, 9, 9));
    expect(link.sent).toHaveLength(answered);
    link.waiting.control = 0;
    link.deliver(100, opener(party('n2')).start());
    expect(link.lastSent(100)).toMatchObject({ kind: 'challenge' });
    expect(board.peers).toEqual(['n2']);
  });
});

describe('a link that throws', () => {
  const boom = (): never => {
    throw new Error('boom');
  };

  test.each(['send', 'queued', 'received'])(
    'from %s during a keepalive is named once, and ended',
    async (method) => {
      const board = new SwitchboardHarness(party('n1'), { pingMs: 100 });
      const link = Object.assign(dialIn(board), { [method]: boom });
      link.events?.frame('control', Uint8Array.of(4, 0));
      board.clock.advance(300);
      await board.settle();
      expect(board.errors).toEqual([`link.${method} of the transport failed: boom`]);
      expect([link.end, board.peers]).toEqual(['LINK_LOST', []]);
    },
  );

  test.each(['send', 'binding'])('from %s during a handshake is named, and ended', async (method) => {
    const board = new SwitchboardHarness(party('n1'));
    const link = Object.assign(board.accept(), { [method]: boom });
    link.deliver(1, opener(party('n2')).start());
    await board.settle();
    expect(board.errors).toEqual([`link.${method} of the transport failed: boom`]);
    expect([link.end, board.peers]).toEqual(['LINK_LOST', []]);
  });
});
