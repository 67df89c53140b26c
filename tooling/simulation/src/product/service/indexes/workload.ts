import { type RejectCommand, SmaltiError } from '@smalti/core';
import { type ServiceHooks, serviceOf } from '@smalti/core-internal';
import { App, isNotApplied } from '../../app.ts';
import { type Cluster, memberOf } from '../../cluster.ts';
import type { Fault, RunningWorkload, Workload } from '../../plan.ts';
import { waitForAllMembers } from '../../recovery.ts';
import { MAX_RECOVERY_MS } from '../../world.ts';
import { apiOf, hasServiceApi, identityOf } from '../api.ts';
import type { Deployment } from '../deployment.ts';
import { DEFINITIONS } from './draws.ts';
import { decodeSecret, describe, type IndexedReplicas } from './indexed-replicas.ts';
import { Lists } from './lists.ts';
import { dropKey, findIndex } from './logged-indexes.ts';
import { upgradeAll, waitForIndexes } from './recovery.ts';
import { Answer, answerByScan, answerOfIndex, type Read } from './scan.ts';

const READERS = ['command', 'scheduled command', 'query', 'live query'];
/** The checks within the replicas decide whether these rejections are right. */
const EXPECTED_REASONS = ['duplicate', 'index-not-ready', 'REFUSED'];

/** Only a thorough run must reach these situations. */
export const RARE_INDEX_SITUATIONS = [
  'index build that waits for memory',
  'index with a new unique value during its build',
  'index page with an older plain cursor',
  'index page that refuses its plain cursor',
];
/** The archive seeds of a thorough run must reach these situations. */
export const RESTORED_INDEX_SITUATIONS = [
  'index stamped by a restore',
  'index distrusted by a restore',
  'index rebuilt after a restore',
  'index seed with a recovery',
];

/** Edits and reads the cards, and drops their indexes. It runs beside the workload of the service. */
export const INDEX_WORKLOAD: Workload = {
  situations: [
    ...READERS.flatMap((each) => [`answer to a ${each}`, `not ready for a ${each}`]),
    ...['list', 'page', 'walk', 'count', 'get'].map((each) => `answer of ${each}`),
    'answer by a sort',
    'page between two cursors',
    ...['after', 'before'].map((each) => `page with a filter ${each} a cursor`),
    'page that stops without a row',
    'list of three filtered pages',
    'page that refuses its opaque cursor',
    'result that outlasts a write',
    'added to a filled map',
    'build in several steps',
    'made unique',
    'dropped',
    'without its uniqueness',
    'rebuilt',
    'kept by a leader that lacks it',
    'bypassed by an older leader',
    'rejection of a duplicate',
    'with a uniqueness that its leader lacks',
    'with an older duplicate',
  ].map((each) => `index ${each}`),
  create: (cluster) => new CardUsers(cluster),
};

/**
 * A member is rolled back to the older release, and leads. Often, another member then restarts from a
 * checkpoint of that term. The rebuild afterwards may meet full memory.
 */
export const OLDER_LEADER: Fault = {
  suits: ({ service, durable }) => service?.indexLimits !== undefined && durable > 0,
  async inject(cluster) {
    const [{ random }, deployment] = [cluster.world, cluster.deployment as Deployment];
    if (!deployment.hasSwitched) return false;
    return await cluster.withHosts(cluster.durable, 1, async ([node]) => {
      if (node === undefined) return;
      deployment.indexes?.rollbacks.add(node.id);
      cluster.crash(node);
      await cluster.start(node);
      await cluster.holdUntil(5_000, () => node.process?.member.online === true);
      const { members } = memberOf(cluster.leader)?.group ?? {};
      members?.transfer(node.id).catch(() => {});
      await cluster.hold(2_000, 6_000);
      if (random.chance(0.5)) {
        memberOf(cluster.leader)
          ?.group.checkpoints.take()
          .catch(() => {});
        await cluster.hold(1_000, 2_000);
        await cluster.withHosts(cluster.durable, 1, async ([other]) => {
          if (other === undefined) return;
          cluster.crash(other);
          await cluster.start(other);
        });
      }
      if (random.chance(0.2)) return;
      cluster.crash(node);
      await cluster.start(node);
      if (!cluster.shape.hasMemoryLimit || random.chance(0.3)) return;
      const free = cluster.fillMemory(cluster.durable);
      await cluster.hold(3_000, 6_000);
      free();
    });
  },
};

