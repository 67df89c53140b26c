import type { Connection } from '@smalti/client/internal';
import type { LiveStore } from 'smalti/client';
import type { TestClient } from 'smalti/internal';
import type { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import { MAX_RECOVERY_MS } from '../world.ts';
import { apiOf, checkCaller, identityOf } from './api.ts';
import { RECORD_KEYS, type Selection } from './definition.ts';
import type { Deployment } from './deployment.ts';
import type { Ledger } from './ledger.ts';

/** A node may release a reply after one second. Its clock may run a little fast. */
const MAX_HOLD_MS = 950;
/**
 * Each store of a page selects {@link LAST} with the probability `lastChance`. A low one leaves most stores
 * out of each step. A step of the largest page needs more runs than a node starts at once.
 */
const PAGE_KINDS = [
  { storeCount: 3, lastChance: 0.4 },
  { storeCount: 12, lastChance: 0.1 },
  { storeCount: 20, lastChance: 0.9 },
];
/** Every run of a handler replaces this key with its own value. */
const LAST: Selection = { map: 'recent', key: 'last' };

type SelectStore = LiveStore<{ readonly caller?: string | null; readonly text: string }>;

interface OpenStore {
  readonly selection: Selection;
  readonly store: SelectStore;
  readonly close: () => void;
  /** The connection on which the client has last sent the store's request. */
  epoch: number | null;
  /**
   * True from when the store is withheld or awaits a retry until its next result. No promise covers it then.
   */
  isExcused: boolean;
}

/** Gives each client a page with several stores, and compares the page's results with the ledger. */
export class Pages {
  readonly #cluster: Cluster;
  readonly #pages: Page[] = [];

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Opens and closes stores, and sends commands, until the process closes or the run reaches its checks. */
  async run(app: App): Promise<void> {
    const cluster = this.#cluster;
    const deployment = cluster.deployment as Deployment;
    if (app.isMember || cluster.shape.service?.hasPages !== true || !deployment.offersServiceTo(app)) return;
    const page = new Page(cluster, deployment.ledger, app);
    this.#pages.push(page);
    await Promise.all([
      app.loop(4_000, async () => page.replaceStore()),
      app.loop(
        () => cluster.scalePause(3_000),
        () => app.attemptStrictly(page.sendCommand()),
      ),
    ]);
  }

  /**
   * Checks after the faults that all stores load, and that replies stop being late. A late reply is excused
   * until then. The commands of this check may schedule tasks.
   */
  async checkRecovery(): Promise<void> {
    const { world } = this.#cluster;
    for (const page of this.#pages) {
      await world.eventually('pages-agree', MAX_RECOVERY_MS, () => page.describeEmptyStore());
      await world.eventually('pages-show-own-writes', MAX_RECOVERY_MS, () => page.tryTimelyCommand());
    }
  }

  /** Waits until every page shows the newest revision. */
  waitForFinalViews(): Promise<void> {
    return this.#cluster.world.eventually(
      'pages-agree',
      MAX_RECOVERY_MS,
      () => this.#pages.map((page) => page.describeLag()).find((text) => text !== null) ?? null,
    );
  }
}

class Page {
  readonly #cluster: Cluster;
  readonly #ledger: Ledger;
  readonly #app: App;
  readonly #connection: Connection;
  readonly #stores = new Set<OpenStore>();
  /** The stores by their encoded queries, which their retries use again. */
  readonly #byQuery = new WeakMap<Uint8Array, OpenStore>();
  /** The store whose first listener is being added. */
  #opening: OpenStore | null = null;
  #openedCount = 0;
  readonly #lastChance: number;
  /** The page has shown at least this revision. */
  #revision = 0;
  #epoch = -1;
  #connectedAt = 0;

