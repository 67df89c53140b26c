import { ByteReader, ByteWriter, RejectCommand } from '@smalti/core';

const signedCodec = {
  encode: (value: number): Uint8Array =>
    new ByteWriter(9)
      .u8(value < 0 ? 1 : 0)
      .varint(Math.abs(value))
      .finish(),
  decode: (bytes: Uint8Array): number => {
    const reader = new ByteReader(bytes);
    const negative = reader.u8() === 1;
    const size = reader.varint();
    reader.end();
    return negative ? -size : size;
  },
};

/** The codecs of a state machine whose commands and results are numbers. */
class NumberMachine {
  readonly commands = signedCodec;
  readonly results = signedCodec;
  readonly queries = { encode: () => new Uint8Array(0), decode: () => {} };
}

export const testDescriptor = (name: string) =>
  ({ name, version: '1.0.0', contract: 'state-machine', contractVersion: 1 }) as const;

/** Adds each command to a number, and records it for tests to inspect. It rejects a command of 0. */
export class CounterMachine extends NumberMachine {
  readonly descriptor = testDescriptor('counter');
  readonly signature = 'test/counter/1';
  readonly applied: { readonly index: number; readonly term: number; readonly command: number }[] = [];
  value = 0;

  apply(
    command: number,
    context: { readonly at: { readonly index: number; readonly term: number } },
  ): number {
    if (command === 0) throw new RejectCommand('ZERO', 'adding nothing is refused');
    this.value += command;
    this.applied.push({ ...context.at, command });
    return this.value;
  }

  query(): number {
    return this.value;
  }
}

/** Stores every number in order. A query returns their count. */
export class LedgerMachine extends NumberMachine {
  readonly descriptor = testDescriptor('ledger');
  readonly signature = 'test/ledger/1';
  readonly entries: number[] = [];

  apply(command: number): number {
    this.entries.push(command);
    return this.entries.length;
  }

  query(): number {
    return this.entries.length;
  }
}

/** Holds the number that was set last. */
export class RegisterMachine extends NumberMachine {
  readonly descriptor = testDescriptor('register');
  readonly signature = 'test/register/1';
  /** All values ever set, in order. */
  readonly history: number[] = [];

  apply(command: number): number {
    this.history.push(command);
    return command;
  }

  query(): number {
    return this.history.at(-1) ?? 0;
  }
}
