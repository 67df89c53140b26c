import {
  AnyStateMachine,
  StateSync,
} from '@smalti/core';
export {
  autoSync,
  type AnyStrategy,
  type AutoSyncOptions,
  type ChildMessage,
};

type AnyStrategy = StateSync<any, any>;

interface AutoSyncOptions {
    readonly choose?: 'cheapest' | 'first';
}

interface ChildMessage {
    readonly child: number;
    readonly message: unknown;
}

type Machine = AnyStateMachine;

declare function autoSync(strategies: readonly AnyStrategy[], { choose }?: AutoSyncOptions): StateSync<Machine, ChildMessage>;