  constructor(cluster: Cluster, ledger: Ledger, app: App) {
    this.#cluster = cluster;
    this.#ledger = ledger;
    this.#app = app;
    this.#connection = (cluster.hostOf(app) as TestClient).process?.connection as Connection;
    const { storeCount, lastChance } = app.random.pick(PAGE_KINDS);
    this.#lastChance = lastChance;
    this.#observeSubscriptions();
    for (let left = storeCount; left > 0; left--) this.#openStore();
    app.signal.addEventListener('abort', () => {
      for (const { close } of this.#stores) close();
    });
  }

  replaceStore(): void {
    this.#app.random.pick([...this.#stores]).close();
    this.#openStore();
  }

  /**
   * Sends a command, and checks that the page shows it when the call resolves. Returns false if the command
   * was rejected, or if its reply may be late.
   */
  async sendCommand(): Promise<boolean> {
    const [{ world, deployment }, ledger, app] = [this.#cluster, this.#ledger, this.#app];
    const call = ledger.beginCall(identityOf(this.#cluster, app).caller, deployment?.hasSwitched !== true);
    const [earlierStores, calledAt, first, epoch] = [
      [...this.#stores],
      world.sim.now,
      ledger.newest,
      this.#connection.epoch,
    ];
    let value: string;
    try {
      value = (await apiOf(app).commands.change(call.id)) as string;
    } catch (error) {
      // The other callers check rejections.
      if ((error as { code?: string }).code === 'REJECTED') return false;
      throw error;
    }
    const own = ledger.findRevision(LAST, value, first);
    if (own === null) {
      world.fail('one-run-takes-effect', `no committed run has returned "${value}"`);
      return false;
    }
    // A node starts to hold the reply after the command was applied, and after this connection began.
    const heldSince = world.sim.now - MAX_HOLD_MS;
    const mayBeLate =
      Math.max(calledAt, this.#connectedAt) <= heldSince && ledger.revisionAt(heldSince) >= own;
    if (mayBeLate) {
      world.count('service page with a late reply');
      return false;
    }
    const loading = earlierStores.find(
      (each) => this.#stores.has(each) && !each.isExcused && each.store.getSnapshot().isLoading,
    );
    if (loading !== undefined || this.#findRevision(own) === null)
      world.fail(
        'pages-show-own-writes',
        `call ${call.id} has returned "${value}", but ${loading ? `a store of ${app.id} is loading` : this.#describe()}`,
      );
    world.count(`service page that shows its ${epoch === this.#connection.epoch ? 'own' : 'resent'} command`);
    return true;
  }

  /** Opens a store and sends a command. Returns null if the page is closed, or the reply is not late. */
  async tryTimelyCommand(): Promise<string | null> {
    const app = this.#app;
    if (!app.isOpen) return null;
    this.replaceStore();
    return (await app.attempt(this.sendCommand())) ? null : `each reply to ${app.id} is late or a failure`;
  }

  /** Returns null if the page is closed, or has data in every store. */
  describeEmptyStore(): string | null {
    const empty = [...this.#stores].find(({ store }) => store.getSnapshot().data === undefined);
    if (!this.#app.isOpen || empty === undefined) return null;
    return `the store ${JSON.stringify(empty.selection)} of ${this.#app.id} has no data`;
  }

  /** Returns null if the page is closed, or shows the newest revision in every store. */
  describeLag(): string | null {
    if (!this.#app.isOpen || this.#findRevision(this.#ledger.newest) !== null)
      return this.describeEmptyStore();
    return `${this.#describe()}, and misses a change`;
  }

  #openStore(): void {
    // The number makes the query differ from all others, with which it would share a store or a backoff.
    const selection = { ...drawSelection(this.#app, this.#lastChance), number: ++this.#openedCount };
    const { stores } = this.#app.smalti as unknown as { stores: { select(input: Selection): SelectStore } };
    const close = (): void => {
      this.#stores.delete(open);
      unsubscribe();
    };
    const open: OpenStore = {
      selection,
      store: stores.select(selection),
      close,
      epoch: null,
      isExcused: false,
    };
    this.#stores.add(open);
    this.#opening = open;
    const unsubscribe = open.store.subscribe(() => this.#checkView());
    this.#opening = null;
  }

  /** Finds out exactly which stores the client withholds or retries, and when it connects. */
  #observeSubscriptions(): void {
    const connection = this.#connection;
    const { subscriptions, link } = connection;
    const [add, sendDue] = [subscriptions.add.bind(subscriptions), subscriptions.sendDue.bind(subscriptions)];
    subscriptions.add = (subscription) => {
      const { query } = subscription;
      const open = query && (this.#opening ?? this.#byQuery.get(query));
      if (query === undefined || open === undefined) return add(subscription);
      this.#byQuery.set(query, open);
      return add({
        query,
        request() {
          open.epoch = connection.epoch;
          return subscription.request();
        },
        receive(reply) {
          open.isExcused = false;
          subscription.receive(reply);
        },
        fail(error) {
          open.isExcused = true;
          subscription.fail(error);
        },
      });
    };
    subscriptions.sendDue = () => {
      sendDue();
      if (!link.isUp || this.#epoch === connection.epoch) return;
      [this.#epoch, this.#connectedAt] = [connection.epoch, this.#cluster.world.sim.now];
      for (const open of this.#stores) open.isExcused ||= open.epoch !== connection.epoch;
    };
  }

  /** The stores that have a result, and that the promises cover. */
  get #shown(): { selection: Selection; text: string }[] {
    return [...this.#stores].flatMap(({ selection, store, isExcused }) => {
      const { data } = store.getSnapshot();
      return isExcused || data === undefined ? [] : [{ selection, text: data.text }];
    });
  }

  #checkView(): void {
    const { world } = this.#cluster;
    for (const { store } of this.#stores)
      checkCaller(this.#cluster, this.#app, store.getSnapshot().data?.caller);
    const revision = this.#findRevision(this.#revision);
    if (revision === null) world.fail('pages-agree', `${this.#describe()}, which was never one state`);
    else if (revision > this.#revision) {
      this.#revision = revision;
      world.count('service page with a new view');
    }
  }

  /** Returns the first revision from `first` on that has all results of the page, or null. */
  #findRevision(first: number): number | null {
    let revision = first;
    for (const { selection, text } of this.#shown) {
      const next = this.#ledger.findRevision(selection, text, revision);
      if (next === null) return null;
      revision = next;
    }
    return revision === first ? first : this.#findRevision(revision);
  }

  #describe(): string {
    const revisions = this.#shown.map(
      ({ selection, text }) => this.#ledger.findRevision(selection, text, this.#revision) ?? 'an earlier one',
    );
    return `the stores of ${this.#app.id} fit these revisions from ${this.#revision} on: ${revisions.join(', ')}`;
  }
}

function drawSelection({ random }: App, lastChance: number): Selection {
  if (random.chance(lastChance)) return LAST;
  const place = random.below(RECORD_KEYS.length - 32);
  const range = { from: RECORD_KEYS[place] as string, to: RECORD_KEYS[place + 32] as string };
  return random.pick<Selection>([
    { map: 'records', range },
    { map: 'records', key: range.from },
    { map: 'recent' },
  ]);
}
