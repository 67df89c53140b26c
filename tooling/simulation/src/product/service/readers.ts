import type { SmaltiClient } from 'smalti';
import type { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import { MAX_RECOVERY_MS } from '../world.ts';
import { apiOf, checkCaller, identityOf } from './api.ts';
import { RECORD_KEYS, type Selection } from './definition.ts';
import type { Ledger } from './ledger.ts';

/** In a calm cluster, a waiting reader gets a change within this time, even if its node closes. */
const MAX_LIVE_DELAY_MS = 5_000;
/** A client may withhold a live query for this long after each of its first four lost connections. */
const WITHHOLD_MS = [0, 2_000, 4_000, 30_000];
const MAX_WITHHOLD_MS = 120_000;

/** Bounds the backoff that the live queries of one client with one selection share. */
interface Backoff {
  lossCount: number;
  /** The latest time at which the backoff can end. */
  endsAt: number;
}

interface LiveReader {
  readonly app: App;
  readonly selection: Selection;
  /** The last result, or null before the first. */
  text: string | null;
  /** When the reader asked for its next result; infinite while it is busy. */
  waitsSince: number;
  /** The time of the first result on the current connection. */
  answeredAt: number | null;
  readonly backoff: Backoff;
}

/** Runs queries and live queries, and compares their results with the revisions of the ledger. */
export class Readers {
  readonly #cluster: Cluster;
  readonly #ledger: Ledger;
  readonly #live = new Set<LiveReader>();
  readonly #backoffs = new Map<string, Backoff>();
  /** The queries of each process have returned at least this revision. */
  readonly #seen = new Map<App, number>();

  constructor(cluster: Cluster, ledger: Ledger) {
    this.#cluster = cluster;
    this.#ledger = ledger;
  }

  async query(app: App, consistency: 'strong' | 'weak', selection = drawSelection(app)): Promise<void> {
    const { world } = this.#cluster;
    const first = consistency === 'strong' ? this.#ledger.newest : this.#seen.get(app);
    // The first weak read of a process could precede the initial records.
    if (first === undefined) return await this.query(app, 'strong', selection);
    const { options } = identityOf(this.#cluster, app);
    const { caller, text } = await apiOf(app).queries.select(selection, { ...options, consistency });
    checkCaller(this.#cluster, app, caller);
    world.count(`service ${consistency} query`);
    const revision = this.#ledger.findRevision(selection, text, first);
    if (revision !== null) this.#seen.set(app, revision);
    else
      world.fail(
        consistency === 'strong' ? 'linearizable' : 'calls-keep-order',
        `${describe({ app, selection, text })}, which is outdated or was never committed`,
      );
  }

  /**
   * Reads one live query after another, sometimes slowly, until the process closes or the cluster comes to
   * rest.
   */
  async follow(app: App): Promise<void> {
    while (app.isOpen && !app.signal.aborted) {
      const selection = drawSelection(app);
      const key = JSON.stringify([app.id, selection]);
      const backoff = this.#backoffs.get(key) ?? { lossCount: 0, endsAt: 0 };
      this.#backoffs.set(key, backoff);
      const reader = {
        app,
        selection,
        text: null,
        waitsSince: this.#cluster.world.sim.now,
        answeredAt: null,
        backoff,
      };
      this.#live.add(reader);
      const unlisten = app.isMember ? null : this.#countLosses(reader);
      await this.#readResults(reader).finally(() => {
        unlisten?.();
        this.#live.delete(reader);
      });
    }
  }

  /** Checks that no reader of a process has waited too long for a change in a calm cluster. */
  checkDelays(app: App): void {
    for (const reader of this.#live)
      if (reader.app === app && reader.waitsSince < this.#cluster.world.sim.now - MAX_LIVE_DELAY_MS)
        this.#checkFreshness(reader);
  }

  /** Waits until every reader has the result of the newest revision. */
  waitForFinalResults(): Promise<void> {
    return this.#cluster.world.eventually('live-queries-follow', MAX_RECOVERY_MS, () => {
      const stale = [...this.#live].find(
        (each) => each.app.isOpen && this.#predates(each, this.#ledger.newest),
      );
      return stale === undefined ? null : `${describe(stale)}, and misses a change`;
    });
  }

  #countLosses(reader: LiveReader): () => void {
    const client = reader.app.smalti as SmaltiClient;
    const { backoff } = reader;
    let previous = client.connection.state;
    return client.onConnectionChange(({ state }) => {
      reader.answeredAt = null;
      if (state === 'reconnecting' && previous !== state && ++backoff.lossCount >= 2)
        backoff.endsAt =
          this.#cluster.world.sim.now + (WITHHOLD_MS[backoff.lossCount - 1] ?? MAX_WITHHOLD_MS);
      previous = state;
    });
  }

  async #readResults(reader: LiveReader): Promise<void> {
    const [{ world }, { app, selection }] = [this.#cluster, reader];
    const options = { ...identityOf(this.#cluster, app).options, signal: app.signal };
    let revision: number | null = this.#ledger.newest;
    for await (const { caller, text } of apiOf(app).live.select(selection, options)) {
      if (text === reader.text) world.fail('live-queries-follow', `${describe(reader)} twice in a row`);
      reader.text = text;
      reader.answeredAt ??= world.sim.now;
      // A result on a connection that lasts resets the count.
      const since = world.sim.now - MAX_LIVE_DELAY_MS;
      if (reader.answeredAt < since && this.#cluster.calm.isSince(since)) reader.backoff.lossCount = 0;
      reader.waitsSince = Number.POSITIVE_INFINITY;
      revision = this.#ledger.findRevision(selection, text, revision);
      if (revision === null)
        return world.fail(
          'live-queries-follow',
          `${describe(reader)}, which goes back in time or was never committed`,
        );
      checkCaller(this.#cluster, app, caller);
      this.#checkFreshness(reader);
      world.count(`service live result on a ${app.isMember ? 'member' : 'client'}`);
      if (app.random.chance(0.05)) return;
      if (app.random.chance(0.05)) await app.sleep(app.random.between(0, 2 * MAX_LIVE_DELAY_MS), app.signal);
      reader.waitsSince = world.sim.now;
    }
    // A member that was removed, and a client that has given up, are closed a moment later.
    await app.sleep(1);
    if (app.isOpen && !app.signal.aborted)
      world.fail('live-queries-follow', `${describe(reader)}, and has ended`);
  }

  #checkFreshness(reader: LiveReader): void {
    const [{ world, calm }, { app }] = [this.#cluster, reader];
    const since = world.sim.now - MAX_LIVE_DELAY_MS;
    const isDue =
      calm.isSince(since) &&
      app.isOpen &&
      Math.max(app.readyAt, app.backlogUntil, reader.backoff.endsAt) < since;
    if (isDue && this.#predates(reader, this.#ledger.revisionAt(since)))
      world.fail('live-queries-follow', `${describe(reader)}, and misses a change`);
  }

  #predates({ selection, text }: LiveReader, revision: number): boolean {
    return text === null || this.#ledger.findRevision(selection, text, revision) === null;
  }
}

function drawSelection({ random }: App): Selection {
  const [map, place] = [random.pick(['records', 'recent'] as const), random.below(RECORD_KEYS.length - 4)];
  const [from, to] = [RECORD_KEYS[place] as string, RECORD_KEYS[place + 4] as string];
  return random.pick<Selection>([
    { map },
    { map, key: from },
    { map, range: { from, to } },
    { map: 'recent', key: 'last' },
  ]);
}

function describe({ app, selection, text }: Pick<LiveReader, 'app' | 'selection' | 'text'>): string {
  const result = text === null ? 'no result' : `"${text.replaceAll(/ +/g, ' ').slice(0, 200)}"`;
  return `the query ${JSON.stringify(selection)} of ${app.id} has returned ${result}`;
}
