import { silentLogger } from '@smalti/core';
import type { KvCommand } from '@smalti/keyspace';
import { decodeTakenJobs } from '@smalti/keyspace/internal';
import { NO_EXTRAS } from '@smalti/keyspace/internal/wire';
import { Access, type AuditOrder } from '@smalti/node/internal';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from './fake-group.ts';

export const ADMIN_TOKEN = 'the-token-of-the-operator';
const JOB_TERMS = { attempts: 1, leaseMs: 30_000, maxLostLeases: 1 };

/** Returns the stored form of a text. */
export function toStored(text: string): string {
  return Buffer.from(text).toString('latin1');
}

/** An HTTP server on a real keyspace, with helpers that create jobs, schedules and locks. */
export class WorkFixture {
  readonly group = new FakeGroup();
  readonly service = fakeService(this.group);
  readonly audit: AuditOrder[] = [];
  address = '';
  #server: HttpServer | null = null;

  constructor() {
    this.group.time = Date.UTC(2027, 0, 1);
    this.service.recordOrder = (order) => this.audit.push(order);
  }

  async listen(access = new Access()): Promise<this> {
    this.#server = new HttpServer(this.service, silentLogger, { adminToken: ADMIN_TOKEN }, access);
    this.address = `127.0.0.1:${await this.#server.listen('127.0.0.1:0')}`;
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.close(10);
  }

  apply(command: KvCommand) {
    return this.group.machine.apply(command, { time: this.group.time });
  }

  put(name: string, payloads: readonly string[], delay = 0): void {
    this.apply({ op: 'put', name, delay, payloads });
  }

  /** Adds a job that is a member of a batch, waits for one, or has a deadline. */
  putLinked(
    name: string,
    links: { batch?: string; after?: string; run?: number; startWithin?: number },
  ): void {
    const runOf = (batch?: string) => (batch === undefined ? null : { name: batch, run: links.run ?? 0 });
    this.apply({
      op: 'putlinked',
      name,
      delay: 0,
      terms: JOB_TERMS,
      extras: NO_EXTRAS,
      payloads: ['{}'],
      keys: [],
      dedupKeys: [],
      dedupUntil: 'finished',
      dedupMs: null,
      at: null,
      replaces: false,
      trace: '',
      random: '',
      batch: runOf(links.batch),
      after: runOf(links.after),
      runsAnyway: false,
      startWithin: links.startWithin ?? null,
      startBy: null,
    });
  }

  /** Takes the next job, and returns its lease. */
  take(name: string, attempts = 1) {
    const result = this.apply({
      op: 'takejobs',
      name,
      terms: { ...JOB_TERMS, attempts },
      count: 1,
      suspect: false,
    });
    const [job] = decodeTakenJobs(result).jobs;
    if (job === undefined) throw new Error(`queue ${name} has no job to take`);
    return { name, id: job.id, token: job.token };
  }

  /** Adds a job to an otherwise idle queue, and moves it to the dead-letter queue. */
  putDead(name: string, payload: string, reason: string, error?: unknown): void {
    this.put(name, [payload]);
    const lease = this.take(name);
    if (error === undefined) this.apply({ op: 'settle', ...lease, how: 'dead', delay: 0, reason });
    else this.apply({ op: 'bury', ...lease, reason, error: toStored(JSON.stringify(error)) });
  }

  complete(name: string): void {
    this.apply({ op: 'settle', ...this.take(name), how: 'done', delay: 0, reason: '' });
  }

  schedule(name: string, expression: string, inMs: number): void {
    const [spec, at] = [JSON.stringify({ expression, timeZone: 'UTC' }), this.group.time + inMs];
    this.apply({
      op: 'declare',
      name: `schedule:${name}`,
      spec,
      since: null,
      skipAfterMs: null,
      next: [at, at],
    });
  }

  storeSchedules(name: string, ids: readonly string[], payload = '{}'): void {
    const spec = JSON.stringify({ expression: '0 3 * * *', timeZone: 'UTC' });
    const setting = { spec, skipAfterMs: null, terms: JOB_TERMS, extras: NO_EXTRAS, payload };
    this.apply({ op: 'setschedules', name, schedules: ids.map((id) => ({ id, ...setting })) });
  }

  /** Takes the lock, or else waits for it. */
  lock(name: string, process: string, note = ''): void {
    const holder = `secret id of ${process}`;
    this.apply({ op: 'lock', name, holder, ttl: 10_000, permits: 1, note, process, since: null, next: null });
  }
}
