import { beforeEach, expect, it } from 'vitest';
import type { ParentMessage } from '../../src/local-cluster/ipc-messages.ts';
import type { ChildNode } from '../../src/start/child-node.ts';
import { FaultInjector } from '../../src/start/fault-injector.ts';

/** A stand-in for a node's process, which records the actions taken on the node. */
class FakeNode {
  readonly place: { readonly id: string; readonly http: string };
  readonly actions: string[] = [];
  readonly messages: ParentMessage[] = [];
  alive = true;
  online = true;
  paused = false;
  cutOff = false;

  constructor(id: string) {
    this.place = { id, http: `${id}:80` };
  }

  kill(signal: string): void {
    this.actions.push(signal);
    this.alive = false;
  }

  pause(isPaused: boolean): void {
    this.paused = isPaused;
  }

  send(message: ParentMessage): void {
    this.messages.push(message);
  }
}

let nodes: FakeNode[];
let faults: FaultInjector;

const injectFault = (node: string, misfortune: 'kill' | 'pause' | 'cut-off' | 'heal') =>
  faults.handle({ type: 'strike', node, misfortune });
const states = () => {
  const last = nodes[2]?.messages.findLast((message) => message.type === 'rehearsal');
  return last?.type === 'rehearsal' ? last.view.nodes.map(({ state }) => state) : [];
};
const writers = () =>
  nodes.flatMap(({ place, messages }) => {
    const last = messages.findLast((message) => message.type === 'write');
    return last?.type === 'write' && last.isWanted ? [place.id] : [];
  });

beforeEach(() => {
  nodes = ['n1', 'n2', 'n3'].map((id) => new FakeNode(id));
  faults = new FaultInjector({
    nodes: () => nodes as unknown as readonly ChildNode[],
    startAgain: ({ place }) => {
      nodes = nodes.map((node) => (node.place.id === place.id ? new FakeNode(place.id) : node));
    },
    print: () => {},
  });
});

it('injects the requested faults, undoes them, and broadcasts the state of the nodes', () => {
  injectFault('n1', 'kill');
  injectFault('n2', 'pause');
  expect(states()).toEqual(['ended', 'paused', 'runs']);
  injectFault('n1', 'heal');
  injectFault('n2', 'heal');
  injectFault('n3', 'cut-off');
  injectFault('n9', 'kill');
  expect(states()).toEqual(['runs', 'runs', 'cut-off']);
  expect(nodes[2]?.messages).toContainEqual({ type: 'cut-off', isCutOff: true });
  injectFault('n3', 'heal');
  expect(nodes[2]?.messages).toContainEqual({ type: 'cut-off', isCutOff: false });
});

it('keeps one node writing at a time, whichever node has a fault', () => {
  faults.handle({ type: 'write', isWanted: true });
  expect(writers()).toEqual(['n1']);
  injectFault('n1', 'pause');
  expect(writers()).toEqual(['n2']);
  injectFault('n1', 'heal');
  expect(writers()).toEqual(['n1']);
  faults.handle({ type: 'write', isWanted: false });
  expect(writers()).toEqual([]);
});
