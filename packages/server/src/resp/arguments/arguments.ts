import type { KvInteger } from '@smalti/keyspace';
import { parseInteger } from '@smalti/keyspace/internal';
import type { Call } from '../context/command.ts';
import { failure } from '../protocol/reply.ts';
import { NOT_AN_INTEGER } from './integers.ts';

export const SYNTAX_ERROR = failure('ERR syntax error');

/**
 * Ends the parsing of a command with an error reply. It is not an `Error`, because it needs no stack trace.
 */
class Rejection {
  readonly reply: string;

  constructor(reply: string) {
    this.reply = reply;
  }
}

/**
 * Aborts the command that {@link withArgs} is running. The reply is `message`, or a syntax error by default.
 */
export function reject(message?: string): never {
  throw new Rejection(message === undefined ? SYNTAX_ERROR : failure(message));
}

/**
 * Returns the `run` function of a command. The given function reads its arguments in order, and calls
 * {@link reject} for an invalid one.
 */
export function withArgs(run: (call: Call, args: Arguments) => string | null): (call: Call) => string | null {
  return (call) => {
    try {
      return run(call, new Arguments(call.words));
    } catch (error) {
      if (error instanceof Rejection) return error.reply;
      throw error;
    }
  };
}

export function toInteger(text: string, problem?: string): KvInteger {
  const value = parseInteger(text);
  if (value !== null) return value;
  throw new Rejection(problem === undefined ? NOT_AN_INTEGER : failure(problem));
}

/** Limits a count to the range from 0 to 2^32 - 1. */
export function clampCount(value: KvInteger): number {
  return Math.min(Math.max(0, Number(value)), 2 ** 32 - 1);
}

/** The arguments of a command that have not been read yet. */
export class Arguments {
  readonly #words: readonly string[];
  #position = 1;

  constructor(words: readonly string[]) {
    this.#words = words;
  }

  get left(): number {
    return this.#words.length - this.#position;
  }

  /** Returns the next argument without reading it. */
  peek(): string | undefined {
    return this.#words[this.#position];
  }

  /** Reads an argument. It is a syntax error if there is none. */
  next(): string {
    return this.#words[this.#position++] ?? reject();
  }

  integer(problem?: string): KvInteger {
    return toInteger(this.next(), problem);
  }

  /**
   * Reads the next argument if it equals `name`, ignoring case, and at least `values` more arguments follow.
   * `name` must be in lower case.
   */
  option(name: string, values = 0): boolean {
    const found =
      this.left > values && this.peek()?.length === name.length && this.peek()?.toLowerCase() === name;
    if (found) this.#position++;
    return found;
  }

  /** Reads the next argument if it is one of the options. */
  oneOf<const Name extends string>(names: readonly Name[], values = 0): Name | undefined {
    return names.find((name) => this.option(name, values));
  }

  /** Reads all remaining arguments. */
  rest(): string[] {
    const rest = this.#words.slice(this.#position);
    this.#position = this.#words.length;
    return rest;
  }
}
