import { nodeHasher } from '@smalti/platform-node';
import type { ComponentScenario } from '../component-scenario.ts';
import { check } from '../standalone-program.ts';
import { KeptCheckpoints } from './kept-checkpoints.ts';

/** Commits and drops checkpoints, and crashes at random points. Committed checkpoints must be intact after a restart. */
export const checkpointHistory: ComponentScenario = {
  name: 'a history of checkpoints',
  run: (program) => {
    const { random, sim } = program;
    const checkpoints = new KeptCheckpoints(program);
    for (let round = 2 + random.below(3); round > 0; round--) {
      for (let left = 1 + random.below(2); left > 0; left--) checkpoints.keep();
      checkpoints.drop();
      if (random.chance(0.5)) program.rest();
      else for (let steps = random.below(20); steps > 0; steps--) sim.step();
      if (random.chance(0.3)) {
        program.rest();
        checkpoints.look();
        continue;
      }
      program.restart(random.pick(['kill', 'power loss']));
      checkpoints.open();
    }
  },
};

/** A read in progress returns correct data even if its checkpoint and file are dropped meanwhile. */
export const readWhileDropped: ComponentScenario = {
  name: 'a part that is read as it is dropped',
  run: (program) => {
    const { node, random } = program;
    const checkpoints = new KeptCheckpoints(program);
    checkpoints.keep();
    const parts = checkpoints.kept.flatMap((checkpoint) => [...checkpoint.parts]);
    const { latency } = node.disk;
    node.disk.latency = (operation) =>
      operation.kind === 'read' ? random.between(1, 500) : latency(operation);
    let answers = 0;
    for (const [name, bytes] of parts) {
      checkpoints.store.get(name, (_, found) => {
        answers += 1;
        check(found === null || nodeHasher.equal(found, bytes), `part ${name} is returned with other bytes`);
      });
    }
    checkpoints.drop();
    program.rest();
    check(answers === parts.length, 'a read of a part completes even if the part is dropped');
    node.disk.latency = latency;
    checkpoints.keep();
    checkpoints.look();
  },
};