class CardUsers implements RunningWorkload {
  readonly #cluster: Cluster;
  readonly #deployment: Deployment;
  readonly #indexes: IndexedReplicas;
  readonly #lists: Lists;
  readonly #followers = new Set<{ readonly app: App; readonly read: Read; answer: string | null }>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#deployment = cluster.deployment as Deployment;
    this.#indexes = this.#deployment.indexes as IndexedReplicas;
    this.#lists = new Lists(cluster, this.#indexes);
    this.#indexes.onStep = () => this.#interfere();
  }

  async run(app: App): Promise<void> {
    const cluster = this.#cluster;
    if (!hasServiceApi(app)) return;
    while (!this.#mayCall(app)) await app.sleep(500);
    await Promise.all([
      app.loop(
        () => cluster.scalePause(6_000),
        () => this.#call(app),
      ),
      app.runThroughOutages('live-queries-follow', this.#follow(app)),
      this.#lists.run(app),
    ]);
  }

  async prepare(): Promise<void> {
    void this.#keepDropping();
  }

  async checkProgress(): Promise<void> {
    const cluster = this.#cluster;
    this.#indexes.isUpgraded = true;
    await this.#endLostSessions();
    if (this.#indexes.olderNodes.length === 0) return;
    await cluster.calm.suspend(() => upgradeAll(cluster, this.#indexes));
    await waitForAllMembers(cluster);
    await cluster.calm.recover();
  }

  async check(app: App): Promise<void> {
    const { world } = this.#cluster;
    await world.eventually('indexes-recover', MAX_RECOVERY_MS, async () => {
      const left = (await apiOf(app).scheduled.list({ limit: 1_000 })).find(
        ({ name }) => name === 'reviewCards',
      );
      return left === undefined ? null : `the task ${left.key} is left`;
    });
    await waitForIndexes(this.#cluster, this.#indexes);
    // A node whose code alone declares an index cannot use it, until it leads.
    const { catalog, rows, storedSecret } = this.#indexes.log.current;
    const isBuilt = ({ fields }: Read) => findIndex(catalog, fields) !== undefined;
    // Code that lacks the index accepts every cursor.
    const answersOf = (read: Read) => [
      answerByScan(rows, read),
      answerOfIndex(rows, read, decodeSecret(storedSecret)),
    ];
    await world.eventually('live-queries-follow', MAX_RECOVERY_MS, () => {
      const stale = [...this.#followers].find(
        ({ app, read, answer }) =>
          app.isOpen &&
          !answersOf(read).includes(answer ?? '') &&
          (answer !== Answer.notReady || isBuilt(read)),
      );
      return stale === undefined
        ? null
        : `${describe('live query', stale.read)} of ${stale.app.id} ends with ${stale.answer}`;
    });
    await this.#lists.waitForFinalRows();
  }

  /**
   * The operator's drops open a client session on members without an application. If a fault has ended that
   * session, the member's next write fails, and it must not be one of the final checks.
   */
  async #endLostSessions(): Promise<void> {
    const cluster = this.#cluster;
    if (!cluster.world.plan.faults.some((name) => name.startsWith('session-'))) return;
    for (const { host, process } of cluster.shape.isEmbedded ? [] : cluster.durable) {
      const app = new App(cluster, host, process?.api as never, true);
      await app.attempt(app.probes.cell('probe').set(app.id));
    }
  }

  #mayCall(app: App): boolean {
    return this.#deployment.isReady && this.#deployment.offersServiceTo(app);
  }

  #isLimited({ isMember }: App): boolean {
    return !isMember && this.#cluster.shape.credential === 'ticket';
  }

  /** Sends a command and a query at once. */
  async #call(app: App): Promise<void> {
    const [{ commands, queries }, { draws }] = [apiOf(app), this.#indexes];
    const { options } = identityOf(this.#cluster, app);
    const consistency = app.random.pick(['strong', 'weak'] as const);
    const calls = [
      commands.editCards(draws.edits(this.#isLimited(app)), options),
      queries.readCards(draws.read(this.#isLimited(app)), { ...options, consistency }),
    ];
    await Promise.all(calls.map((call) => app.attemptStrictly(call.catch(ignoreExpectedRejection))));
  }

  /** A build takes only a few round trips, so few calls would meet one by chance. */
  #interfere(): void {
    const { world, liveApps, isChecking } = this.#cluster;
    if (isChecking || !this.#indexes.log.isBuilding || !world.random.chance(0.25)) return;
    const apps = liveApps.filter((app) => app.isOpen && this.#mayCall(app));
    if (apps.length === 0) return;
    const app = world.random.pick(apps);
    // The checks wait for all loops.
    app.loops += 1;
    void app.sleep(0).then(async () => {
      await this.#call(app);
      app.loops -= 1;
    });
  }

  async #follow(app: App): Promise<void> {
    const options = { ...identityOf(this.#cluster, app).options, signal: app.signal };
    while (app.isOpen && !app.signal.aborted) {
      const follower = {
        app,
        read: this.#indexes.draws.read(this.#isLimited(app)),
        answer: null as string | null,
      };
      this.#followers.add(follower);
      // The result of some reads never changes.
      const replaced = new AbortController();
      void app.sleep(app.random.between(0, 30_000)).then(() => this.#cluster.isChecking || replaced.abort());
      const signal = AbortSignal.any([app.signal, replaced.signal]);
      for await (const answer of apiOf(app).live.followCards(follower.read, { ...options, signal }))
        follower.answer = answer;
      this.#followers.delete(follower);
      await app.sleep(1);
    }
  }

  /** An operator drops an index, or its uniqueness, through any member. */
  async #keepDropping(): Promise<void> {
    const { world, nodes } = this.#cluster;
    const { random } = world;
    const { pendingDrops } = this.#indexes.log;
    for (;;) {
      await world.sleep(random.between(0, 20_000));
      if (this.#cluster.isChecking) return;
      const member = memberOf(nodes[random.below(nodes.length || 1)]);
      if (member === undefined || !this.#deployment.isReady || !this.#deployment.hasSwitched) continue;
      const { fields, mayBeUnique } = random.pick(DEFINITIONS);
      const isUniqueOnly = mayBeUnique && random.chance(0.5);
      const key = dropKey(fields, isUniqueOnly);
      const count = (change: number) => pendingDrops.set(key, (pendingDrops.get(key) ?? 0) + change);
      count(1);
      (serviceOf(member.machine) as ServiceHooks)
        .dropIndex(member.group, { map: 'cards', fields, isUniqueOnly })
        .then(
          (wasDropped) => wasDropped || count(-1),
          (error) => {
            if (!(error instanceof SmaltiError)) throw error;
            if (isNotApplied(error)) count(-1);
          },
        );
    }
  }
}

function ignoreExpectedRejection(error: SmaltiError): void {
  const reason = error.code === 'REJECTED' ? (error.cause as RejectCommand | undefined)?.reason : undefined;
  if (!EXPECTED_REASONS.includes(reason ?? '')) throw error;
}
