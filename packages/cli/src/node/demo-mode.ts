import { readSync } from 'node:fs';
import type { AnyStateMachine } from '@smalti/core';
import {
  type DemoFault,
  type DemoView,
  type KvDemoMode,
  type NodeRuntime,
  usesKeyspace,
} from '@smalti/node/internal';
import { type ParentMessage, sendToParent } from '../local-cluster/ipc-messages.ts';
import { DemoLoad } from './demo-load.ts';

/**
 * Forwards demo requests from this node's dashboard to the parent process (`smalti start`), and carries out
 * the parent's instructions on this node.
 */
export class DemoMode implements KvDemoMode {
  view: DemoView | null = null;
  readonly #node: NodeRuntime<AnyStateMachine>;
  readonly #load: DemoLoad | null;

  constructor(node: NodeRuntime<AnyStateMachine>) {
    this.#node = node;
    this.#load = usesKeyspace(node) ? new DemoLoad(node) : null;
  }

  /** Listens to the parent process, if there is an IPC channel. */
  listen(): void {
    if (process.connected === true)
      process.on('message', (message) => this.receive(message as ParentMessage));
  }

  receive(message: ParentMessage): void {
    if (message.type === 'rehearsal') this.view = message.view;
    else if (message.type === 'pause') blockUntilInput();
    else if (message.type === 'cut-off') this.#node.cutOff(message.isCutOff);
    else if (message.type === 'write') this.#load?.write(message.isWanted);
  }

  strike(node: string, misfortune: DemoFault): void {
    sendToParent({ type: 'strike', node, misfortune });
  }

  write(isWanted: boolean): void {
    sendToParent({ type: 'write', isWanted });
  }
}

/** Blocks the event loop until the parent process writes a byte to standard input, or exits. */
function blockUntilInput(): void {
  try {
    readSync(0, new Uint8Array(1));
  } catch {
    // Windows can report the end of a pipe as an error. The parent is gone, so the node resumes and stops.
  }
}
