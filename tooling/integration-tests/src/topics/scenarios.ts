/**
 * Publish/subscribe scenarios that run complete nodes on virtual time. Each scenario throws an error that
 * names the broken rule.
 */
import type { Collections } from '@smalti/collections';
import type { SmaltiError } from '@smalti/core';
import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '@smalti/keyspace';
import type { ScriptEngine } from '@smalti/keyspace/internal';
import { decodeMessage } from '@smalti/wire';
import { check } from '../scripted-cluster.ts';
import { WholeCluster } from '../whole-cluster.ts';

type Cluster = WholeCluster<KvCommand, KvQuery, KvResult, KvMachine>;

const MIB = 1024 * 1024;
/** The placeholder that stands for a `lagged` event in the list of received values. */
const LAGGED = 'lagged';

/**
 * Stands in for Lua. A script increments a counter, publishes its first argument, and fails if its second
 * argument requests that.
 */
const FAKE_LUA_ENGINE: ScriptEngine = {
  compile: () => null,
  run({ args: [id = '', ending] }, host) {
    host.run({ op: 'incrby', key: id, delta: 1 });
    host.publish({ kind: 'channel', channel: 'scripts', payload: JSON.stringify(id) });
    return ending === 'fails' ? '-ERR failed\r\n' : ':1\r\n';
  },
};

const scriptCommand = (id: string, ending = 'returns') =>
  ({ op: 'eval', mode: 'write', sha: 'a', source: 'a', keys: [], args: [id, ending] }) as const;

/** Runs a script as the Redis server does. */
async function runScript(cluster: Cluster, caller: string, id: string, ending?: string): Promise<void> {
  await cluster.member(caller).group.execute(scriptCommand(id, ending));
}

const apiOf = (cluster: Cluster, id: string) => cluster.member(id).api as Collections;

/** Subscribes, and returns the list to which each value or {@link LAGGED} is added. */
async function listen(cluster: Cluster, id: string, name: string, seen?: (value: string) => void) {
  const subscription = await apiOf(cluster, id)
    .topic<string>(name)
    .subscribe({ maxBytes: 2 ** 30 });
  const received: string[] = [];
  const read = async (): Promise<void> => {
    for await (const event of subscription) {
      const value = event.type === 'lagged' ? LAGGED : event.value.trimEnd();
      received.push(value);
      seen?.(value);
    }
  };
  void read();
  return received;
}

function checkEqual(actual: readonly string[], expected: readonly string[], rule: string): void {
  check(actual.join() === expected.join(), `${rule}: received [${actual}], expected [${expected}]`);
}

/**
 * Checks that each publisher's numbers arrive in ascending order. A value has the form `publisher number`.
 */
function checkOrder(received: readonly string[]): void {
  const last = new Map<string, number>();
  for (const [publisher = '', number] of received.map((value) => value.split(' '))) {
    check(
      Number(number) > (last.get(publisher) ?? -1),
      `message ${number} of ${publisher} is repeated or out of order`,
    );
    last.set(publisher, Number(number));
  }
}

function publish(cluster: Cluster, id: string, name: string, value: string): Promise<number> {
  return apiOf(cluster, id).topic(name).publish(value);
}

async function checkSteadyDelivery(cluster: Cluster): Promise<void> {
  await cluster.ready();
  const { random } = cluster.sim;
  cluster.sim.network.set({ delay: [1, 20] });
  const receivers = new Set<string>();
  cluster.tap.listen(({ to, body }) => {
    if (body.type === 'topic-batch' && body.messages.length > 0) receivers.add(to);
  });
  for (const id of cluster.ids) await publish(cluster, id, 'nobody', '');
  await cluster.sleep(500);
  for (let round = 0; round < 6; round++) {
    const [subscriber = '', publisher = '', bystander = ''] = random.shuffle(cluster.ids);
    const [name, api] = [`topic ${round}`, apiOf(cluster, publisher)];
    const received = await listen(cluster, subscriber, name, (value) => {
      if (api.map('written').peek(value) === undefined) cluster.problems.push(`${value} overtook its write`);
    });
    const values = Array.from({ length: 10 }, (_, at) => `${round}-${at}`);
    receivers.clear();
    const count = await publish(cluster, publisher, `${name} is another`, '');
    const counts = values.map((value) => {
      void api.map('written').set(value, 1);
      return api.topic(name).publish(value);
    });
    const total = (await Promise.all(counts)).reduce((sum, each) => sum + each, count);
    await cluster.sleep(200);
    checkEqual(received, values, 'a subscription missed messages');
    check(total === values.length, `the publisher counted ${total} receivers`);
    check(!receivers.has(bystander), `${bystander} was sent messages without a subscriber`);
    const quiet = await listen(cluster, bystander, `${name} at once`);
    await publish(cluster, publisher, `${name} at once`, 'first');
    await cluster.sleep(200);
    checkEqual(quiet, ['first'], 'a subscription missed messages');
  }
}

