/** Brings a cluster to rest at the end of its run, and checks that its work has left nothing behind. */
import { expiryOf, type KvItem, waitersKey } from '@smalti/keyspace/internal';
import type { Admitted, Member } from '@smalti/node/internal';
import type { TestNode } from 'smalti/internal';
import type { App } from './app.ts';
import type { Cluster } from './cluster.ts';
import type { ObservedMachine } from './observed-machine.ts';
import { FOREVER_MS, type World } from './world.ts';

/** Every handler and every work under a lock ends within this time, unless it waits for its signal. */
const DRAIN_MS = 10_000;
/**
 * A process waits for its releases before its `close()` resolves, so this is only half of the shortest lease.
 */
const RELEASE_MS = 500;
/** A client's cancellation, or an upload to the archive, ends within this time. */
const CLEANUP_MS = 10_000;
/** The leases of a dead process or a sync session expire within this time. */
const LEASE_EXPIRY_MS = 150_000;

const TOPIC_SUBSCRIPTION = 'a subscription to a topic';
const CHECKPOINT_LEASE = 'a checkpoint lease';

const reservations = new WeakMap<Member, Set<Admitted>>();

/**
 * Records the commands that a node's gateway has admitted and not released, and fails the run at a second
 * release.
 */
export function trackReservations(world: World, member: Member): void {
  const [gateway, open] = [member.gateway, new Set<Admitted>()];
  const [admit, release] = [gateway.admit.bind(gateway), gateway.release.bind(gateway)];
  // A node with a slow load can admit a command before its start resolves, and so before this call.
  const released = new WeakSet<Admitted>();
  reservations.set(member, open);
  gateway.admit = (...args) => {
    const verdict = admit(...args);
    if (verdict.refused === null) open.add(verdict);
    return verdict;
  };
  gateway.release = (admitted) => {
    if (released.has(admitted))
      world.fail('nothing-is-left', `the memory reservation of ${admitted.command?.op} was released twice`);
    open.delete(admitted);
    released.add(admitted);
    release(admitted);
  };
}

/**
 * Returns the locks, job leases and lock waiters in the leader's state. A renewal changes the text of each.
 */
function listLeases({ leader, groupTime, deployment }: Cluster): string[] {
  if (deployment !== null) return [];
  const [machine, now] = [leader?.process?.member.machine as ObservedMachine | undefined, groupTime ?? 0];
  if (machine === undefined) return ['a group without a leader'];
  const ends = [...machine.agenda(now).leaseEnds].map(
    ([name, end]) => [`the lease ${JSON.stringify(name)}`, end] as [string, number],
  );
  const capture = machine.capture();
  for (const [key, stored] of capture.system.from()) {
    if (!key.startsWith(waitersKey(''))) continue;
    for (const [, item] of capture.system.open('hash', stored, capture.time).walk() as Iterable<
      [string, KvItem]
    >)
      ends.push([`a waiter for ${JSON.stringify(key)}`, Number(expiryOf(item))]);
  }
  capture.release();
  return ends.flatMap(([what, end]) => (end > now ? [`${what} until ${end}`] : []));
}

/** Returns what a node holds for calls, checkpoints and subscribers, which include its clients. */
function listHeldResources({ id, process, endpoint, host, config }: TestNode): string[] {
  const member = process?.member as Member;
  const machine = member.machine as ObservedMachine;
  const [topics, now] = [member.broker.localNames('channel'), host.ports.clock.now()];
  const shares = Object.entries(endpoint?.shares?.pool.used ?? {});
  const leases = member.checkpoints?.leases ?? [];
  // The state of a paged node is a view, which leases one checkpoint without expiry.
  const viewLease = config.options.paging ? leases.find(({ leftMs }) => leftMs > FOREVER_MS) : undefined;
  return [
    ...[...(reservations.get(member) ?? [])].map(({ command }) => `the memory reservation of ${command?.op}`),
    ...Object.entries(member.gateway.reserved).flatMap(([name, count]) =>
      count === 0 ? [] : [`a reservation of ${count} ${name} in the gateway`],
    ),
    ...leases
      .filter((lease) => lease !== viewLease)
      .map(({ leftMs }) => `${CHECKPOINT_LEASE} until ${Math.round(now + leftMs)}`),
    ...[...machine.followers].map(({ key }) => `a subscription to ${JSON.stringify(key)}`),
    ...member.workerCounts.names.map((name) => `a worker of ${name}`),
    ...(topics > 0 ? [TOPIC_SUBSCRIPTION] : []),
    // The clients stay connected at rest.
    ...shares.flatMap(([name, used]) =>
      used !== 0 && name !== 'connections' ? [`a share of ${used} ${name}`] : [],
    ),
  ].map((what) => `${what} on ${id}`);
}

/**
 * Returns the leases of a cluster that has just recovered. A fault may have orphaned those that are not
 * renewed from now on: their owner has died, or has lost the reply to its request. The owners are not known
 * here, so a lease that a live process has leaked before is among them.
 */
export function possibleOrphans(cluster: Cluster): ReadonlySet<string> {
  return new Set(cluster.world.plan.faults.length === 0 ? [] : listLeases(cluster));
}

/**
 * Ends the work of all processes, while their nodes and connections stay open. Only `orphans` and the
 * checkpoint leases of sync sessions may then be left, until they expire.
 */
export async function checkForLeaks(
  cluster: Cluster,
  checker: App,
  orphans: ReadonlySet<string>,
): Promise<void> {
  const { world } = cluster;
  const apps = [...cluster.apps.values(), checker].filter(({ isOpen }) => isOpen);
  const demandNone = (limitMs: number, list: () => string[], excused = orphans) =>
    world.eventually('nothing-is-left', limitMs, () => {
      const left = list().filter((what) => !excused.has(what));
      return left.length === 0 ? null : `${left[0]} is left, and ${left.length - 1} more`;
    });
  const holdings = () => cluster.nodes.flatMap(listHeldResources);
  world.note('operator', 'brings the cluster to rest');
  for (const app of apps) app.stop();
  // `close()` also ends subscriptions, and would hide one that ignores its signal. Subscriptions to keys
  // cannot be checked yet, because workers and waiters have them too.
  await demandNone(CLEANUP_MS, () => holdings().filter((what) => what.startsWith(TOPIC_SUBSCRIPTION)));
  const drained = Promise.all(apps.map((app) => app.drain(DRAIN_MS)));
  await world.within('close-ends', 2 * DRAIN_MS, 'close()', drained);
  await demandNone(RELEASE_MS, () => listLeases(cluster));
  // A sync session leaves its checkpoint leases to expire, so that the next session can use the chunks that
  // it has fetched.
  const mayStay = (what: string) => world.plan.faults.length > 0 && what.startsWith(CHECKPOINT_LEASE);
  await demandNone(CLEANUP_MS, () => holdings().filter((what) => !mayStay(what)));
  await demandNone(LEASE_EXPIRY_MS, () => [...listLeases(cluster), ...holdings()], new Set());
  await cluster.leader?.process?.member.group.checkpoints.take();
  await demandNone(CLEANUP_MS, holdings);
}
