import type { Index, MemberKey, Term } from '@smalti/core';
import type { CheckpointReport, GroupMessage } from '@smalti/wire';
import { describe, expect, it } from 'vitest';
import { BLANK } from '../../src/context/context.ts';
import { Reports } from '../../src/members/member-reports.ts';
import { key } from '../engine/support/members.ts';

const REPEAT_MS = 200;
const NOTHING_CUT: CheckpointReport = { cut: null, format: 0, machine: 3, wanted: 0 as Index, failed: null };

/** The checkpoint reports of a member that follows n2, and the messages that it sends. */
class World {
  term = 2 as Term;
  leader: MemberKey | null = key('n2');
  leads = false;
  connected = true;
  readonly sent: GroupMessage[] = [];
  readonly reports: Reports;

  constructor() {
    const world = this;
    const consensus = {
      ...BLANK,
      get leads() {
        return world.leads;
      },
      get leader() {
        return world.leader;
      },
      get term() {
        return world.term;
      },
    };
    const send = (_: MemberKey, body: GroupMessage): boolean => {
      if (this.connected) this.sent.push(body);
      return this.connected;
    };
    this.reports = new Reports({ consensus, send, wake: () => {} }, REPEAT_MS);
  }
}

describe('a report', () => {
  it('is sent to each leader once per term, and again over a new bond', () => {
    const world = new World();
    const tell = (): number => world.reports.sendIfDue(0, NOTHING_CUT);
    expect([tell(), tell()]).toEqual([Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]);
    expect(world.sent).toEqual([{ type: 'checkpoint-report', ...NOTHING_CUT }]);
    world.reports.bonded(key('n2'));
    tell();
    expect(world.sent).toHaveLength(2);
    // The same leader is re-elected, and has forgotten the reports.
    world.term = 3 as Term;
    tell();
    world.leader = key('n3');
    tell();
    expect(world.sent).toHaveLength(4);
  });

  it('is retried if it could not be sent', () => {
    const world = new World();
    world.connected = false;
    expect(world.reports.sendIfDue(0, NOTHING_CUT)).toBe(REPEAT_MS);
    world.connected = true;
    world.reports.sendIfDue(REPEAT_MS, NOTHING_CUT);
    expect(world.sent).toHaveLength(1);
  });

  it('counts only in its term, and describes the program only while its bond lasts', () => {
    const world = new World();
    const { reports } = world;
    reports.received(key('n3'), NOTHING_CUT);
    expect(reports.get(key('n3'))).toBeNull();
    world.leads = true;
    reports.received(key('n3'), NOTHING_CUT);
    expect([reports.get(key('n3')), reports.present(key('n3'))]).toEqual([NOTHING_CUT, NOTHING_CUT]);
    reports.unbonded(key('n3'));
    expect([reports.get(key('n3')), reports.present(key('n3'))]).toEqual([NOTHING_CUT, null]);
    world.term = 3 as Term;
    expect(reports.get(key('n3'))).toBeNull();
  });
});
