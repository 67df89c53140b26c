import type { ErrorCode } from './smalti-error.ts';

/** The description of an error code, from which the error reference is generated. */
export interface ErrorWords {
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

const UNUSED = 'No release raises this code. It stays for programs that name it.';

/** What each error code means, and what to do about it. */
export const ERROR_CATALOGUE: Readonly<Record<ErrorCode, ErrorWords>> = {
  NO_COMMANDS: {
    about: 'calls',
    meaning: '`executeMany` or `feedMany` was called without a command.',
    advice: 'Give at least one.',
  },
  COMMAND_TOO_LARGE: {
    about: 'calls',
    meaning:
      'The commands of one call have more bytes than `maxCommandBytes`, or than one message can carry.',
    advice: 'Split them into several calls, or raise the limit on all nodes.',
  },
  ENCODING: {
    about: 'calls',
    meaning: 'A codec refused a command, a query or a result.',
    advice:
      'Correct the value. If `outcome` is `unknown`, the command was applied, and only its result cannot be read: do not send it again.',
  },
  OFFLINE: {
    about: 'calls',
    meaning: 'The node found no leader before the deadline. The command was not sent.',
    advice:
      'Send it again, or ask another node. The message says why the node hears no leader, if that is known.',
  },
  TIMEOUT: {
    about: 'calls',
    meaning:
      'The deadline of a read, of a wait or of an operator’s change has passed. A change may still be made.',
    advice: 'Ask again. Look at the members before you repeat a change of them.',
  },
  UNKNOWN_OUTCOME: {
    about: 'calls',
    meaning: 'The deadline passed after the command was sent. It may have been applied, or may still be.',
    advice: 'Ask `group.outcome(error.details.id)`, or read to find out.',
  },
  OVERTAKEN: {
    about: 'calls',
    meaning:
      'The leader that had the command lost it, or somebody asked for its outcome before it arrived. For a read: a checkpoint replaced the state that it was to be answered from.',
    advice: 'Call again. Nothing was applied.',
  },
  ABORTED: {
    about: 'calls',
    meaning: 'The caller’s `AbortSignal` ended the call.',
    advice: '`outcome` says whether the command may have been applied.',
  },
  OVERLOADED: {
    about: 'calls',
    meaning:
      'As much as the node may keep in memory waits already, or as many connections are open. Nothing was sent.',
    advice: 'Try again after `retryAfterMs`, or await `ready()` before each call. `bound` names the limit.',
  },
  OUT_OF_MEMORY: {
    about: 'calls',
    meaning: 'A voter has too little memory left for this write. The write was not applied.',
    advice:
      'Delete keys, let workers drain the queues, or give all nodes more memory. The message names the node.',
  },
  GROUP_CLOSED: {
    about: 'calls',
    meaning: 'The group, or this handle of it, was closed on this node.',
    advice: 'Open another, or ask another node.',
  },
  MACHINE_FAILED: {
    about: 'calls',
    meaning:
      'The state machine of this node threw an error and applies nothing more. The node still replicates and votes.',
    advice:
      'Ask another node. If all nodes fail at the same entry, start them with a program that can apply it, or have the entry skipped with `smalti skip`.',
  },
  REJECTED: {
    about: 'calls',
    meaning: 'The state machine refused the command by its own rules. Nothing has changed.',
    advice: 'Correct the command; `cause.reason` says what is wrong with it.',
  },
  COMMAND_SKIPPED: {
    about: 'calls',
    meaning: 'An operator had this command skipped. No node applies it.',
    advice: 'Do not send it again unchanged: it stopped every state machine.',
  },
  STOPPED: {
    about: 'calls',
    meaning: 'The node has stopped for good. `cause` is the fault.',
    advice: 'Ask another node. End this process, and mend what `cause` names.',
  },
  REMOVED: {
    about: 'calls',
    meaning: 'The group has removed this node.',
    advice:
      'End the process. To come back the node needs an empty directory and `--join`, or the option `join`.',
  },
  INDEX_PASSED: {
    about: 'calls',
    meaning: 'The state at that index was asked for too late: later entries are applied.',
    advice: 'Name an index that is still to come.',
  },
  DENIED: {
    about: 'calls',
    meaning:
      'A node has refused the password, the ticket or the origin of a client, or the ticket does not grant the call.',
    advice: 'Check the credentials, or issue a ticket with the right that the message names.',
  },
  LOCK_LOST: {
    about: 'calls',
    meaning: 'This process holds the lock no more.',
    advice: 'Stop the work that the lock protects, and acquire it again.',
  },

  SESSION_UNKNOWN: {
    about: 'client sessions',
    meaning: 'There is no such session: it never began, or was forgotten after an hour without a command.',
    advice: 'Read to find out what was applied, and open another session.',
  },
  OUT_OF_ORDER: {
    about: 'client sessions',
    meaning: 'A lower number of the session has not arrived. The command was not applied.',
    advice: 'Send the lower number first.',
  },
  REPLY_GONE: {
    about: 'client sessions',
    meaning: 'The number was used, and the answer to it is not kept any more.',
    advice: 'Go on with the next number. Read, if you need to know what the command did.',
  },

  MEMBERSHIP_REFUSED: {
    about: 'members',
    meaning: 'A change of the members, or of the leader, was not made. `details.reason` says why.',
    advice: 'See the reasons in the table of members.',
  },
  SKIP_REFUSED: {
    about: 'members',
    meaning: 'An entry was not skipped. `details.reason` says why.',
    advice: 'See the reasons in the table of entries that no node can apply.',
  },

  CHECKPOINT_FAILED: {
    about: 'checkpoints',
    meaning: 'The nodes agreed on no checkpoint in time, or this node keeps none.',
    advice: 'Ask again, or ask another node.',
  },
  DIVERGED: {
    about: 'checkpoints',
    meaning:
      'The state of this node is not that of the majority. The node repairs it, and answers nothing until then.',
    advice:
      'Ask another node. If it happens again the node stops: test its memory and its disk, and whether the state machine is deterministic.',
  },

  BAD_OPTION: {
    about: 'starting',
    meaning: 'An option, a flag or an argument is missing or cannot be used. The message names it.',
    advice: 'Correct it as the message says.',
  },
  ADDRESS_IN_USE: {
    about: 'starting',
    meaning: 'Another process listens at this address.',
    advice:
      'End that process, or choose another port. Each worker of node:cluster or pm2 needs its own ports and data directory.',
  },
  PLUGIN_MISMATCH: {
    about: 'starting',
    meaning: 'A plugin was written for another version of its contract, or lacks what an option needs.',
    advice: 'Upgrade the package that the message names.',
  },
  ALREADY_BORN: {
    about: 'starting',
    meaning:
      'The node was told to found a cluster, and meets one that has no member of its name. For `smalti recover`: members of the old cluster still run.',
    advice:
      'Start the node with `--join` and the address of a member. With `smalti recover`, do what the message says.',
  },
  TWO_BOOTSTRAPS: { about: 'starting', meaning: UNUSED, advice: '' },
  NOT_BLANK: { about: 'starting', meaning: UNUSED, advice: '' },
  BAD_GENESIS: { about: 'starting', meaning: UNUSED, advice: '' },

  STORAGE_LOCKED: {
    about: 'storage',
    meaning: 'Another process uses the data directory. The message names its pid and its host.',
    advice: 'End that process. It may run in another container with the same volume.',
  },
  STORAGE_FOREIGN: {
    about: 'storage',
    meaning: 'The data directory belongs to another node, group or cluster. The message names both.',
    advice:
      'Give the node its own directory. If its cluster was given up with `smalti recover`, use the new directory that the message names.',
  },
  STORAGE_VERSION: {
    about: 'storage',
    meaning: 'The data was written by a newer program, in a format that this one does not know.',
    advice: 'Start the program that wrote it, or a newer one.',
  },
  STORAGE_CORRUPT: {
    about: 'storage',
    meaning:
      'Data on the disk is damaged, or `smalti restore` or `smalti recover` was interrupted. The message names the file and the place.',
    advice:
      'Remove the directory and start the node: it gets everything from the others. After an interrupted command, run that again.',
  },
  STORAGE_FULL: {
    about: 'storage',
    meaning: 'The disk is full, or a quota is used up. Nothing is lost.',
    advice: 'Make room. The node looks each second, and goes on by itself.',
  },
  STORAGE_FAILED: {
    about: 'storage',
    meaning: 'A write or a sync has failed, so nobody knows what is on the disk. The node stops.',
    advice:
      'Start the node with an empty directory on a disk that works: it gets everything from the others.',
  },
  STORAGE_CLOSED: {
    about: 'storage',
    meaning: 'The store was used after it had been closed.',
    advice: 'Open it again.',
  },
  STORAGE_RANGE: {
    about: 'storage',
    meaning:
      'The store does not have what was asked for: entries beyond its log, or a part of a checkpoint that was collected meanwhile.',
    advice: 'Ask again, with a newer checkpoint or a range that is there.',
  },
  STORAGE_ACCESS: {
    about: 'storage',
    meaning: 'A file or a directory cannot be read, written or made.',
    advice: 'Correct the path or the rights that the message names.',
  },
  STORAGE_AHEAD: {
    about: 'storage',
    meaning: 'This node has committed data that its group went on without.',
    advice:
      'Keep the directory: it may hold the only copy of that data. To have the node take part again, give it an empty one.',
  },

  UNKNOWN_GROUP: {
    about: 'connections',
    meaning:
      'The two nodes do not know the same group: their keys or networks differ, or one has not opened this group yet.',
    advice:
      'If it lasts, give both the same key file. A node that was started with the wrong key needs an empty directory, too.',
  },
  BAD_PROOF: {
    about: 'connections',
    meaning: 'The two nodes know the same group, and have no key in common.',
    advice: 'Give both the same key file. It can have several keys.',
  },
  WRONG_CLUSTER: {
    about: 'connections',
    meaning: 'The two nodes have the same key and belong to different clusters.',
    advice:
      'Look for an exchanged directory or a wrong address in `--peers`. A node whose cluster was given up needs an empty directory and `--join`.',
  },
  WRONG_NETWORK: {
    about: 'connections',
    meaning: 'The two nodes were started with different networks.',
    advice: 'Give both the same `--network`, or the address of a node of their own.',
  },
  ALREADY_BONDED: {
    about: 'connections',
    meaning:
      'Another process runs with the data directory of this node, or with a copy of it. The group goes on with that one.',
    advice: 'End one of the two. With an empty directory it joins as a new node.',
  },
  VERSION_MISMATCH: {
    about: 'connections',
    meaning: 'The two nodes speak no common version of the protocol.',
    advice: 'Upgrade the older one, by way of a release that knows both versions.',
  },
  BAD_HANDSHAKE: {
    about: 'connections',
    meaning: 'What came first over the connection is not what a node says.',
    advice:
      'Look whether the address is the `--listen` address of a node, and whether anything in between changes bytes.',
  },
  HANDSHAKE_TIMEOUT: {
    about: 'connections',
    meaning: 'The other side did not answer in time.',
    advice: 'Look at the address, and for a firewall or proxy in between. The node dials again by itself.',
  },
  TOO_MANY: {
    about: 'connections',
    meaning:
      'Two nodes share more groups than one connection carries (`maxBondsPerLink`), or many connections came that belong to no member.',
    advice:
      'Do what the message says. Look for other programs, or nodes with a wrong key, that dial this port.',
  },
  FRAME_TOO_LARGE: {
    about: 'connections',
    meaning: 'A message was longer than the transport takes.',
    advice: 'Give all nodes transports with the same `maxMessageBytes`.',
  },
  BAD_MESSAGE: {
    about: 'connections',
    meaning: 'A message cannot be read. The connection is made anew.',
    advice: 'If it happens again, look whether the releases of both nodes fit each other.',
  },
  LINK_LOST: {
    about: 'connections',
    meaning: 'The connection broke. The nodes dial each other again.',
    advice: 'Nothing, unless it lasts.',
  },
  DEPARTED: {
    about: 'connections',
    meaning: 'The other node has left the group or is stopping.',
    advice: 'Nothing.',
  },

  CANNOT_SYNC: {
    about: 'catching up',
    meaning: 'A node could not get the entries that it lacks. The message says what each peer did.',
    advice: 'Look whether nodes are up that have them. The node tries again by itself.',
  },
  CONTEXT_REVOKED: {
    about: 'catching up',
    meaning: 'A plugin used its context after its session or provider had ended.',
    advice: 'Correct the plugin: drop the context when it ends.',
  },
  SYNC_REFUSED: {
    about: 'catching up',
    meaning:
      'A plugin asked to write entries that are damaged, do not join the log or are not committed. Nothing was written.',
    advice: 'Ask another peer for them.',
  },
};
