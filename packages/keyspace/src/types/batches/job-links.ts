import type { Database } from '../../operation/database.ts';
import type { StoredPart } from '../jobs/stored-part.ts';
import { BatchRun, type HeldJobEntry, type MemberState } from './batch-run.ts';
import { decodeLinks, encodeLinks, type Links, type RunReference } from './views.ts';

/**
 * The links of a queue's jobs to batches. Each state transition of a linked job is reported to its runs here.
 */
export class JobLinks {
  readonly #system: Database;
  readonly #links: StoredPart;

  constructor(system: Database, links: StoredPart) {
    this.#system = system;
    this.#links = links;
  }

  of(id: string): Links {
    return decodeLinks(this.#links.text(id));
  }

  /** The operation must then call {@link countAdded}, once for all its jobs. */
  add(id: string, links: Links): void {
    this.#links.set(id, encodeLinks(links));
  }

  countAdded(queue: string, ids: readonly string[], links: Links): void {
    this.#runOf(links.batch)?.addMembers(queue, ids);
    this.#runOf(links.after)?.addReferences(ids.length);
  }

  hold(hold: HeldJobEntry): void {
    this.#runOf(this.of(hold.id).after)?.hold(hold);
  }

  died(id: string): void {
    const { batch, after } = this.of(id);
    this.#runOf(batch)?.moveMember(id, 'dead', 0);
    this.#runOf(after)?.endHold(id);
  }

  requeued(id: string): void {
    this.#runOf(this.of(id).batch)?.moveMember(id, 'unfinished', 0);
  }

  /** @param result is null if the worker could not send it. */
  completed(id: string, result: string | null): void {
    this.#unlink(id, () => (result === '' ? 'returnedNothing' : 'completed'), result ?? '');
  }

  /** Reports that a live or dead job was removed without completing. */
  removed(id: string): void {
    this.#unlink(id, (run) => (run.member(id).state === 'dead' ? 'dead' : 'cancelled'), '');
  }

  #unlink(id: string, stateIn: (run: BatchRun) => MemberState, result: string): void {
    const links = this.of(id);
    const [batch, after] = [this.#runOf(links.batch), this.#runOf(links.after)];
    this.#links.delete(id);
    batch?.moveMember(id, stateIn(batch), -1, result);
    after?.endHold(id);
    after?.addReferences(-1);
  }

  #runOf(reference: RunReference | null): BatchRun | null {
    return reference && new BatchRun(this.#system, reference.run);
  }
}
