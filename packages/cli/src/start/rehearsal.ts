import type { RehearsedNode } from '@smalti/node/internal';
import type { Wish } from '../process/index.ts';
import type { ChildNode } from './child-node.ts';

/** What a {@link Rehearsal} needs of the cluster. */
export interface RehearsalParts {
  /** All nodes but those that the group has removed. */
  nodes(): readonly ChildNode[];
  /** Starts a node again whose process has ended. */
  startAgain(node: ChildNode): void;
  say(line: string): void;
}

/** Does to nodes what is wished on their pages, so that one sees what the others make of it. */
export class Rehearsal {
  readonly #parts: RehearsalParts;
  #writes = false;

  constructor(parts: RehearsalParts) {
    this.#parts = parts;
  }

  fulfil(wish: Wish): void {
    if (wish.type === 'write') this.#writes = wish.isWanted;
    else this.#strike(wish);
    this.share();
  }

  /** Tells all nodes how it is with all. */
  share(): void {
    const nodes = this.#parts.nodes();
    const states = nodes.map(
      (node): RehearsedNode => ({ id: node.place.id, http: node.place.http, state: stateOf(node) }),
    );
    const view = { nodes: states, writes: this.#writes };
    // One that can be heard by the others; it may be another each time.
    const writer = this.#writes ? nodes.find((node) => node.online && stateOf(node) === 'runs') : undefined;
    for (const node of nodes) {
      node.tell({ type: 'rehearsal', view });
      node.tell({ type: 'write', isWanted: node === writer });
    }
  }

  #strike({ node: id, misfortune }: Extract<Wish, { readonly type: 'strike' }>): void {
    const node = this.#parts.nodes().find(({ place }) => place.id === id);
    if (node === undefined) return;
    this.#parts.say(`${id}  ${misfortune}  as wished on the page`);
    if (misfortune === 'kill') node.kill('SIGKILL');
    else if (misfortune === 'pause') node.pause(true);
    else if (misfortune === 'cut-off') this.#cutOff(node, true);
    else if (!node.alive) this.#parts.startAgain(node);
    else {
      if (node.paused) node.pause(false);
      if (node.cutOff) this.#cutOff(node, false);
    }
  }

  #cutOff(node: ChildNode, isCutOff: boolean): void {
    node.cutOff = isCutOff;
    node.tell({ type: 'cut-off', isCutOff });
  }
}

function stateOf({ alive, paused, cutOff }: ChildNode): RehearsedNode['state'] {
  if (!alive) return 'ended';
  if (paused) return 'paused';
  return cutOff ? 'cut-off' : 'runs';
}
