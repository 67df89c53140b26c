import { MachineClient } from '@smalti/client/internal';
import { type RejectCommand, SmaltiError } from '@smalti/core';
import type { MachineCommand } from '@smalti/machine';
import { Form } from '@smalti/machine/internal';
import type { TestClient } from 'smalti/internal';
import { type App, isNotApplied } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import { apiOf, identityOf } from './api.ts';
import { EXCEPTION_TEXT, type Service } from './definition.ts';
import type { Deployment } from './deployment.ts';
import type { Call } from './ledger.ts';

/**
 * Sends commands, including those that a node must refuse, and compares each reply with the committed run.
 */
export class Callers {
  readonly #cluster: Cluster;
  readonly #deployment: Deployment;
  readonly #service: Service;

  constructor(cluster: Cluster, deployment: Deployment) {
    this.#cluster = cluster;
    this.#deployment = deployment;
    this.#service = deployment.unobserved;
  }

  /**
   * Sends a few calls without awaiting them, so that they share a round. After a pause, a new call can also
   * meet a resent one there.
   */
  async sendPipeline(app: App): Promise<void> {
    const calls: Promise<Call | undefined>[] = [];
    for (let left = app.random.pick([1, 1, 3, 5]); left > 0 && app.isOpen; left--) {
      calls.push(app.attemptStrictly(this.#send(app)));
      if (app.random.chance(0.5)) await app.sleep(app.random.between(0, 300));
    }
    const indexes = (await Promise.all(calls)).flatMap((call) => call?.committed?.index ?? []);
    if (indexes.some((index, place) => index < (indexes[place - 1] ?? 0)))
      this.#cluster.world.fail('calls-keep-order', `the calls of ${app.id} have the indexes ${indexes}`);
  }

  async sendInvalidInput(app: App): Promise<void> {
    try {
      await apiOf(app).commands.change('no number' as never);
      this.#cluster.world.fail('failed-calls-store-nothing', `the invalid input of ${app.id} was accepted`);
    } catch (error) {
      // A barred caller does not reach the schema. The ledger checks that an overrun accounts for the entry.
      if (reasonOf(error) === 'time-limit') return;
      if (reasonOf(error) !== 'invalid-input') throw error;
      this.#cluster.world.count('service outcome invalid-input');
    }
  }

  /** Sends a command that no client may send. */
  async sendForbidden(app: App): Promise<void> {
    const { world, shape } = this.#cluster;
    const call = this.#service.command('fill', undefined);
    const writes = {
      form: Form.writes,
      outcome: 0,
      result: null,
      ranges: [],
      keys: [['probes\0probe', undefined]],
    };
    const forbidden: Record<string, MachineCommand> = {
      'write set': { ...call, ...writes, name: 'probe' },
      'internal command': { ...call, name: 'expire' },
      action: { ...call, name: 'notify' },
      ...(shape.credential === 'ticket' && { 'command without a grant': call }),
    };
    const [what, command] = app.random.pick(Object.entries(forbidden));
    try {
      await this.#executeVerbatim(app, command);
      world.fail('callers-are-verified', `the ${what} of ${app.id} was accepted`);
    } catch (error) {
      if ((error as SmaltiError).code !== 'DENIED') throw error;
      world.count(`service denied ${what}`);
    }
  }

  async #send(app: App): Promise<Call> {
    const { world } = this.#cluster;
    const { caller, options } = identityOf(this.#cluster, app);
    const call = this.#deployment.ledger.beginCall(caller, !this.#deployment.hasSwitched);
    const usesService = this.#deployment.offersServiceTo(app);
    const name = usesService && app.random.chance(0.04) ? 'sweep' : 'change';
    try {
      // A client claims to be another caller. A member's own edition may lack `sweep`.
      const result = await (name === 'sweep' || (usesService && app.random.chance(0.2))
        ? this.#executeVerbatim(app, this.#service.command(name, call.id, { caller: 'another', ...options }))
        : apiOf(app).commands.change(call.id, options));
      if (call.committed?.reason !== null || call.committed.value !== result)
        world.fail(
          'one-run-takes-effect',
          `call ${call.id} has returned "${result}", which no committed run has`,
        );
      world.count(
        `service call of a ${app.isMember ? 'member' : caller === null ? 'client' : 'ticket holder'}`,
      );
      if (!call.mayLoseCaller && !usesService) world.count('service call of an old client after the switch');
    } catch (error) {
      const reason = reasonOf(error);
      call.isRefused = reason !== undefined || isNotApplied(error);
      if (call.isRefused && call.committed?.reason === null)
        world.fail('linearizable', `call ${call.id} was refused after it took effect: ${error}`);
      if (reason === undefined) throw error;
      this.#checkRejection(app, call, error as SmaltiError);
    }
    return call;
  }

  #checkRejection(app: App, { id, caller, committed }: Call, error: SmaltiError): void {
    const { world } = this.#cluster;
    const { reason, message } = error.cause as RejectCommand;
    if (reason !== committed?.reason)
      world.fail(
        'failed-calls-store-nothing',
        `call ${id} was rejected with ${reason}, which is not committed`,
      );
    if (!app.isMember && caller !== null && (error.message + message).includes(EXCEPTION_TEXT))
      world.fail('callers-are-verified', `the ticket holder ${app.id} has received the text of an exception`);
  }

  /**
   * Encodes the command with the nodes' codec. That of a real client drops everything but the name and the
   * input.
   */
  #executeVerbatim(app: App, command: MachineCommand): Promise<unknown> {
    if (app.isMember) return apiOf(app).execute(command);
    const { signature, codecs } = this.#service;
    const connection = (this.#cluster.hostOf(app) as TestClient).process?.connection as object;
    return new MachineClient(connection, { signature, ...codecs }).execute(command);
  }
}

function reasonOf(error: unknown): string | undefined {
  const isRejection = error instanceof SmaltiError && error.code === 'REJECTED';
  return isRejection ? (error.cause as RejectCommand | undefined)?.reason : undefined;
}
