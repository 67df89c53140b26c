import type { CheckerFactory } from '../observe/checker.ts';

/**
 * When an entry is first considered committed, a majority of voters has it and all earlier entries on disk
 * (Raft §5.3). The voters are those of the newest configuration in the committing node's log. There is one
 * exception: the commit itself may just have caused a newer configuration to be written. The configuration at
 * the committed entry then applies instead. That exception is also safe during a joint configuration, because
 * an election needs a majority of the previous configuration.
 */
export const committedIsDurable: CheckerFactory = (oracle) => ({
  name: 'the commit index stays within what a majority has on disk',
  commitSeen: (node, index) => {
    if (index <= oracle.commitIndex) return;
    const mirror = oracle.mirror(node);
    const term = mirror.terms[index] ?? -1;
    if (oracle.isOnMajority(mirror.configuration, index, term)) return;
    if (oracle.isOnMajority(mirror.configurationAt(index), index, term)) return;
    const what = `${node} considers entry ${index} of term ${term} committed, but no majority has it on disk`;
    oracle.violate('the commit index stays within what a majority has on disk', what);
  },
});
