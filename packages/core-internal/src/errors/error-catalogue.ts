import type { ErrorCode } from '@smalti/core';

/** The description of an error code, from which the error reference is generated. */
export interface ErrorDescription {
  /** The topic under which the reference lists the code. */
  readonly about:
    | 'calls'
    | 'client sessions'
    | 'members'
    | 'checkpoints'
    | 'starting'
    | 'storage'
    | 'connections'
    | 'catching up';
  readonly meaning: string;
  readonly advice: string;
}

const UNUSED_CODE_TEXT = 'No release raises this code. It remains for programs that refer to it.';

/** What each error code means, and what to do about it. */
export const ERROR_CATALOGUE: Readonly<Record<ErrorCode, ErrorDescription>> = {
  NO_COMMANDS: {
    about: 'calls',
    meaning: '`executeMany` or `feedMany` was called without a command.',
    advice: 'Pass at least one command.',
  },
  COMMAND_TOO_LARGE: {
    about: 'calls',
    meaning: 'The commands of one call exceed `maxCommandBytes`, or the maximum message size.',
    advice: 'Split them into several calls, or raise the limit on all nodes.',
  },
  ENCODING: {
    about: 'calls',
    meaning: 'A codec rejected a command, a query or a result.',
    advice:
      'Correct the value. If `outcome` is `unknown`, the command was applied and only its result is unreadable: do not retry.',
  },
  OFFLINE: {
    about: 'calls',
    meaning: 'The node found no leader before the deadline. The command was not sent.',
    advice: 'Retry, or try another node. The message says why the node has no leader, if that is known.',
  },
  TIMEOUT: {
    about: 'calls',
    meaning: 'A read, a wait or an admin operation timed out. An admin operation may still take effect.',
    advice:
      'Retry. Check the members before you repeat a membership change. If `details.reason` is `query-limit`, make the query read less instead.',
  },
  UNKNOWN_OUTCOME: {
    about: 'calls',
    meaning:
      'The command was sent, and then it timed out or its node could not follow it. It may have been applied, or may still be.',
    advice: 'Call `group.outcome(error.details.id)`, or read the state to find out.',
  },
  OVERTAKEN: {
    about: 'calls',
    meaning:
      'The command was lost in a leader change, or `outcome()` was called before the command reached the log. For a read: a ' +
      'checkpoint replaced the state that would have served it.',
    advice: 'Retry. Nothing was applied.',
  },
  ABORTED: {
    about: 'calls',
    meaning: 'The caller’s `AbortSignal` aborted the call.',
    advice: '`outcome` says whether the command may have been applied.',
  },
  OVERLOADED: {
    about: 'calls',
    meaning: 'The node has reached its limit on pending calls or on connections. Nothing was sent.',
    advice:
      'Retry after `retryAfterMs`, or await `ready()` before each call for backpressure. `bound` names the limit.',
  },
  OUT_OF_MEMORY: {
    about: 'calls',
    meaning: 'A voter has too little memory left for this write. The write was not applied.',
    advice:
      'The message names the node, and says whether its data or its application takes the memory. Delete keys, let workers drain the queues, fix the leak, or give all nodes more memory.',
  },
  GROUP_CLOSED: {
    about: 'calls',
    meaning: 'The group, or this handle of it, was closed on this node.',
    advice: 'Open it again, or try another node.',
  },
  MACHINE_FAILED: {
    about: 'calls',
    meaning:
      'This node’s state machine threw an error and has stopped applying entries. The node still replicates and votes.',
    advice:
      'Try another node. If all nodes fail at the same entry, restart them with a program that can apply it, ' +
      'or skip the entry with `smalti skip`.',
  },
  REJECTED: {
    about: 'calls',
    meaning:
      'The state machine rejected the command, and nothing has changed. From `WorkQueue.result`, it means that the job is dead, was cancelled or has no stored result.',
    advice:
      'Correct the command; `cause.reason` says what is wrong with it. For the result of a job, read `details.reason`.',
  },
  COMMAND_SKIPPED: {
    about: 'calls',
    meaning: 'An operator skipped this command. No node applies it.',
    advice: 'Do not retry it unchanged: it made every state machine fail.',
  },
  STOPPED: {
    about: 'calls',
    meaning: 'The node has stopped permanently. `cause` is the underlying error.',
    advice: 'Try another node. Exit this process, and fix the problem in `cause`.',
  },
  REMOVED: {
    about: 'calls',
    meaning: 'The group has removed this node.',
    advice:
      'Exit the process. To rejoin, the node needs an empty directory and `--join`, or the `join` option.',
  },
  INDEX_PASSED: {
    about: 'calls',
    meaning: 'The state at that index is no longer available, because later entries have been applied.',
    advice: 'Request an index that has not been applied yet.',
  },
  DENIED: {
    about: 'calls',
    meaning:
      'The password or ticket of the client was refused, the ticket does not allow the call, or the node serves only local clients.',
    advice:
      'Pass a password of the nodes to `connectSmalti`, or a valid ticket with the grant that the message names.',
  },
  LOCK_LOST: {
    about: 'calls',
    meaning: 'This process no longer holds the lock.',
    advice:
      'Stop the work that the lock protects, and acquire it again. After `lock.run`, the work has finished, and its result is in `details.result`: check its effects before you repeat it.',
  },

  SESSION_UNKNOWN: {
    about: 'client sessions',
    meaning:
      'The client session does not exist: it was never opened, or it expired after an hour without a command.',
    advice: 'Read the state to find out what was applied, and open a new session.',
  },
  OUT_OF_ORDER: {
    about: 'client sessions',
    meaning:
      'A command with a lower sequence number in this session has not arrived. This command was not applied.',
    advice: 'Send the lower sequence number first.',
  },
  REPLY_GONE: {
    about: 'client sessions',
    meaning: 'The sequence number has been used, and its reply has been discarded.',
    advice:
      'Continue with the next sequence number. Read the state if you need to know what the command did.',
  },

  MEMBERSHIP_REFUSED: {
    about: 'members',
    meaning: 'A membership change or leadership transfer was refused. `details.reason` says why.',
    advice: 'Look up the reason in the documentation of membership changes.',
  },
  SKIP_REFUSED: {
    about: 'members',
    meaning: 'An entry was not skipped. `details.reason` says why.',
    advice: 'Look up the reason in the documentation of skipping entries.',
  },

  CHECKPOINT_FAILED: {
    about: 'checkpoints',
    meaning: 'The nodes did not agree on a checkpoint in time, or this node does not keep checkpoints.',
    advice: 'Retry, or try another node.',
  },
  DIVERGED: {
    about: 'checkpoints',
    meaning:
      'This node’s state differs from the majority’s, or a replay has given another state than the node had. The node serves no requests until it has repaired the state.',
    advice:
      'Try another node. If it happens again, the node stops: test its memory and disk, and check that the state machine is deterministic. After a replay, restore the edited handler, or set acceptReplayedState.',
  },
  ARCHIVE_FAILED: {
    about: 'checkpoints',
    meaning: 'A request to the checkpoint archive failed. The group keeps working without it.',
    advice:
      'Check the location, the credentials and the permissions that the message names. A node retries by itself.',
  },

  BAD_OPTION: {
    about: 'starting',
    meaning: 'An option, a flag or an argument is missing or invalid. The message names it.',
    advice: 'Correct the option, flag or argument that the message names.',
  },
  ADDRESS_IN_USE: {
    about: 'starting',
    meaning: 'Another process is listening on this address.',
    advice:
      'Stop that process, or choose another port. Each worker of node:cluster or pm2 needs its own ports and data directory.',
  },
  PLUGIN_MISMATCH: {
    about: 'starting',
    meaning:
      'A plugin was written for another version of its contract, lacks a capability that an option needs, or returned a value that the contract does not allow.',
    advice: 'Upgrade the package that the message names, or correct the method that it names.',
  },
  ALREADY_BORN: {
    about: 'starting',
    meaning:
      'The node was started to bootstrap a cluster, but found an existing one of which it is not a member, or the backups of ' +
      'an earlier one in its archive. For `smalti recover`: members of the old cluster are still running.',
    advice:
      'Start the node with `--join` and the address of a member. With backups or `smalti recover`, do what the message says.',
  },
  TWO_BOOTSTRAPS: { about: 'starting', meaning: UNUSED_CODE_TEXT, advice: '' },
  NOT_BLANK: { about: 'starting', meaning: UNUSED_CODE_TEXT, advice: '' },
  BAD_GENESIS: { about: 'starting', meaning: UNUSED_CODE_TEXT, advice: '' },

  STORAGE_LOCKED: {
    about: 'storage',
    meaning: 'Another process is using the data directory. The message gives its pid and host.',
    advice:
      'Stop that process. It may be running in another container with the same volume. To wait for it instead, set `directoryTimeoutMs` or `--directory-timeout`.',
  },
  STORAGE_FOREIGN: {
    about: 'storage',
    meaning:
      'The data directory or the checkpoint store belongs to another node, group or cluster. The message names both.',
    advice:
      'Give the node its own directory. If `smalti recover` replaced its cluster, use the new directory from the message.',
  },
  STORAGE_VERSION: {
    about: 'storage',
    meaning: 'The data was written by a newer release, in a format that this one does not support.',
    advice: 'Use the release that wrote it, or a newer one.',
  },
  STORAGE_CORRUPT: {
    about: 'storage',
    meaning:
      'Data on disk is corrupt, or `smalti restore` or `smalti recover` was interrupted. The message gives the file and offset.',
    advice:
      'Keep the directory: it may hold the only copy. If a majority of the voters is healthy, move it aside and restart the node, which fetches everything from its peers. Otherwise follow the message, or restore a backup. If a command was interrupted, run it again.',
  },
  STORAGE_FULL: {
    about: 'storage',
    meaning: 'The disk is full, has no free inodes, or a quota is exceeded. No data is lost.',
    advice: 'Free some space. The node retries every second and resumes automatically.',
  },
  STORAGE_FAILED: {
    about: 'storage',
    meaning:
      'A write, an fsync or a read of the log failed, so the content of the disk is unknown. The node stops.',
    advice:
      'Check the disk, and start the node again. If that fails and a majority of the voters is healthy, give it an empty directory on a working disk.',
  },
  STORAGE_CLOSED: {
    about: 'storage',
    meaning: 'The store was used after it had been closed.',
    advice: 'Open it again.',
  },
  STORAGE_RANGE: {
    about: 'storage',
    meaning:
      'The store does not have the requested data: entries outside its log, or a checkpoint chunk that has been garbage-collected.',
    advice: 'Retry with a newer checkpoint, or with a range that the log has.',
  },
  STORAGE_ACCESS: {
    about: 'storage',
    meaning: 'A file or a directory cannot be read, written or created.',
    advice: 'Correct the path or the permissions that the message names.',
  },
  STORAGE_AHEAD: {
    about: 'storage',
    meaning: 'This node has committed data that the rest of its group has lost.',
    advice:
      'Keep the directory: it may hold the only copy of that data. To rejoin, restart the node with an empty directory.',
  },

  UNKNOWN_GROUP: {
    about: 'connections',
    meaning:
      'The two nodes have no group in common: their keys or networks differ, or one has not opened this group yet.',
    advice:
      'If it persists, give both the same key file. A node that was started with the wrong key also needs an empty directory.',
  },
  BAD_PROOF: {
    about: 'connections',
    meaning:
      'The two nodes are in the same group, but have no key in common, or a proxy between them terminates TLS.',
    advice:
      'Give both the same key file. It can hold several keys. Let a proxy forward TCP, or give all nodes ' +
      '`--plaintext-peers`.',
  },
  WRONG_CLUSTER: {
    about: 'connections',
    meaning: 'The two nodes have the same key, but belong to different clusters.',
    advice:
      'Check for a swapped directory or a wrong address in `--peers`. A node whose cluster was abandoned ' +
      'needs an empty directory and `--join`.',
  },
  WRONG_NETWORK: {
    about: 'connections',
    meaning: 'The two nodes were started with different networks.',
    advice: 'Give both the same `--network`, or correct the peer address.',
  },
  ALREADY_BONDED: {
    about: 'connections',
    meaning:
      'Another process is running with this node’s data directory, or with a copy of it. The group keeps using that process.',
    advice:
      'Stop one of the two processes. If you restart it with an empty directory, it joins as a new node.',
  },
  VERSION_MISMATCH: {
    about: 'connections',
    meaning:
      'The two nodes have no protocol version in common, or something between them blocks their encryption.',
    advice:
      'Upgrade the older node. If the message says ' +
      '`is not encrypted`, let the proxy forward TCP, or give all nodes `--plaintext-peers`.',
  },
  BAD_HANDSHAKE: {
    about: 'connections',
    meaning: 'The peer’s first message is not a Smalti handshake.',
    advice:
      'Check that the address is the `--listen` address of a node, and that no proxy modifies the traffic.',
  },
  HANDSHAKE_TIMEOUT: {
    about: 'connections',
    meaning: 'The handshake timed out.',
    advice: 'Check the address, and any firewall or proxy in between. The node reconnects automatically.',
  },
  TOO_MANY: {
    about: 'connections',
    meaning:
      'Two nodes share more groups than one connection carries (`maxBondsPerLink`), or there are too many unauthenticated connections.',
    advice:
      'Follow the advice in the message. Look for other programs, or nodes with a wrong key, that connect to this port.',
  },
  FRAME_TOO_LARGE: {
    about: 'connections',
    meaning: 'A message exceeded the transport’s size limit.',
    advice: 'Give all nodes transports with the same `maxMessageBytes`.',
  },
  BAD_MESSAGE: {
    about: 'connections',
    meaning: 'A message is malformed. The nodes reconnect.',
    advice: 'If it happens again, check that the two nodes run compatible releases.',
  },
  LINK_LOST: {
    about: 'connections',
    meaning: 'The connection was lost. The nodes reconnect automatically.',
    advice: 'No action is needed unless it persists.',
  },
  DEPARTED: {
    about: 'connections',
    meaning: 'The other node has left the group or is stopping.',
    advice: 'Nothing.',
  },

  CANNOT_SYNC: {
    about: 'catching up',
    meaning: 'A node could not fetch its missing entries. The message says what each peer did.',
    advice: 'Check that nodes with those entries are running. The node retries automatically.',
  },
  CONTEXT_REVOKED: {
    about: 'catching up',
    meaning: 'A plugin used its context after its session or provider had ended.',
    advice: 'Fix the plugin: stop using the context when it ends.',
  },
  SYNC_REFUSED: {
    about: 'catching up',
    meaning:
      'A plugin tried to write entries that are corrupt, not contiguous with the log, or not committed. Nothing was written.',
    advice: 'Fetch them from another peer.',
  },
};
