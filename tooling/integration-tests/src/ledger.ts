import type { StateMachine } from '@smalti/core';
import { CounterMachine } from './counter.ts';

/** Stores every number in order. A query returns their count. */
export class LedgerMachine implements StateMachine<number, void, number> {
  readonly descriptor = { ...new CounterMachine().descriptor, name: 'ledger' };
  readonly signature = 'test/ledger/1';
  readonly commands = new CounterMachine().commands;
  readonly results = this.commands;
  readonly queries = new CounterMachine().queries;
  readonly entries: number[] = [];

  apply(command: number): number {
    this.entries.push(command);
    return this.entries.length;
  }

  query(): number {
    return this.entries.length;
  }
}
