import type { Index, MemberKey, Term } from '@smalti/core';
import type { GroupMessage } from '@smalti/wire';
import type { CheckpointReport } from '@smalti/wire/internal';
import { describe, expect, it } from 'vitest';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { MemberReports } from '../../src/members/member-reports.ts';
import { key } from '../engine/support/members.ts';

const REPEAT_MS = 200;
const REPORT_WITHOUT_ROOT: CheckpointReport = {
  cut: null,
  format: 0,
  machine: 3,
  wanted: 0 as Index,
  failed: null,
};

/** The checkpoint reports of a member that follows n2, and the messages that it sends. */
class World {
  term = 2 as Term;
  leader: MemberKey | null = key('n2');
  leads = false;
  connected = true;
  readonly sent: GroupMessage[] = [];
  readonly reports: MemberReports;

  constructor() {
    const world = this;
    const consensus = {
      ...UNINITIALIZED_CONSENSUS,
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
    this.reports = new MemberReports({ consensus, send, wake: () => {} }, REPEAT_MS);
  }
}

describe('a report', () => {
  it('is sent to each leader once per term, and again over a new bond', () => {
    const world = new World();
    const sendReport = (): number => world.reports.sendIfDue(0, REPORT_WITHOUT_ROOT);
    expect([sendReport(), sendReport()]).toEqual([Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]);
    expect(world.sent).toEqual([{ type: 'checkpoint-report', ...REPORT_WITHOUT_ROOT }]);
    world.reports.bonded(key('n2'));
    sendReport();
    expect(world.sent).toHaveLength(2);
    // The same leader is re-elected, and has forgotten the reports.
    world.term = 3 as Term;
    sendReport();
    world.leader = key('n3');
    sendReport();
    expect(world.sent).toHaveLength(4);
  });

  it('is retried if it could not be sent', () => {
    const world = new World();
    world.connected = false;
    expect(world.reports.sendIfDue(0, REPORT_WITHOUT_ROOT)).toBe(REPEAT_MS);
    world.connected = true;
    world.reports.sendIfDue(REPEAT_MS, REPORT_WITHOUT_ROOT);
    expect(world.sent).toHaveLength(1);
  });

  it('counts only in its term, and describes the program only while its bond lasts', () => {
    const world = new World();
    const { reports } = world;
    reports.received(key('n3'), REPORT_WITHOUT_ROOT);
    expect(reports.get(key('n3'))).toBeNull();
    world.leads = true;
    reports.received(key('n3'), REPORT_WITHOUT_ROOT);
    expect([reports.get(key('n3')), reports.getCurrent(key('n3'))]).toEqual([
      REPORT_WITHOUT_ROOT,
      REPORT_WITHOUT_ROOT,
    ]);
    reports.unbonded(key('n3'));
    expect([reports.get(key('n3')), reports.getCurrent(key('n3'))]).toEqual([REPORT_WITHOUT_ROOT, null]);
    world.term = 3 as Term;
    expect(reports.get(key('n3'))).toBeNull();
  });
});
