import type { CatchUpReport, ClusterView, MemberView } from '@smalti/node/internal/view';
import { showActions } from './action-bar.ts';
import { nodeActions } from './actions.ts';
import { make, setText } from './dom.ts';
import { count, duration, formatSyncAmount, list, milliseconds, pluralize } from './format.ts';
import { formatBytes } from './format-bytes.ts';
import { conditionOf, logEndOf, type NodeCondition } from './health.ts';

/** A gauge turns red when its usage reaches this fraction. */
const ALARM_SHARE = 0.9;
/** The maximum speed of the animated strip that depicts a node's log, in pixels per second. */
const MAX_PIXELS_PER_SECOND = 90;

/** A line of text with a resource's usage, and a bar that shows the share in use. */
class Gauge {
  readonly #barFill = make('span');
  readonly #text = make('span');
  readonly element: HTMLElement;

  constructor(title: string) {
    const bar = make('span', { class: 'bar', 'aria-hidden': 'true' }, this.#barFill);
    this.element = make('p', { class: 'gauge' }, make('span', {}, title), bar, this.#text);
  }

  show(use: readonly [share: number, text: string] | null | undefined): void {
    this.element.hidden = use == null;
    const [share, text] = use ?? [0, ''];
    this.element.classList.toggle('problem', share >= ALARM_SHARE);
    this.#barFill.style.width = `${Math.min(100, Math.ceil(share * 100))}%`;
    setText(this.#text, text);
  }
}

/** The row of one node, with its name, log position and actions. */
export class NodeRow {
  readonly #nameHeading = make('h3');
  readonly #conditionLabel = make('span', { class: 'does' });
  readonly #logFill = make('span', { class: 'laid' });
  readonly #logStrip = make('span', { class: 'strip', 'aria-hidden': 'true' }, this.#logFill);
  readonly #positionLabel = make('span', { class: 'position' });
  readonly #factsLine = make('p', { class: 'facts quiet' });
  readonly #catchUpBar = make('progress', { max: '1' });
  readonly #progressLine = make('p');
  readonly #catchUpPanel = make(
    'div',
    { class: 'catch-up', hidden: '' },
    this.#catchUpBar,
    this.#progressLine,
  );
  readonly #troubleLine = make('p', { class: 'problem', hidden: '' });
  readonly #actionBar = make('p', { class: 'actions' });
  readonly #memoryGauge = new Gauge('Memory');
  readonly #diskGauge = new Gauge('Disk');
  readonly element = make(
    'li',
    {},
    make(
      'div',
      {},
      make(
        'div',
        { class: 'who' },
        make('span', { class: 'tile', 'aria-hidden': 'true' }),
        this.#nameHeading,
        this.#conditionLabel,
      ),
      this.#memoryGauge.element,
      this.#diskGauge.element,
    ),
    make(
      'div',
      {},
      make('div', { class: 'log' }, this.#logStrip, this.#positionLabel),
      make('div', { class: 'below' }, this.#factsLine, this.#actionBar),
      this.#catchUpPanel,
      this.#troubleLine,
    ),
  );
  #scrolledPixels = 0;
  #lastLogEnd: number | null = null;

  /**
   * Updates the row.
   *
   * @param lacks the number of entries by which the node lags.
   * @param left is called when the node that serves this page is killed or paused.
   */
  show(view: ClusterView, member: MemberView, lacks: number, left: () => void): void {
    const condition = conditionOf(view, member);
    const { id, role, report } = member;
    this.element.dataset.condition = condition;
    setText(this.#nameHeading, id);
    setText(this.#conditionLabel, role === 'learner' ? `${condition}, does not vote` : condition);
    const end = logEndOf(view, member);
    this.#showLog(end, lacks);
    const behind = lacks === 0 ? [] : [`${count(lacks)} ${lacks === 1 ? 'entry' : 'entries'} behind`];
    const last = condition === 'killed' ? undefined : report?.lastCatchUp;
    const caughtUp =
      last === undefined ? [] : [`last catch-up: ${last.strategy}, ${formatBytes(last.bytes)}`];
    setText(this.#factsLine, [...behind, ...describeNode(view, member, condition), ...caughtUp].join(' · '));
    this.#showCatchUp(id, condition === 'killed' ? null : (report?.catchUp ?? null));
    const { memory, disk } = report ?? {};
    this.#memoryGauge.show(
      memory && [memory.used / memory.limit, `${formatBytes(memory.used)} of ${formatBytes(memory.limit)}`],
    );
    this.#diskGauge.show(
      disk && [1 - disk.free / disk.total, `${formatBytes(disk.used)}, ${formatBytes(disk.free)} free`],
    );
    this.#troubleLine.hidden = report?.trouble == null;
    setText(this.#troubleLine, report?.trouble ?? '');
    showActions(this.#actionBar, nodeActions(view, member, condition, left), id);
  }

  #showLog(end: number | null, lacks: number): void {
    // The scale is logarithmic, so that a lag of a hundred entries is visible and one of ten million fits.
    const gap = end === null ? 1 : lacks === 0 ? 0 : Math.min(0.8, Math.log10(lacks) / 9);
    this.#logFill.style.width = `${Math.round((1 - gap) * 1_000) / 10}%`;
    const grown = this.#lastLogEnd === null || end === null ? 0 : Math.max(0, end - this.#lastLogEnd);
    this.#lastLogEnd = end;
    this.#scrolledPixels += Math.min(MAX_PIXELS_PER_SECOND, Math.round(12 * Math.log2(1 + grown)));
    this.#logFill.style.backgroundPositionX = `${-this.#scrolledPixels}px`;
    setText(this.#positionLabel, end === null ? 'position unknown' : `entry ${count(end)}`);
  }

  #showCatchUp(id: string, session: CatchUpReport | null): void {
    this.#catchUpPanel.hidden = session === null;
    if (session === null) return;
    const { bytesDone, bytesTotal, outcome } = session;
    this.#catchUpBar.setAttribute('aria-label', `${id} is catching up`);
    if (outcome === 'done') this.#catchUpBar.value = 1;
    else if (bytesTotal === null || bytesTotal === 0) this.#catchUpBar.removeAttribute('value');
    else this.#catchUpBar.value = Math.min(1, bytesDone / bytesTotal);
    setText(this.#progressLine, formatProgress(session));
  }
}

function describeNode(
  view: ClusterView,
  { id, incarnation, report }: MemberView,
  condition: NodeCondition,
): string[] {
  if (report === null) {
    const known = view.members.flatMap((member) => member.report?.followers ?? []);
    const { heardMs = null, match } =
      known.find((each) => each.id === id && each.incarnation === incarnation) ?? {};
    // A leader that has never had an answer counts from its election.
    return heardMs === null ? [] : [`no contact for ${match ? '' : 'at least '}${duration(heardMs)}`];
  }
  const { ledMs, keys } = report;
  const leader = view.members.find((member) => member.report?.role === 'leader')?.report;
  const away = leader?.roundTrips[id];
  const first =
    condition === 'leader' && ledMs !== null
      ? [`for ${duration(ledMs)}`]
      : away === undefined
        ? []
        : [`${milliseconds(away)} ms from the leader`];
  return [...first, ...(view.machine === undefined ? [pluralize(keys, 'key')] : [])];
}

function formatProgress(session: CatchUpReport): string {
  const { phase, bytesDone, bytesTotal, partsReused, peers, sources, leftMs, tookMs, outcome } = session;
  const strategy = session.chosenStrategy ?? session.strategy;
  const from = Object.entries(sources).map(
    ([peer, items]) => `${formatSyncAmount(items, strategy)} from ${peer}`,
  );
  const had = from.length === 0 ? '' : `: ${list(from)}`;
  if (outcome === 'done') return `caught up in ${duration(tookMs)}${had}`;
  if (outcome !== null) return `${outcome} after ${duration(tookMs)}${had}`;
  const of = bytesTotal === null ? '' : ` of ${formatBytes(bytesTotal)}`;
  const parts = [
    `${strategy}: ${phase}, ${formatBytes(bytesDone)}${of}`,
    ...(peers.length === 0 ? [] : [`fetching from ${list(peers)}`]),
    ...(from.length === 0 ? [] : [list(from)]),
    ...(partsReused === 0 ? [] : [`${count(partsReused)} chunks reused`]),
    ...(leftMs === null ? [] : [`${duration(leftMs)} left`]),
  ];
  return parts.join(' · ');
}
