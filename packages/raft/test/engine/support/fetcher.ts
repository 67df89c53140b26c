import type { Anchor, Entry, Index } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import type { Effect, Input } from '../../../src/engine/io.ts';
import { decodeEntryConfiguration } from '../../../src/engine/log/log.ts';
import type { TestNode } from './test-node.ts';
import { must } from './violation.ts';

/** A fetcher's access to its node's engine. */
export interface FetcherPort {
  readonly node: TestNode;
  /** Disks that can be reached now, any of which may hold a deposed leader's entries. */
  sources(): readonly TestNode[];
  input(input: Input): readonly Effect[];
  /** The committed entries, from which checkpoints are built. */
  readonly committed: readonly Entry[];
}

/**
 * A naive sync strategy for engine tests. It offers any entries that a reachable disk holds or once held,
 * including truncated ones, and relies on the engine to reject them. It installs the announced checkpoint
 * when it must, and sometimes when it need not. It finishes when the engine allows.
 */
export class Fetcher {
  readonly refusals: string[] = [];
  readonly #port: FetcherPort;
  readonly #random: SimRandom;
  readonly #sessionNumber: number;
  /**
   * The checkpoints that this fetcher began to fetch. They may be installed even if newer ones have been
   * announced.
   */
  readonly #anchors: Anchor[] = [];
  installs = 0;

  constructor(port: FetcherPort, sessionNumber: number) {
    this.#port = port;
    this.#sessionNumber = sessionNumber;
    this.#random = new SimRandom(`fetcher ${port.node.name} ${port.node.boot} ${sessionNumber}`);
  }

  /** Makes one attempt. Returns false when the session has ended. */
  step(): boolean {
    const session = this.#port.node.engine.session;
    if (session === null || session.sessionNumber !== this.#sessionNumber) return false;
    const { view } = this.#port.node.engine;
    const { end } = session;
    // Sometimes ask to finish the sync session too early.
    const durable = view.durable >= end.index;
    if (durable || this.#random.chance(0.2)) {
      this.#askEngine({ type: 'session-commit', sessionNumber: this.#sessionNumber, at: end });
      const at = session.anchor !== null && this.#random.chance(0.2) ? end : view.last;
      if (this.#askEngine({ type: 'session-finish', sessionNumber: this.#sessionNumber, at })) {
        must(durable, `the ${this.#port.node.name} sync session finished before ${end.index} is on its disk`);
        return false;
      }
    }
    if (this.#install()) return true;
    const entries = this.#fetch(end.index);
    if (entries.length === 0) return true;
    if (this.#random.chance(0.1)) {
      const late = this.#askEngine({
        type: 'session-append',
        sessionNumber: this.#sessionNumber - 1,
        entries,
      });
      must(!late, `session ${this.#sessionNumber - 1} of ${this.#port.node.name} is over, and still writes`);
    }
    this.#askEngine({ type: 'session-append', sessionNumber: this.#sessionNumber, entries });
    return true;
  }

  /** Returns true if the fetcher asked the engine to install a checkpoint. */
  #install(): boolean {
    const { node, committed } = this.#port;
    const { session } = node.engine;
    const { anchor } = session ?? {};
    if (anchor === null || anchor === undefined) return false;
    if (!this.#anchors.some(({ root }) => root === anchor.root)) this.#anchors.push(anchor);
    if (!this.#random.chance(session?.mustInstall === true ? 0.7 : 0.1)) return false;
    const chosen = this.#random.pick(this.#anchors);
    const inForce = committed
      .slice(0, chosen.at.index)
      .findLast((entry) => decodeEntryConfiguration(entry) !== null);
    if (inForce === undefined) return false;
    const { stamp } = committed[chosen.at.index - 1] ?? inForce;
    const before = node.disk.anchor;
    if (node.engine.mayInstall(this.#sessionNumber, chosen) === null) node.disk.anchor = chosen;
    const what = { sessionNumber: this.#sessionNumber, anchor: chosen, configuration: inForce, stamp };
    if (this.#askEngine({ type: 'session-install', ...what })) this.installs += 1;
    else must(node.disk.anchor === before, `the session of ${node.name} may install, and is refused`);
    return true;
  }

  /** Returns a few entries from some source, sometimes starting a little before the first missing one. */
  #fetch(end: Index): readonly Entry[] {
    const sources = this.#port.sources();
    if (sources.length === 0) return [];
    const { disk } = this.#random.pick(sources);
    const entries = this.#random.pick([disk.durable, ...disk.logsBeforeTruncation]);
    const first = Math.max(1, end + 1 - (this.#random.chance(0.2) ? 2 : 0));
    if (first <= disk.base) return [];
    return entries.slice(first - 1, first - 1 + 1 + this.#random.below(6));
  }

  /** Returns true if the engine granted the request. */
  #askEngine(input: Input): boolean {
    const answer = this.#port.input(input).find((effect) => effect.type === 'session-answer');
    if (answer === undefined) throw new Error('a request of a session has no answer');
    if (answer.refusal !== null) this.refusals.push(answer.refusal);
    return answer.refusal === null;
  }
}
