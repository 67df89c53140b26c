import { runInNewContext } from 'node:vm';
import {
  type ApplyContext,
  cursor,
  type LogFields,
  RejectCommand,
  type SmaltiError,
  type Snapshot,
  silentLogger,
} from '@smalti/core';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { type RoundCall, type ServiceHooks, type ServiceHost, serviceOf } from '@smalti/core-internal';
import { Form } from '../src/formats/raw-call.ts';
import { decodeCommand, encodeWrites } from '../src/formats/service-codecs.ts';
import type { DefinedMachine, MachineCommand } from '../src/index.ts';
import { SECRET_KEY } from '../src/offline.ts';
import { orderedValueCodec } from '../src/values/value-codec.ts';
import { Disk } from './disk.ts';

function withoutSecret(command: Uint8Array): Uint8Array {
  const logged = decodeCommand(command);
  if (logged.form !== Form.writes) return command;
  const keys = logged.keys.filter(([key]) => key !== SECRET_KEY);
  return encodeWrites(logged.name, logged.outcome, orderedValueCodec.encode(logged.result), {
    ...logged,
    keys,
  });
}

/** Drives one replica of a service as Raft does, on a clock that the test sets. */
export class ServiceReplica {
  readonly machine: DefinedMachine;
  readonly hooks: ServiceHooks;
  readonly disk = new Disk();
  readonly log: Uint8Array[] = [];
  /** The term of each command in {@link log}. */
  readonly terms: number[] = [];
  readonly taskWarnings: (LogFields & { message: string })[] = [];
  readonly errors: (LogFields & { message: string })[] = [];
  /** The results of the queries, or the reasons or codes of their errors. */
  readonly answers: unknown[] = [];
  now = 0;
  /** The group time of the next entry. */
  time = 7;
  version = 1;
  term = 1;
  activation = NEWEST_ACTIVATION;
  /** While this is true, the state gets no secret, like one from before encrypted cursors. */
  dropsSecret = false;
  readonly #pending: (() => void)[] = [];

  constructor(create: () => DefinedMachine, host: Partial<ServiceHost> = {}) {
    this.machine = create();
    this.hooks = serviceOf(this.machine) as ServiceHooks;
    const later = (work: () => void) => void this.#pending.push(work);
    this.hooks.attach({
      clock: {
        now: () => this.now,
        wallNow: () => this.now,
        setTimer: (ms, fire) => {
          later(() => {
            this.now += ms;
            fire();
          });
          return { cancel() {} };
        },
      },
      scheduler: { endOfTurn: later, nextTurn: later },
      random: { next: () => 0.25, bytes: (length) => new Uint8Array(length) },
      logger: {
        ...silentLogger,
        warn: (message, fields) => this.taskWarnings.push({ message, ...fields }),
        error: (message, fields) => this.errors.push({ message, ...fields }),
      },
      watchdog: undefined,
      pagedReads: null,
      maxMs: 250,
      maxCommandBytes: 1000,
      version: () => this.version,
      applied: () => cursor(this.term, this.log.length),
      freeBytes: () => Number.POSITIVE_INFINITY,
      checkReads() {},
      ...host,
    });
  }

  get context(): ApplyContext {
    return {
      at: cursor(this.term, this.log.length + 1),
      time: this.time,
      version: this.version,
      activation: this.activation,
    } as ApplyContext;
  }

  roundCall(call: unknown, mayRun = true): RoundCall {
    const command = call instanceof Uint8Array ? call : this.machine.commands.encode(call as MachineCommand);
    return { command, context: this.context, mayRun };
  }

  /** Returns how long a command must wait for a pause, or null if it is quick. */
  waitMs(call: unknown): number | null {
    return this.hooks.turns().waitMs(undefined as never, this.roundCall(call).command);
  }

  /** Prepares and applies one round. Returns each result, or the reason of a rejection. */
  round(...calls: unknown[]): unknown[] {
    const commands = this.hooks.prepare(
      calls.map((call) => this.roundCall(call)),
      1e6,
    );
    return this.apply(this.dropsSecret ? commands.map(withoutSecret) : commands);
  }

  apply(commands: readonly Uint8Array[]): unknown[] {
    return commands.map((bytes) => {
      try {
        return this.machine.apply(this.machine.commands.decode(bytes), this.context);
      } catch (error) {
        if (error instanceof RejectCommand) return error.reason;
        throw error;
      } finally {
        this.log.push(bytes);
        this.terms.push(this.term);
      }
    });
  }

  ask(...queries: unknown[]): this {
    const describe = ({ cause, code }: SmaltiError) => (cause instanceof RejectCommand ? cause.reason : code);
    for (const query of queries)
      this.hooks.ask(query, (outcome) =>
        this.answers.push('bytes' in outcome ? outcome.decode() : describe(outcome.error as SmaltiError)),
      );
    return this;
  }

  /** Runs all turns and timers, and returns the new answers. */
  settle(): unknown[] {
    while (this.#pending.length > 0) this.#pending.shift()?.();
    return this.answers.splice(0);
  }

  /** Moves the state of `from` to disk, and installs it here as a paged state. */
  page(from = this.machine): void {
    const snapshot = from.createSnapshot(1);
    const paged = this.machine.openSnapshot?.(this.disk.views.open(this.disk.cut(snapshot)), 1) as Snapshot;
    this.machine.installSnapshot(paged);
    for (const each of [snapshot, paged]) each.release();
  }
}

/** Terminates work for real, because no exception can skip `catch` and `finally`. */
export function terminatingWatchdog(ms: number, work: () => void): boolean {
  try {
    runInNewContext('work()', { work }, { timeout: ms });
    return true;
  } catch {
    return false;
  }
}
