/**
 * Scenarios in which a restored node forms a new cluster. Each throws an error that names the broken rule.
 */
import { check } from '../scripted-cluster.ts';
import { Disaster } from './disaster.ts';

type Scenario = (seed: number) => Promise<void>;

/** @throws Error if a node that is started now, with these peers, is let into a cluster. */
async function checkStaysOut(nodes: Disaster, id: string, what: string): Promise<void> {
  const { group } = await nodes.boot(id, { peers: { n1: 'n1', [id]: id } });
  await nodes.sleep(8_000);
  check(group.status().cluster === null, `${what} was let in`);
  check(/start it with join/.test(group.status().trouble ?? ''), `${id} is not told how to join`);
}

export const SCENARIOS = {
  'the usual peers form one cluster, in any order and with restarts': async (seed) => {
    const nodes = new Disaster(seed, seed % 2 === 0 ? 5 : 3);
    const { random } = nodes.sim;
    const anyOf = (ids: readonly string[]) => ids[Math.floor(random.next() * ids.length)] as string;
    await nodes.loseAndRecover(anyOf(nodes.ids));
    const isRunning = (id: string) => nodes.running.some((each) => each.id === id);
    for (let step = 0; step < 12; step++) {
      const id = anyOf(nodes.ids);
      if (isRunning(id)) nodes.crash(id);
      else await nodes.boot(id);
      await nodes.sleep(random.between(0, random.chance(0.3) ? 12_000 : 2_500));
    }
    for (const id of nodes.ids) if (!isRunning(id)) await nodes.boot(id);
    await nodes.checkFormed();
    check(nodes.restoreRecord === null, 'the inviting has not ended');
  },

  'a peer with bootstrap waits for its invitation, even if another member reaches it first': async (seed) => {
    const nodes = new Disaster(seed, 3);
    await nodes.loseAndRecover('n2');
    await nodes.boot('n2');
    await nodes.sim.complete((await nodes.boot('n3')).group.when.online());
    nodes.isolate('n2');
    await nodes.boot('n1', { bootstrap: true });
    await nodes.sleep(300);
    nodes.heal();
    await nodes.checkFormed();
    check(
      !nodes.warnings.some((text) => text.includes('start it with join')),
      `the warnings are ${nodes.warnings}`,
    );
  },

  'a peer is invited once, and no other node is invited': async (seed) => {
    const nodes = new Disaster(seed, 3);
    await nodes.loseAndRecover('n1');
    const { group } = await nodes.boot('n1');
    await nodes.boot('n2');
    await nodes.until('n2 is a member', () => nodes.restoreRecord?.includes('n2') === true);
    await nodes.sim.complete(group.members.remove('n2'));
    nodes.kill('n2');
    nodes.wipe('n2');
    // After compaction, only the restore record shows that n2 was a member.
    const removedAt = group.status().log.last;
    for (let round = 0; round < 4; round++) {
      await nodes.sim.complete(group.execute('more'));
      await nodes.sim.complete(group.checkpoints.take());
      await nodes.sleep(1_000);
    }
    check(group.status().log.first > removedAt, 'the log is not compacted');
    await nodes.restart('n1');
    await nodes.untilLeader();
    await checkStaysOut(nodes, 'n2', 'a removed member');
    await checkStaysOut(nodes, 'n9', 'a stranger');
    await nodes.boot('n3');
    await nodes.until('n3 is a member', () => nodes.member('n3').group.status().cluster === nodes.cluster);
    check(nodes.restoreRecord === null, 'the inviting has not ended');
    nodes.kill('n1');
    await nodes.boot('n1', { peers: { n1: 'n1', n8: 'n8' } });
    await nodes.untilLeader();
    await checkStaysOut(nodes, 'n8', 'a later peer');
  },

  'a node that first ran without peers still invites them': async (seed) => {
    const nodes = new Disaster(seed, 3);
    await nodes.loseAndRecover('n1');
    await nodes.boot('n1', { peers: {} });
    await nodes.untilLeader();
    nodes.kill('n1');
    await nodes.start();
    await nodes.checkFormed();
  },

  'peers with the old data keep it, and stop the restored node until they are emptied': async (seed) => {
    const nodes = new Disaster(seed, 3);
    await nodes.loseAndRecover('n1', ['n2', 'n3']);
    const old = [await nodes.boot('n2'), await nodes.boot('n3')];
    const { faults } = await nodes.boot('n1');
    await nodes.checkNeverLeads(8_000);
    check(
      /^WRONG_CLUSTER.*first stop all nodes of the old cluster/.test(faults.join()),
      `n1 ended with ${faults}`,
    );
    for (const { id, group, machine } of old) {
      check(group.status().cluster !== nodes.cluster && machine.counts.size > 0, `${id} lost its data`);
      nodes.kill(id);
      nodes.wipe(id);
    }
    nodes.kill('n1');
    await nodes.start();
    await nodes.checkFormed();
  },

  'discovered nodes wait for the restored node, and join it': async (seed) => {
    const nodes = new Disaster(seed, 3);
    await nodes.loseAndRecover('n3');
    for (const id of nodes.ids) {
      nodes.publishedAddresses.add(id);
      await nodes.boot(id, nodes.discoveryOptions);
      await nodes.sleep(nodes.sim.random.between(0, 9_000));
    }
    await nodes.checkFormed();
    check(nodes.restoreRecord === null, 'the inviting has not ended');
  },

  'a restored node with discovery does not lead beside the old cluster': async (seed) => {
    const nodes = new Disaster(seed, 3);
    await nodes.loseAndRecover('n1', ['n2', 'n3']);
    nodes.publishedAddresses.add('r1');
    const { group } = await nodes.boot('n1', nodes.discoveryOptions, 'r1');
    await nodes.untilLeader();
    await nodes.sleep(5_000);

    for (const id of ['n2', 'n3']) await nodes.boot(id, nodes.discoveryOptions);
    nodes.publishedAddresses.add('n2');
    await nodes.sleep(4_000);
    await nodes.checkNeverLeads(3_000);
    check(
      /another cluster/.test(group.status().trouble ?? ''),
      'the restored node does not report the conflict',
    );
    nodes.publishedAddresses.delete('n2');
    await nodes.checkNeverLeads(6_000);
    nodes.kill('n2');
    check(
      await nodes.runUntil(() => group.status().role === 'leader', 20_000),
      'the restored node has not resumed',
    );

    nodes.kill('n1');
    nodes.publishedAddresses.add('n3');
    nodes.lookupMs = 3_500;
    const { faults } = await nodes.boot('n1', nodes.discoveryOptions, 'r1');
    await nodes.checkNeverLeads(8_000);
    check(/^WRONG_CLUSTER/.test(faults.join()), `n1 ended with ${faults}`);
  },
} satisfies Record<string, Scenario>;

export type ScenarioName = keyof typeof SCENARIOS;
