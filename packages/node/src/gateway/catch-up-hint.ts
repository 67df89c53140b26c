import { describeCatchUp, type GroupStatus } from '@smalti/raft';

/** Returns the text to append to the message of a timeout. It is empty unless the node is catching up. */
export function catchUpHint(status: GroupStatus): string {
  const text = describeCatchUp(status);
  return text === null ? '' : `; this node is ${text}`;
}
