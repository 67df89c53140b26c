import { PluginMismatch } from '@smalti/core';
import { isThenable, missingMethod, synchronous, wrongResult } from '@smalti/core/internal';
import type { CommandPreparer, MachineFork } from '../api/preparer.ts';

/** Logs that a method has thrown, or has returned a wrong result. */
export type LogPluginError = (method: string, error: unknown) => void;

/**
 * Returns a preparer that calls `preparer` and checks its results. After a mistake, commands cannot be
 * prepared, so the leader appends them unchanged. Effects that were computed on a wrong fork never reach the
 * log.
 *
 * @throws PluginMismatch if a method is missing.
 */
export function checkedPreparer<Command>(
  preparer: CommandPreparer<Command>,
  report: LogPluginError,
): CommandPreparer<Command> {
  for (const key of ['wants', 'isReady', 'fork'] as const)
    if (typeof preparer[key] !== 'function') throw missingMethod(`preparer.${key}`);
  /** The mistake in the last call of `isReady`, after which `fork` may not be called. */
  let notReady: { readonly error: unknown } | null = null;
  return {
    ...(preparer.slowCommands === undefined ? {} : { slowCommands: preparer.slowCommands }),
    wants(command) {
      try {
        return synchronous(preparer.wants(command), 'preparer.wants');
      } catch (error) {
        report('preparer.wants', error);
        return false;
      }
    },
    isReady(loaded) {
      try {
        notReady = null;
        return synchronous(preparer.isReady(loaded), 'preparer.isReady');
      } catch (error) {
        report('preparer.isReady', error);
        notReady = { error };
        return true;
      }
    },
    fork(limits) {
      if (notReady !== null) return createThrowingFork(notReady.error);
      try {
        const fork = synchronous(preparer.fork(limits), 'preparer.fork');
        if (typeof fork?.prepare !== 'function') throw wrongResult('preparer.fork', fork, 'a MachineFork');
        return checkedFork(fork, report);
      } catch (error) {
        report('preparer.fork', error);
        return createThrowingFork(error);
      }
    },
  };
}

function createThrowingFork<Command>(error: unknown): MachineFork<Command> {
  const fail = (): never => {
    throw error;
  };
  return { apply() {}, tick() {}, prepare: fail, prepareSlowly: fail, close() {} };
}

/** The callers handle an error from any method but `close`. */
function checkedFork<Command>(fork: MachineFork<Command>, report: LogPluginError): MachineFork<Command> {
  /** Set once the fork may lack the effects of an entry. */
  let mistake: PluginMismatch | null = null;
  const advance = (key: 'apply' | 'tick', call: () => unknown): void => {
    try {
      if (typeof fork[key] !== 'function') throw missingMethod(`fork.${key}`);
      synchronous(call(), `fork.${key}`);
    } catch (error) {
      if (!(error instanceof PluginMismatch)) throw error;
      report(`fork.${key}`, error);
      mistake ??= error;
    }
  };
  return {
    apply: (command, context) => advance('apply', () => fork.apply(command, context)),
    tick: (context, jumpMs, leadMs) => advance('tick', () => fork.tick(context, jumpMs, leadMs)),
    prepare(command, context) {
      if (mistake !== null) throw mistake;
      const prepared = synchronous(fork.prepare(command, context), 'fork.prepare');
      if (typeof prepared === 'object' && prepared !== null && (prepared.isSlow || 'command' in prepared))
        return prepared;
      throw wrongResult('fork.prepare', prepared, 'an object with command and diverged');
    },
    prepareSlowly(command, context) {
      const method = 'fork.prepareSlowly';
      if (mistake !== null) throw mistake;
      if (typeof fork.prepareSlowly !== 'function') throw missingMethod(method);
      const run = synchronous(fork.prepareSlowly(command, context), method);
      if (typeof run?.next !== 'function') throw wrongResult(method, run, 'an iterator');
      // The promises of an asynchronous generator are never `done`, so the command would hold the log
      // forever.
      return { next: () => synchronous(run.next(), `next of ${method}`) };
    },
    close() {
      try {
        const result: unknown = fork.close();
        if (isThenable(result)) result.then(undefined, (error) => report('fork.close', error));
      } catch (error) {
        report('fork.close', error);
      }
    },
  };
}