async function checkReconnects(cluster: Cluster): Promise<void> {
  await cluster.ready();
  const received = await listen(cluster, 'n2', 'news');
  const expected: string[] = [];
  const delayMs = { control: 0, bulk: 0 };
  let deliverLastBatch = (): void => {};
  cluster.tap.arrive = (deliver, lane, bytes) => {
    const { body } = decodeMessage(bytes);
    if (body.type === 'topic-batch' && body.messages.length > 0) deliverLastBatch = deliver;
    if (delayMs[lane] === 0) deliver();
    else void cluster.sleep(delayMs[lane]).then(deliver);
  };
  const isBonded = () =>
    cluster
      .member('n3')
      .group.status()
      .bonds.some(({ id }) => id === 'n2');
  for (const lane of ['control', 'bulk'] as const) {
    await publish(cluster, 'n3', 'news', `before ${lane}`);
    await cluster.sleep(200);
    const repeatLastBatch = deliverLastBatch;
    cluster.sim.network.reset('n2', 'n3');
    await cluster.until('the bond has ended', () => !isBonded());
    delayMs[lane] = 50;
    await cluster.until('a new bond', isBonded);
    await publish(cluster, 'n3', 'news', `after ${lane}`);
    await cluster.sleep(500);
    delayMs[lane] = 0;
    repeatLastBatch();
    await cluster.sleep(200);
    expected.push(`before ${lane}`, `after ${lane}`);
    checkEqual(received, expected, 'a new bond lost or repeated a message');
    check((await publish(cluster, 'n3', 'news', 'again')) === 1, 'a new bond lost a subscriber');
    expected.push('again');
  }
}

async function checkUnderFaults(cluster: Cluster): Promise<void> {
  await cluster.ready();
  const { random } = cluster.sim;
  const lists = new Map<string, string[]>();
  const all: string[][] = [];
  let number = 0;
  for (let round = 0; round < 8; round++) {
    for (const id of cluster.ids.filter((each) => !lists.has(each))) {
      lists.set(id, await listen(cluster, id, 'news'));
      all.push(lists.get(id) ?? []);
    }
    const [victim = '', other = ''] = random.shuffle(cluster.ids);
    const faultAt = random.below(10);
    for (let step = 0; step < 10; step++) {
      for (const { id } of cluster.running)
        void apiOf(cluster, id).topic('news').publish(`${id} ${number++}`);
      if (step === faultAt && round % 2 === 0) cluster.sim.network.reset(victim, other);
      if (step === faultAt && round % 2 === 1) cluster.kill(victim);
      await cluster.sleep(3);
    }
    if (round % 2 === 1 && lists.delete(victim)) await cluster.boot(victim);
    await cluster.sleep(3_000);
    const last = `${other} ${number++}`;
    await publish(cluster, other, 'news', last);
    await cluster.sleep(200);
    for (const [id, list] of lists) check(list.at(-1) === last, `${id} missed a message after the fault`);
  }
  for (const list of all) checkOrder(list);
}

async function checkFlood(cluster: Cluster): Promise<void> {
  await cluster.ready();
  const { id: leader, group } = await cluster.untilLeader();
  const followers = cluster.ids.filter((id) => id !== leader);
  const lists = [
    await listen(cluster, followers[0] ?? '', 'flood'),
    await listen(cluster, followers[1] ?? '', 'flood'),
  ];
  const { term } = group.status();
  const topic = apiOf(cluster, leader).topic('flood');
  await publish(cluster, leader, 'nobody', '');
  cluster.sim.network.set({ bytesPerMs: 8 * 1024 });
  const flooding = Array.from({ length: 160 }, (_, at) => topic.publish(String(at).padEnd(MIB / 4)));
  await cluster.sleep(10);
  const startedAt = cluster.sim.now;
  await apiOf(cluster, leader).cell('c').set(1);
  check(cluster.sim.now - startedAt < 50, 'the flood delayed a write');
  await Promise.all(flooding);
  await cluster.sleep(8_000);
  check(group.status().term === term, 'the flood caused an election');
  check(
    cluster.tap.peakQueued.bulk < 3 * MIB,
    `the flood filled the bulk lane with ${cluster.tap.peakQueued.bulk} bytes`,
  );
  // A publisher that awaits each message is slowed down by backpressure, so none of its messages are dropped.
  for (let at = 160; at < 320; at++) await publish(cluster, leader, 'flood', String(at).padEnd(MIB / 4));
  await cluster.sleep(2_000);
  for (const list of lists) {
    const gapAt = list.findIndex((value, at) => value !== String(at));
    check(gapAt >= 0 && gapAt < 160, 'the queue for a peer has no bound');
    check(list[gapAt] === LAGGED, 'messages were dropped without a lagged event');
    const rest = Array.from({ length: 160 }, (_, at) => String(160 + at));
    check(list.slice(gapAt + 1).join() === rest.join(), 'a publisher that waits was not slowed down');
  }
}

