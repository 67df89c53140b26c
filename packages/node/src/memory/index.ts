export { backlogOf } from './backlog.ts';
export { paceCollector } from './collector-pace.ts';
export { type Heap, processHeap } from './heap.ts';
export { NodeMemory } from './node-memory.ts';
