import { type CheckpointFormat, DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { NODE_CHECKPOINT_FORMAT as OLD } from '@smalti/core/internal';
import { describe, expect, it } from 'vitest';
import { chooseFormat } from '../../src/checkpoints/format-choice.ts';
import { key } from '../engine/support/members.ts';

type Report = { readonly format: number; readonly convertTo?: string } | null;

const NEW = { version: 2, minBytes: 2048, targetBytes: 4096, maxBytes: OLD.maxBytes };
const UNPAGED = { format: 2 };
const OLDER = { format: 1 };
const paged = (convertTo: string) => ({ format: 2, convertTo });
const partial = (fromKey: string, target = NEW) => ({
  ...target,
  unconverted: { fromKey, minBytes: OLD.minBytes, targetBytes: OLD.targetBytes },
});

/** The members are named n1, n2 and so on. */
function choose(last: CheckpointFormat | null, reports: readonly Report[], explicit?: CheckpointFormat) {
  const own = { format: explicit ?? OLD, isFormatExplicit: explicit !== undefined };
  return chooseFormat(own, last, new Map(reports.map((report, i) => [key(`n${i + 1}`), report])));
}

describe('with the default format, a leader', () => {
  it.each([null, OLD, partial('20'), NEW])('converts nothing if no member pages (last: %j)', (last) => {
    expect(choose(last, [UNPAGED, UNPAGED])).toEqual({ format: last ?? OLD });
  });

  it('starts a new paged group in format 2, without an extra marker', () => {
    expect(choose(null, [UNPAGED, paged('all')])).toEqual({ format: NEW, isStep: false });
  });

  it.each([OLD, partial('20')])('converts as far as the slowest paged member asks (last: %j)', (last) => {
    const reports = [UNPAGED, paged('all'), paged('c0'), paged('b0ff')];
    expect(choose(last, reports)).toEqual({ format: partial('b0ff'), isStep: true });
    expect(choose(last, [UNPAGED, paged('all')])).toEqual({ format: NEW, isStep: true });
  });

  it.each(['10', '20'])('does not move the frontier back, or repeat a step (request: %s)', (request) => {
    expect(choose(partial('20'), [paged(request), paged('30')])).toEqual({ format: partial('20') });
  });

  it('names the incarnation that it waits for if two members share an id', () => {
    const [lost, running] = [key('n1', 1), key('n1', 2)];
    const reports = new Map<typeof lost, Report>().set(running, paged('all')).set(lost, null);
    const { waitsFor } = chooseFormat({ format: OLD, isFormatExplicit: false }, OLD, reports);
    expect(waitsFor).toBe(`${lost}, which has not reported to this leader`);
  });

  it.each([
    [null, 'has not reported'],
    [{ format: 0 }, 'keeps no checkpoints'],
    [OLDER, 'is limited to format 1'],
    [paged('hold'), 'is catching up'],
    [paged('not a key'), 'is catching up'],
    [paged('00'.repeat(1025)), 'is catching up'],
  ])('keeps the last format, and names the member that it waits for (%#)', (report, reason) => {
    const waitsFor = expect.stringContaining(`n2, which ${reason}`);
    for (const last of [OLD, partial('20')])
      expect(choose(last, [paged('30'), report])).toEqual({ format: last, waitsFor });
    expect(choose(NEW, [paged('all'), report])).toEqual({ format: NEW });
  });

  it('keeps smaller sizes, and those that an earlier leader chose', () => {
    const small = DEFAULT_CHECKPOINT_FORMAT;
    expect(choose(small, [paged('all')]).format).toEqual({ ...small, version: 2 });
    const large = { ...OLD, version: 2 };
    expect(choose(partial('20', large), [paged('30')]).format).toEqual(partial('30', large));
  });
});

describe('with an explicit format, a leader', () => {
  it.each([null, OLD, partial('20'), NEW])('always writes version 1 (last: %j)', (last) => {
    expect(choose(last, [paged('all')], OLD)).toEqual({ format: OLD });
  });

  it('writes version 2 only once all members support it, even if none pages', () => {
    expect(choose(null, [UNPAGED, OLDER], NEW).format).toEqual({ ...NEW, version: 1 });
    expect(choose(OLD, [UNPAGED, OLDER], NEW).format).toEqual(OLD);
    expect(choose(OLD, [UNPAGED, UNPAGED], NEW).format).toEqual(NEW);
    expect(choose(OLD, [UNPAGED, paged('20')], NEW).format).toEqual(partial('20'));
  });

  it.each([
    [OLD, { ...NEW, maxBytes: 8192 }],
    [partial('20'), { ...NEW, minBytes: 1024 }],
    [NEW, { ...NEW, minBytes: 1024 }],
  ])('converts everything if its sizes rewrite the whole state anyway (%#)', (last, format) => {
    expect(choose(last, [paged('30')], format).format).toEqual(format);
  });
});
