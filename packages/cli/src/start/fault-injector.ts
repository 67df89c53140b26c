import type { DemoNode } from '@smalti/node/internal';
import type { DemoRequest } from '../local-cluster/ipc-messages.ts';
import type { ChildNode } from './child-node.ts';

/** The functions of the supervisor that a {@link FaultInjector} calls. */
export interface FaultInjectorDeps {
  /** Returns all nodes, except those that the group has removed. */
  nodes(): readonly ChildNode[];
  /** Restarts a node whose process has exited. */
  startAgain(node: ChildNode): void;
  print(line: string): void;
}

/** Injects the faults that dashboard users request, to demonstrate how the other nodes react. */
export class FaultInjector {
  readonly #deps: FaultInjectorDeps;
  #isLoadWanted = false;

  constructor(deps: FaultInjectorDeps) {
    this.#deps = deps;
  }

  handle(request: DemoRequest): void {
    if (request.type === 'write') this.#isLoadWanted = request.isWanted;
    else this.#injectFault(request);
    this.broadcastState();
  }

  /** Sends the state of all nodes to every node. */
  broadcastState(): void {
    const nodes = this.#deps.nodes();
    const states = nodes.map(
      (node): DemoNode => ({ id: node.place.id, http: node.place.http, state: stateOf(node) }),
    );
    const view = { nodes: states, writes: this.#isLoadWanted };
    // One node generates the demo writes. Choose that node again each time, because it must be able to reach
    // its peers.
    const writer = this.#isLoadWanted
      ? nodes.find((node) => node.online && stateOf(node) === 'runs')
      : undefined;
    for (const node of nodes) {
      node.send({ type: 'rehearsal', view });
      node.send({ type: 'write', isWanted: node === writer });
    }
  }

  #injectFault({ node: id, misfortune }: Extract<DemoRequest, { readonly type: 'strike' }>): void {
    const node = this.#deps.nodes().find(({ place }) => place.id === id);
    if (node === undefined) return;
    this.#deps.print(`${id}  ${misfortune}  requested from the dashboard`);
    if (misfortune === 'kill') node.kill('SIGKILL');
    else if (misfortune === 'pause') node.pause(true);
    else if (misfortune === 'cut-off') this.#setCutOff(node, true);
    else if (!node.alive) this.#deps.startAgain(node);
    else {
      if (node.paused) node.pause(false);
      if (node.cutOff) this.#setCutOff(node, false);
    }
  }

  #setCutOff(node: ChildNode, isCutOff: boolean): void {
    node.cutOff = isCutOff;
    node.send({ type: 'cut-off', isCutOff });
  }
}

function stateOf({ alive, paused, cutOff }: ChildNode): DemoNode['state'] {
  if (!alive) return 'ended';
  if (paused) return 'paused';
  return cutOff ? 'cut-off' : 'runs';
}