async function checkStalledMember(cluster: Cluster): Promise<void> {
  await cluster.ready();
  cluster.tap.arrive = (deliver, lane) => (lane === 'bulk' ? undefined : deliver());
  const outcome = await listen(cluster, 'n1', 'news').then(
    () => 'success',
    ({ message }: SmaltiError) => message,
  );
  check(
    /waiting for n\d, n\d to acknowledge/.test(outcome),
    `an unacknowledged subscription ended with ${outcome}`,
  );
  check(cluster.member('n1').node.broker.localNames('channel') === 0, 'a failed subscription was kept');
}

async function checkNotifications(cluster: Cluster): Promise<void> {
  await cluster.ready();
  const execute = (command: KvCommand) => cluster.member('n1').group.execute(command);
  const follow = async (id: string): Promise<string[]> => {
    const received: string[] = [];
    await new Promise<void>((subscribed, failed) => {
      const message = (key: string): void => void received.push(key);
      cluster.member(id).node.broker.follow('__keyevent@0__:incrby', {
        subscribed,
        failed,
        message,
        lost() {},
      });
    });
    return received;
  };
  const increment = (key: string) => ({ op: 'incrby', key, delta: 1 }) as const;
  await execute({ op: 'notify', flags: 'EA' });
  const steady = await follow('n2');
  const old = Array.from({ length: 50 }, (_, at) => `old ${at}`);
  for (const key of old.slice(0, 25)) await execute(increment(key));
  cluster.kill('n3');
  await cluster.untilLeader();
  for (const key of old.slice(25)) await execute(increment(key));
  const failing = { op: 'lset', key: 'absent', index: 0, value: '' } as const;
  await execute({
    op: 'transaction',
    conditions: [],
    whole: true,
    steps: [increment('rolled back'), failing],
  });
  await cluster.boot('n3');
  const restarted = await follow('n3');
  await execute(increment('new'));
  await cluster.converge();
  checkEqual(restarted, ['new'], 'a restarted node notified of replayed entries');
  checkEqual(steady, [...old, 'new'], 'the notifications differ from the writes');
  // Repairing a diverged state installs an older checkpoint, and applies the later entries again.
  const { machine } = cluster.member('n2');
  const { index } = cluster.member('n2').group.status().applied;
  machine.installSnapshot(machine.createSnapshot());
  machine.apply(increment('new'), { time: machine.time, at: { index } });
  checkEqual(steady.slice(old.length), ['new'], 'a repaired node notified of replayed entries');
}

async function checkScripts(cluster: Cluster): Promise<void> {
  await cluster.ready();
  const { id: leader } = await cluster.untilLeader();
  const [caller = '', subscriber = ''] = cluster.ids.filter((id) => id !== leader);
  const received = await listen(cluster, subscriber, 'scripts', (id) => {
    const replies = [...cluster.members.values()].map(({ machine }) => machine.query({ op: 'get', key: id }));
    if (!replies.some((found) => found.kind === 'value' && found.value === '1'))
      cluster.problems.push(`script ${id} published without a commit`);
  });
  const ids = Array.from({ length: 30 }, (_, at) => String(at));
  const calls: Promise<void>[] = [];
  for (const id of ids) {
    calls.push(runScript(cluster, caller, id, Number(id) % 3 === 0 ? 'fails' : 'returns'));
    await cluster.sleep(2);
    if (Number(id) === 10 + (Number(cluster.sim.seed) % 10)) cluster.kill(leader);
  }
  await Promise.all(calls);
  for (const id of [leader, caller]) {
    await cluster.sleep(200);
    if (id === caller) cluster.kill(id);
    await cluster.boot(id);
    await cluster.converge();
  }
  checkEqual(received, ids, 'the messages differ from the scripts');
}

async function checkLogOrder(cluster: Cluster): Promise<void> {
  await cluster.ready();
  cluster.sim.network.set({ delay: [1, 20] });
  const lists: string[][] = [];
  for (const id of cluster.ids) lists.push(await listen(cluster, id, 'scripts'));
  const logged: string[] = [];
  const call = async (caller: string): Promise<void> => {
    for (let number = 0; number < 8; number++) {
      const id = `${caller} ${number}`;
      logged[(await cluster.member(caller).group.execute(scriptCommand(id))).at.index] = id;
    }
  };
  await Promise.all(cluster.ids.map(call));
  await cluster.sleep(500);
  for (const list of lists) checkEqual(list, Object.values(logged), 'the messages differ from the log');
}

