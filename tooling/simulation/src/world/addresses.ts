import type { Medium, SimNetwork } from '@smalti/simulator';

/** Where a node is after it has moved so many times; before, its name is its address. */
export function addressAfter(id: string, moves: number): string {
  return moves === 0 ? id : `${id}.${moves}`;
}

/**
 * The network of the machines, for nodes that reach each other by addresses: what happens between two machines happens to
 * whatever is there now.
 *
 * @param addressOf where the node of a machine is.
 */
export function byAddress(network: SimNetwork, addressOf: (id: string) => string): Medium {
  const machineAt = (address: string): string => {
    const end = address.indexOf('.');
    return end < 0 ? address : address.slice(0, end);
  };
  return {
    carry: (from, to, bytes, deliver, lane) =>
      network.carry(machineAt(from), machineAt(to), bytes, deliver, lane),
    onCut: (listener) => network.onCut((a, b) => listener(addressOf(a), addressOf(b))),
  };
}
