import type { RehearsedNode } from '@smalti/node/internal';
import type { Wish } from '../local-cluster/ipc-messages.ts';
import type { ChildNode } from './child-node.ts';

/** The parts of the cluster that a {@link Rehearsal} needs. */
export interface RehearsalDeps {
  /** Returns all nodes, except those that the group has removed. */
  nodes(): readonly ChildNode[];
  /** Restarts a node whose process has exited. */
  startAgain(node: ChildNode): void;
  print(line: string): void;
}

/** Injects the faults that dashboard users request, to demonstrate how the other nodes react. */
export class Rehearsal {
  readonly #deps: RehearsalDeps;
  #writes = false;

  constructor(deps: RehearsalDeps) {
    this.#deps = deps;
  }

  fulfil(wish: Wish): void {
    if (wish.type === 'write') this.#writes = wish.isWanted;
    else this.#injectFault(wish);
    this.share();
  }

  /** Sends the state of all nodes to every node. */
  share(): void {
    const nodes = this.#deps.nodes();
    const states = nodes.map(
      (node): RehearsedNode => ({ id: node.place.id, http: node.place.http, state: stateOf(node) }),
    );
    const view = { nodes: states, writes: this.#writes };
    // One node generates the demo writes. Choose that node again each time, because it must be able to reach its peers.
    const writer = this.#writes ? nodes.find((node) => node.online && stateOf(node) === 'runs') : undefined;
    for (const node of nodes) {
      node.send({ type: 'rehearsal', view });
      node.send({ type: 'write', isWanted: node === writer });
    }
  }

  #injectFault({ node: id, misfortune }: Extract<Wish, { readonly type: 'strike' }>): void {
    const node = this.#deps.nodes().find(({ place }) => place.id === id);
    if (node === undefined) return;
    this.#deps.print(`${id}  ${misfortune}  requested from the dashboard`);
    if (misfortune === 'kill') node.kill('SIGKILL');
    else if (misfortune === 'pause') node.pause(true);
    else if (misfortune === 'cut-off') this.#cutOff(node, true);
    else if (!node.alive) this.#deps.startAgain(node);
    else {
      if (node.paused) node.pause(false);
      if (node.cutOff) this.#cutOff(node, false);
    }
  }

  #cutOff(node: ChildNode, isCutOff: boolean): void {
    node.cutOff = isCutOff;
    node.send({ type: 'cut-off', isCutOff });
  }
}

function stateOf({ alive, paused, cutOff }: ChildNode): RehearsedNode['state'] {
  if (!alive) return 'ended';
  if (paused) return 'paused';
  return cutOff ? 'cut-off' : 'runs';
}