/** Delays what arrives on each lane. Raft uses the control lane, and direct messages use the bulk lane. */
function delayLanes(cluster: Cluster): { control: number; bulk: number } {
  const delayMs = { control: 0, bulk: 0 };
  cluster.tap.arrive = (deliver, lane) =>
    delayMs[lane] === 0 ? deliver() : void cluster.sleep(delayMs[lane]).then(deliver);
  return delayMs;
}

async function checkMixedPaths(cluster: Cluster): Promise<void> {
  await cluster.ready();
  const { id: leader } = await cluster.untilLeader();
  const [follower = '', other = ''] = cluster.ids.filter((id) => id !== leader);
  const received = await listen(cluster, follower, 'scripts');
  const broker = cluster.member(leader).node.broker;
  const delayMs = delayLanes(cluster);
  const expected: string[] = [];
  for (const lane of ['control', 'bulk'] as const) {
    delayMs[lane] = 50;
    for (const id of [`${lane} 1`, `${lane} 2`]) {
      await runScript(cluster, leader, id);
      await publish(cluster, leader, 'scripts', `after ${id}`);
      await new Promise<void>((resolve) => broker.whenReceived(resolve));
      expected.push(id, `after ${id}`);
    }
    await cluster.sleep(300);
    delayMs[lane] = 0;
  }
  checkEqual(received, expected, 'one path overtook the other');

  // A member that cannot apply the log still receives direct messages, and a silent member delays its sender
  // only once.
  cluster.sim.network.cut(leader, follower);
  await runScript(cluster, leader, 'unseen');
  await cluster.sleep(50);
  await publish(cluster, other, 'scripts', 'direct');
  await publish(cluster, leader, 'scripts', 'unacknowledged');
  await new Promise<void>((resolve) => broker.whenReceived(resolve));
  let isImmediate = false;
  broker.whenReceived(() => {
    isImmediate = true;
  });
  check(isImmediate, 'a silent member delayed a second script');
  await cluster.sleep(100);
  checkEqual(received.slice(expected.length), ['direct'], 'a direct message waited for the log');
}

async function checkLateSubscriber(cluster: Cluster): Promise<void> {
  await cluster.ready();
  const { id: leader } = await cluster.untilLeader();
  const [follower = ''] = cluster.ids.filter((id) => id !== leader);
  await runScript(cluster, leader, 'first');
  await cluster.converge();
  delayLanes(cluster).control = 50;
  await runScript(cluster, leader, 'before');
  const received = await listen(cluster, follower, 'scripts');
  await runScript(cluster, leader, 'after');
  await cluster.sleep(500);
  checkEqual(received, ['after'], 'a subscription got an earlier message');

  // Catching up from a checkpoint skips entries.
  const { machine } = cluster.member(follower);
  const ahead = machine.fork();
  const at = { index: cluster.member(follower).group.status().applied.index + 1 };
  ahead.apply(
    { op: 'publish', kind: 'channel', channel: 'scripts', payload: '' },
    { time: machine.time, at },
  );
  machine.installSnapshot(ahead.createSnapshot());
  await cluster.sleep(1);
  checkEqual(received, ['after', LAGGED], 'a skipped message was not reported');
}

export const SCENARIOS = {
  'messages reach exactly the nodes with subscribers, in order and after the earlier writes':
    checkSteadyDelivery,
  'a new bond carries messages at once, and an old one carries none': checkReconnects,
  'messages arrive at most once and in order while links and nodes fail': checkUnderFaults,
  'a flood delays no write, and is dropped with a lagged event': checkFlood,
  'a subscription that a member does not acknowledge fails': checkStalledMember,
  'keyspace notifications are delivered once, and never on replay': checkNotifications,
  'the messages of scripts are delivered once, after their commit, across a failover and restarts':
    checkScripts,
  'the messages of scripts reach every subscriber in log order': checkLogOrder,
  'direct and logged messages of one sender stay in order': checkMixedPaths,
  'a subscription gets no earlier message of a script, and learns of a skipped one': checkLateSubscriber,
} as const;

export type ScenarioName = keyof typeof SCENARIOS;

export function run(name: ScenarioName, seed: number): Promise<void> {
  const machine = () => new KvMachine();
  const cluster: Cluster = new WholeCluster({ seed, machine, scripts: () => FAKE_LUA_ENGINE });
  return cluster.run(SCENARIOS[name]);
}
