import { describe, expect, it } from 'vitest';
import { describeUnexpectedExit, findExitReason } from '../src/cluster/exits.ts';
import { refusalProblem } from '../src/nemeses/bitflip.ts';

const CORRUPT =
  'smalti: STORAGE_CORRUPT /tmp/n2/wal-0000000001.log, byte 4096: a batch is damaged, and later batches exist.';
const LOG = '{"level":30,"msg":"started"}\n';

describe('a process that exited unexpectedly', () => {
  it('is reported with its reason, and as worse if it gave none', () => {
    const output = `${LOG}smalti: STORAGE_FAILED the disk is gone\n`;
    expect(describeUnexpectedExit('n1', { code: 1, signal: null }, output)).toBe(
      'n1 ended with 1, although no fault should have ended it: smalti: STORAGE_FAILED the disk is gone',
    );
    expect(describeUnexpectedExit('n1', { code: null, signal: 'SIGABRT' }, LOG)).toContain(
      'by SIGABRT without a reason',
    );
    expect(describeUnexpectedExit('n1', { code: 0, signal: null }, LOG)).toContain('with 0 without a reason');
  });

  it('has given no reason if the text is only in a log line, or in the middle of a line', () => {
    expect(findExitReason(LOG)).toBeNull();
    expect(findExitReason('x smalti: STORAGE_FAILED y')).toBeNull();
  });
});

describe('a node that found a flipped bit', () => {
  it('must name the location', () => {
    expect(refusalProblem(CORRUPT, 1, 'wal-0000000001.log', 5_000)).toBeNull();
  });

  it.each([
    ['nothing', null, 1, 5_000],
    ['another code', CORRUPT, 0, 5_000],
    ['no offset', 'smalti: STORAGE_CORRUPT the log is bad', 1, 5_000],
    ['a position after the bit', CORRUPT, 1, 4_000],
    ['a position far before the bit', CORRUPT, 1, 15_000_000],
  ])('and not: %s', (_, reason, code, at) => {
    expect(refusalProblem(reason, code, 'wal-0000000001.log', at)).not.toBeNull();
  });

  it('and not another file', () => {
    expect(refusalProblem(CORRUPT, 1, 'wal-0000000002.log', 5_000)).toContain('another location');
  });
});
