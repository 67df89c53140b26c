import type { Misfortune, RehearsalView, StartStage } from '@smalti/node/internal';

/** What a node tells the process that started it, over their IPC channel. */
export type NodeMessage =
  /** Its ports are taken and its log is open. */
  | { readonly type: 'started'; readonly pid: number }
  /** It became, or is no longer, online. */
  | {
      readonly type: 'online';
      readonly online: boolean;
      readonly leader: string | null;
      readonly cluster: string | null;
    }
  /** It is not online, and this is what it knows of why. */
  | { readonly type: 'waiting'; readonly why: string }
  /** How far it is with what takes long before it is online; null if that is over. */
  | { readonly type: 'stage'; readonly stage: StartStage | null }
  /** It ends because of this. */
  | { readonly type: 'failed'; readonly line: string }
  /** It ends because the group has removed it. */
  | { readonly type: 'removed'; readonly line: string }
  | Wish;

/** What somebody wants who looks at a node's page. */
export type Wish =
  | { readonly type: 'strike'; readonly node: string; readonly misfortune: Misfortune }
  /** That something is written all the time, or no more. */
  | { readonly type: 'write'; readonly isWanted: boolean };

/** What `smalti start` tells its nodes. */
export type ParentMessage =
  | { readonly type: 'rehearsal'; readonly view: RehearsalView }
  /** The node blocks until a byte arrives on its standard input. This replaces SIGSTOP on Windows. */
  | { readonly type: 'pause' }
  /** Of the node that is told. */
  | { readonly type: 'cut-off'; readonly isCutOff: boolean }
  | { readonly type: 'write'; readonly isWanted: boolean };

const TYPES: readonly string[] = [
  'started',
  'online',
  'waiting',
  'stage',
  'failed',
  'removed',
  'strike',
  'write',
] satisfies NodeMessage['type'][];

/** True if this is a message of a node: what comes over a channel is not believed unseen. */
export function isNodeMessage(value: unknown): value is NodeMessage {
  return typeof value === 'object' && value !== null && 'type' in value && TYPES.includes(String(value.type));
}

/** Tells whoever started this process, if it was started so. */
export function tellParent(message: NodeMessage): void {
  // The channel may close at any time; then nobody is there to be told.
  if (process.connected === true) process.send?.(message, undefined, undefined, () => {});
}
