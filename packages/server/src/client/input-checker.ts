import { type Logger, SmaltiError } from '@smalti/core';
import { type CallOrigin, type DefinedCall, type InputVerdict, inputCheckOf } from '@smalti/core-internal';
import { checkValueCount } from '@smalti/machine/internal';
import type { NodeService } from '@smalti/node/internal';

/** Checks the calls of clients with the schemas of this node's defined machine. */
export class InputChecker {
  readonly #service: NodeService;
  readonly #logger: Logger;
  readonly #loggedSubjects = new Set<string>();

  constructor(service: NodeService, logger: Logger) {
    this.#service = service;
    this.#logger = logger;
  }

  /** False for a hand-written machine. */
  get hasSchemas(): boolean {
    return inputCheckOf(this.#service.checkedMachine.inner.queries) !== undefined;
  }

  /**
   * Returns the call to run. The call of a hand-written machine is returned as it is.
   *
   * @param given the input before the client's schema, if the client has sent it.
   * @throws SmaltiError `BAD_OPTION` or `ENCODING`, and `DENIED` for a ticket holder's input without a
   * schema.
   */
  checked(
    kind: 'command' | 'query',
    decoded: unknown,
    { caller }: CallOrigin,
    given: Uint8Array | null,
  ): unknown {
    const { inner } = this.#service.checkedMachine;
    const check = inputCheckOf(kind === 'command' ? inner.commands : inner.queries);
    if (check === undefined) return decoded;
    const call = decoded as DefinedCall;
    checkValueCount(kind, call, given);
    const subject = `the ${kind} ${call.name}`;
    let verdict: InputVerdict;
    try {
      verdict = check(call, given);
    } catch (error) {
      this.#logException(subject, error as SmaltiError);
      throw error;
    }
    const outcome = kind === 'command' ? 'not-applied' : 'none';
    if ('input' in verdict) {
      if (caller !== null && !verdict.isChecked) {
        const text = `${subject} has no schema, so it takes no input from a ticket holder: declare a schema, or send no input`;
        throw new SmaltiError('DENIED', text, { outcome });
      }
      return verdict.input === call.input ? call : { ...call, input: verdict.input };
    }
    const { rejection } = verdict;
    if (rejection !== null) this.#logException(subject, rejection);
    const text =
      `${rejection?.message ?? `cannot check the input for ${subject}`}. The client did not send its original ` +
      `input, and the schema ${rejection === null ? 'changes' : 'rejects'} the input that it sent. If the input ` +
      'is valid, pass it as plain data of at most half of maxCommandBytes';
    throw new SmaltiError('BAD_OPTION', text, { outcome, details: rejection?.details ?? {} });
  }

  #logException(subject: string, { cause }: SmaltiError): void {
    if (cause === undefined || this.#loggedSubjects.has(subject)) return;
    this.#loggedSubjects.add(subject);
    this.#logger.warn(`the schema of ${subject} failed on a client's input`, { error: cause });
  }
}
