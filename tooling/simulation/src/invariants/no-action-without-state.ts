import type { GroupMessage } from '@smalti/wire';
import type { CheckerFactory } from '../observe/checker.ts';

/** Only a candidate or a leader sends these messages. */
const CAMPAIGN_TYPES: ReadonlySet<GroupMessage['type']> = new Set<GroupMessage['type']>([
  'pre-vote',
  'vote',
  'append',
  'heartbeat',
  'catch-up',
]);

/** A node that defers its load neither campaigns nor leads, from its start until it has a state. */
export const loadingNodesFollow: CheckerFactory = (oracle) => {
  const name = 'a member without a state neither leads nor campaigns';
  /** The processes that have campaigned. A load may begin after the first messages. */
  const candidates = new Set<string>();
  const check = (node: string): void => {
    if (candidates.has(node) && oracle.loadingNodes.has(node))
      oracle.violate(name, `${node} campaigns or leads while it loads its state`);
  };
  // A sole voter wins without a message.
  oracle.leaderListeners.add(({ node }) => {
    candidates.add(node);
    check(node);
  });
  return {
    name,
    sent: ({ from, body }) => {
      if (!CAMPAIGN_TYPES.has(body.type)) return;
      candidates.add(from);
      check(from);
    },
    loading: check,
    ended: (node) => {
      candidates.delete(node);
    },
  };
};

/**
 * `join` settles only when a load has ended. If that load has given no state, and the log is compacted, the
 * process answers no call until it has installed a checkpoint.
 */
export const answersNeedAState: CheckerFactory = (oracle) => {
  const name = 'no call is answered without a state';
  const statelessNodes = new Set<string>();
  const joinedNodes = new Set<string>();
  const check = (node: string): void => {
    if (statelessNodes.has(node))
      oracle.violate(name, `${node} answers, although its log is compacted and it has loaded no checkpoint`);
  };
  return {
    name,
    loading: (node) => {
      if (oracle.mirror(node).base.index > 0) statelessNodes.add(node);
      if (joinedNodes.has(node)) oracle.violate(name, `the join of ${node} has settled, but it still loads`);
    },
    restored: (node) => {
      statelessNodes.delete(node);
    },
    joinSettled: (node) => {
      joinedNodes.add(node);
    },
    answered: check,
    staleRead: check,
    ended: (node) => {
      statelessNodes.delete(node);
      joinedNodes.delete(node);
    },
  };
};

/**
 * A loading node may have to fall back to an older checkpoint, or refuse a version. So it deletes no
 * checkpoint, keeps its log until an install resets it, and reports no support for any version.
 */
export const loadingNodesKeepTheirData: CheckerFactory = (oracle) => {
  const name = 'a member without a state keeps its checkpoints and its log, and sends no report';
  /** After a fallback, only `join` shows that the load has ended, and it settles a little later. */
  const suspectActions = new Map<string, string>();
  const record = (node: string, action: string): void => {
    if (oracle.loadingNodes.has(node)) suspectActions.set(node, action);
  };
  const check = (node: string): void => {
    const action = suspectActions.get(node);
    if (action !== undefined) oracle.violate(name, `${node} ${action} while it loads its state`);
  };
  const forget = (node: string): void => void suspectActions.delete(node);
  return {
    name,
    pruning: (node, through) => record(node, `prunes up to ${through}`),
    dropping: (node, { index }) => record(node, `drops its checkpoint at ${index}`),
    sent: ({ from, body }) => {
      if (body.type === 'checkpoint-report') record(from, 'sends a checkpoint report');
    },
    loading: check,
    restored: check,
    joinSettled: forget,
    ended: forget,
  };
};
