import type { Medium, SimNetwork } from '@smalti/simulator';

/** Returns a node's address after this many moves. Before the first move, its id is its address. */
export function addressAfterMoves(id: string, moves: number): string {
  return moves === 0 ? id : `${id}.${moves}`;
}

/**
 * Wraps the simulated network, which connects hosts, so that nodes can dial by address. A fault between two
 * hosts affects whichever addresses they currently have.
 *
 * @param addressOf returns the current address of a host's node.
 */
export function addressedMedium(network: SimNetwork, addressOf: (id: string) => string): Medium {
  const machineAt = (address: string): string => {
    const end = address.indexOf('.');
    return end < 0 ? address : address.slice(0, end);
  };
  return {
    carry: (from, to, ...message) => network.carry(machineAt(from), machineAt(to), ...message),
    onCut: (listener) => network.onCut((a, b) => listener(addressOf(a), addressOf(b))),
  };
}
