import type { PeerId } from '@smalti/core';
import type { KvGroup } from '../service/node-service.ts';
import { ANSWER_TIMEOUT_MS } from './answers.ts';

/** The message by which a node learns that it may have Sentinel clients. */
export const NAMED_MASTER_MESSAGE = 'named master';

/** Notifies a peer that this node has named it to a Sentinel client. */
export function notifyNamedMaster(group: KvGroup, peer: PeerId): void {
  void group.questions.ask(peer, Buffer.from(NAMED_MASTER_MESSAGE), ANSWER_TIMEOUT_MS);
}
