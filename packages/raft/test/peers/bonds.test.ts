import type { Bond, Member, MemberKey, PeerIdentity, Refusal } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { explainOffline, offlineError } from '../../src/api/errors.ts';
import { describeMissingVoters } from '../../src/members/missing-voters.ts';
import { Bonds } from '../../src/peers/bonds.ts';
import { GroupEvents } from '../../src/status/events.ts';
import { GroupWhen } from '../../src/status/when.ts';

const peer = (id: string, address: string) => ({ peer: { id, address } as PeerIdentity }) as Bond;
const refusal = (claimed: string | null, address: string) =>
  ({ code: 'BAD_PROOF', detail: 'another key', address, claimed }) as Refusal;

describe('the reason why a node has no leader', () => {
  it('is the last refusal, except for peers that have since connected', () => {
    const bonds = new Bonds();
    expect(bonds.lastRefusal).toBeNull();
    for (const each of [refusal(null, 'a:1'), refusal('n2', 'b:1'), refusal(null, 'c:1')])
      bonds.refused(each, 1);
    bonds.add(peer('n3', 'c:1'));
    expect(bonds.lastRefusal).toMatchObject({ address: 'b:1' });
    bonds.add(peer('n2', 'b:2'));
    expect(bonds.lastRefusal).toMatchObject({ address: 'a:1' });
    bonds.add(peer('n1', 'a:1'));
    expect(bonds.lastRefusal).toBeNull();
    bonds.refused(refusal('n2', 'x:1'), 2);
    expect(bonds.lastRefusal).toBeNull();
  });

  it('is one item for repeated refusals, and is removed when the node connects', () => {
    const bonds = new Bonds();
    const down = refusal(null, 'c:1');
    for (const at of [5, 6.5, 7]) bonds.refused(down, at);
    // The peer dials from another port each time.
    bonds.refused(refusal('n2', 'b:40001'), 8);
    bonds.refused(refusal('n2', 'b:40002'), 9);
    expect(bonds.refusals).toEqual([
      { ...down, at: 7, times: 3 },
      { ...refusal('n2', 'b:40002'), at: 9, times: 2 },
    ]);
    const back = peer('n3', 'c:1');
    bonds.add(back);
    bonds.remove(back);
    expect(bonds.refusals).toMatchObject([{ claimed: 'n2' }]);
  });

  it('is among the last sixteen, however many there are', () => {
    const bonds = new Bonds();
    for (let at = 1; at <= 20; at++) bonds.refused(refusal(null, `a:${at}`), at);
    expect(bonds.refusals.map(({ at }) => at)).toEqual(Array.from({ length: 16 }, (_, i) => i + 5));
  });

  it('is included in the errors that it causes', async () => {
    const why = explainOffline(refusal('n2', 'b:1'), null);
    expect(offlineError(why)).toMatchObject({ code: 'OFFLINE', cause: { code: 'BAD_PROOF' } });
    expect(offlineError(why).message).toMatch(
      /not sent; not connected to n2 at b:1: BAD_PROOF, another key$/,
    );
    expect(offlineError(explainOffline(null, { why: 'it waits for n2' })).message).toContain(
      'it waits for n2',
    );
    expect(offlineError(null).message).toMatch(/not sent$/);
    const sim = new Simulation();
    const now = { online: false, offlineReason: () => why };
    const when = new GroupWhen(new GroupEvents(), now as never, sim.node('n1').ports.clock);
    const late = when.online({ timeoutMs: 5 }).catch((error: unknown) => error);
    expect(await sim.complete(late)).toMatchObject({ code: 'TIMEOUT', cause: { code: 'BAD_PROOF' } });
    const end = new AbortController();
    const given = when.online({ signal: end.signal }).catch((error: unknown) => error);
    end.abort();
    expect(await sim.complete(given)).toMatchObject({
      code: 'ABORTED',
      message: expect.stringMatching(/; not connected to n2 at b:1/),
    });
  });

  it('can be that too few members are connected, and names the missing ones', () => {
    const member = (id: string) =>
      ({ id, incarnation: id.repeat(32), address: `${id}:1`, preference: 'normal' }) as unknown as Member;
    const [a, b, c, d] = ['a', 'b', 'c', 'd'].map(member) as [Member, Member, Member, Member];
    const absence = (voters: Member[], outgoing: Member[], there: Member[]) => {
      const isThere = (key: MemberKey) => there.map(keyOf).includes(key);
      return describeMissingVoters({ voters, outgoing, learners: [] }, isThere, there);
    };
    const text = '1 of 2 voting members is not a majority, and this node cannot reach b at b:1';
    expect(absence([a, b], [], [a])).toBe(text);
    expect(absence([a, b, c], [], [a, b])).toBeNull();
    expect(absence([a, b], [], [a, { ...b, incarnation: c.incarnation }])).toBe(
      `${text} (it runs on another data directory than the voter's, whose incarnation is ${b.incarnation})`,
    );
    expect(absence([a, { ...b, address: '' }], [], [a])).toMatch(/cannot reach b$/);
    expect(absence([a, b], [a, c, d], [a, b])).toMatch(/^1 of 3 .* cannot reach c at c:1, d at d:1$/);
    expect(explainOffline(refusal('b', 'b:1'), null, text)?.message).toMatch(/b at b:1; not connected to b/);
  });
});
