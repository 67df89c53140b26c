/**
 * A program that uses what 0.3.0 added to the library, as a member or as a client. It runs on the last release and on today's code.
 * Its parent process calls the functions of `api` over IPC.
 */
import assert from 'node:assert/strict';
import { openSqlite } from '@smalti/storage-sqlite';
import { type Collections, issueTicket, openSmalti, type Smalti, type SmaltiOptions } from 'smalti';
import { connectSmalti } from 'smalti/client';
import { type Bank, bank, checkAccounts, storeAccounts } from './bank.ts';
import { Load, resultsOf } from './load.ts';
import { check, type Stored, store } from './stored.ts';

type Options = Partial<Omit<SmaltiOptions, 'machine'>>;

let opened: { close(): Promise<void> };
let group: Pick<Smalti['group'], 'status' | 'members' | 'checkpoints'>;
let smalti: Collections;
let accounts: Bank;
let load: Load | undefined;
const holding = new Map<string, () => Promise<void>>();

const api = {
  async open(options: Options, logStore: 'wal' | 'sqlite' = 'wal') {
    const member = await openSmalti(logStore === 'wal' ? options : { ...options, plugins: { logStore: openSqlite } });
    [opened, smalti, group] = [member, member, member.group];
  },
  async connect(addresses: readonly string[], credentials: { readonly password?: string } = {}) {
    opened = smalti = await connectSmalti(addresses, credentials);
  },
  async openBank(options: Options) {
    const member = await openSmalti({ ...options, machine: bank });
    [opened, accounts, group] = [member, member, member.group];
  },
  async connectBank(address: string) {
    opened = accounts = await connectSmalti(address, { machine: bank });
  },
  async close() {
    await load?.stop();
    await opened.close();
  },
  async status() {
    const { id, leader, machineVersion } = group.status();
    return { id, leader, machineVersion };
  },
  async lead() {
    await group.members.transfer(group.status().id);
  },
  async checkpoint() {
    await group.checkpoints.take();
  },

  store: (prefix: string) => store(smalti, prefix),
  /** Joins the wait queue of a lock, and returns at once. */
  async queueUp(lock: string) {
    void smalti.lock(lock).acquire();
  },
  check: (stored: Stored) => check(smalti, stored),
  storeAccounts: (prefix: string) => storeAccounts(accounts, prefix),
  checkAccounts: (prefix: string, time: number) => checkAccounts(accounts, prefix, time),

  /** Issues a ticket with every kind of grant on the keyspace, and checks that the node at `address` allows exactly those calls. */
  async useTicket(address: string, key: string) {
    const grants = { read: ['prices'], write: [{ prefix: 'cart:' }], lock: ['checkout'], put: ['in'], work: ['out'], limit: ['tries'] };
    const ticket = await issueTicket({ key, subject: 'ada', ttlMs: '15m', grants });
    const client = await connectSmalti(address, { ticket });
    const calls: readonly (readonly [string, (name: string) => Promise<unknown>])[] = [
      ['prices', (name) => client.map(name).get('tea')],
      ['cart:ada', (name) => client.map(name).set('tea', 1)],
      ['checkout', (name) => client.lock(name).run(() => {})],
      ['in', (name) => client.queue(name).put('tea')],
      ['out', (name) => client.queue(name).take({ timeoutMs: 50 })],
      ['tries', (name) => client.rateLimiter(name, { limit: 1, windowMs: 1_000 }).consume()],
    ];
    for (const [name, call] of calls) {
      await call(name);
      await assert.rejects(call('something else'), { code: 'DENIED' });
    }
    await client.close();
  },
  /** Runs a cluster on virtual time, in which the leader crashes. */
  async simulate() {
    const { testCluster } = await import('smalti/testing');
    const cluster = await testCluster({ nodes: 3, seed: 1 });
    await cluster.node('n1').map('sessions').set('ada', 'token', { ttlMs: 60_000 });
    cluster.crash(await cluster.leader());
    const sessions = cluster.node(await cluster.leader()).map('sessions');
    assert.equal(await sessions.get('ada'), 'token');
    await cluster.advance(60_000);
    assert.equal(await sessions.get('ada'), undefined);
    await cluster.close();
  },

  async startLoad(name: string, journal: string) {
    load = new Load(smalti, name, journal);
  },
  async stopProducing() {
    await load?.stopProducing();
  },
  async hold(name: string) {
    holding.set(name, await (load ?? assert.fail('the load has not started')).hold(name));
  },
  finish: (name: string) => (holding.get(name) ?? assert.fail(`${name} is not held`))(),
  /**
   * Returns whether the lock `name` and the job of the queue `name` are both unavailable to this process. No other process may be waiting
   * for the lock, because a request behind a waiter is refused even if the lock is free.
   */
  async isExcluded(name: string) {
    const lock = smalti.lock(name);
    if ((await lock.tryAcquire()) !== undefined) return false;
    const stop = new AbortController();
    const waiting = lock.acquire({ signal: stop.signal }).catch((error) => assert.ok(stop.signal.aborted, error));
    const job = await smalti.queue(name).take({ timeoutMs: 100 });
    const holders = await lock.holders();
    stop.abort();
    return (await waiting) === undefined && holders.length === 1 && job === undefined;
  },
  async stats(name: string) {
    const { waiting, delayed, running, dead } = await smalti.queue(name).stats();
    return { jobs: waiting + delayed + running, dead };
  },
  results: () => resultsOf(smalti),
};

export type Api = typeof api;

process.on('message', async ({ id, name, args }: { id: number; name: keyof Api; args: never[] }) => {
  try {
    process.send?.({ id, result: await Reflect.apply(api[name], undefined, args) });
  } catch (error) {
    process.send?.({ id, error: error instanceof Error ? error.stack : String(error) });
  }
});
process.on('disconnect', () => process.exit());
