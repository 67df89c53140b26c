import type { DemoFault, DemoView, StartStage } from '@smalti/node/internal';

/** The messages that a node sends to its parent process over their IPC channel. */
export type NodeMessage =
  /** The node has bound its ports and opened its log. */
  | { readonly type: 'started'; readonly pid: number }
  /** The node went online or offline. */
  | {
      readonly type: 'online';
      readonly online: boolean;
      readonly leader: string | null;
      readonly cluster: string | null;
    }
  /** The node is not online, for this reason. */
  | { readonly type: 'waiting'; readonly why: string }
  /** The progress of a slow startup stage; null once it is over. */
  | { readonly type: 'stage'; readonly stage: StartStage | null }
  /** The node is exiting because of this error. */
  | { readonly type: 'failed'; readonly line: string }
  /** The node is exiting because the group has removed it. */
  | { readonly type: 'removed'; readonly line: string }
  /** Under `--watch`, the application depends on this file. */
  | { readonly type: 'imported'; readonly path: string; readonly stamp: string }
  | DemoRequest;

/** A request from a user of the node's dashboard. */
export type DemoRequest =
  | { readonly type: 'strike'; readonly node: string; readonly misfortune: DemoFault }
  /** Starts or stops the continuous demo writes. */
  | { readonly type: 'write'; readonly isWanted: boolean };

/** The messages that `smalti start` sends to its nodes. */
export type ParentMessage =
  | { readonly type: 'rehearsal'; readonly view: DemoView }
  /** The node blocks until a byte arrives on its standard input. This replaces SIGSTOP on Windows. */
  | { readonly type: 'pause' }
  /** Isolates the receiving node from its peers, or reconnects it. */
  | { readonly type: 'cut-off'; readonly isCutOff: boolean }
  | { readonly type: 'write'; readonly isWanted: boolean };

const TYPES: readonly string[] = [
  'started',
  'online',
  'waiting',
  'stage',
  'failed',
  'removed',
  'imported',
  'strike',
  'write',
] satisfies NodeMessage['type'][];

/** Returns true if the value is a node's message. IPC input is checked before it is trusted. */
export function isNodeMessage(value: unknown): value is NodeMessage {
  return typeof value === 'object' && value !== null && 'type' in value && TYPES.includes(String(value.type));
}

/** Sends a message to the parent process, if there is an IPC channel. */
export function sendToParent(message: NodeMessage): void {
  // The channel may close at any time, so send errors are ignored.
  if (process.connected === true) process.send?.(message, undefined, undefined, () => {});
}
