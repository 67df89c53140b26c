import type { ErrorCode, GroupLog, LogStore, StoreCallback } from '@smalti/core';
import { check, type StandaloneProgram } from '../standalone-program.ts';
import { drawEntries } from './draw-change.ts';
import { groupOf } from './kept-logs.ts';

type Call = (done: StoreCallback<unknown>) => void;

/** Calls every method of a log. Each must fail with this code and change nothing. */
export function refusesAll(program: StandaloneProgram, log: GroupLog, code: ErrorCode): void {
  const { last, base, hardState, bytes } = log;
  const entries = drawEntries(program.random, last.index + 1, 1, last.term + 1);
  const calls: Readonly<Record<string, Call>> = {
    write: (done) => log.write({ entries }, done as StoreCallback),
    prune: (done) => log.prunePrefix(last.index, done as StoreCallback),
    reset: (done) => log.resetTo(last, hardState, null, done as StoreCallback),
    probe: (done) => log.probe(100, done as StoreCallback),
    read: (done) => log.read(last.index, last.index, 100, done),
  };
  const order: string[] = [];
  for (const [name, call] of Object.entries(calls)) {
    call((error) => order.push(`${name} ${error?.code}`));
  }
  program.rest();
  const wanted = Object.keys(calls).map((name) => `${name} ${code}`);
  check(order.toSorted().join() === wanted.toSorted().join(), `an unusable log reports ${order}`);
  const isSame = log.last === last && log.base === base && log.hardState === hardState && log.bytes === bytes;
  check(isSame, 'a refused call leaves a log unchanged');
}

/** Checks that the log store refuses to open another log, with this error code. */
export function opensNothing(program: StandaloneProgram, store: LogStore, code: ErrorCode): void {
  program.refused<GroupLog>('a store of which nothing is to be had', code, (done) =>
    store.openGroup(groupOf(9), done),
  );
}
