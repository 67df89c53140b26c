import { encodeText } from '@smalti/core/steps';
import { nodeHasher } from '@smalti/platform-node';
import type { ComponentScenario } from '../component-scenario.ts';
import { replace, shorten } from '../disks.ts';
import type { StandaloneProgram } from '../standalone-program.ts';
import { KeptCheckpoints } from './kept-checkpoints.ts';

const SECTOR = 512;

function pathOf({ node, random }: StandaloneProgram, kind: 'pack' | 'manifest'): string {
  return random.pick(node.disk.paths().filter((path) => path.startsWith(kind)));
}

/** Returns the end of the written data in a file. */
function endOf({ node }: StandaloneProgram, path: string): number {
  return node.disk.contents(path).findLastIndex((byte) => byte !== 0) + 1;
}

const CORRUPTIONS: readonly ((program: StandaloneProgram) => void)[] = [
  (program) => {
    const path = pathOf(program, 'pack');
    program.node.disk.corrupt(
      path,
      program.random.below(endOf(program, path)),
      1 + program.random.below(255),
    );
  },
  (program) => {
    const path = pathOf(program, 'pack');
    shorten(program, path, program.random.below(endOf(program, path)));
  },
  // Writes a few bytes into space that was never used.
  (program) => {
    const path = pathOf(program, 'pack');
    shorten(program, path, SECTOR * Math.ceil(endOf(program, path) / SECTOR) + 10);
  },
  (program) => {
    const path = pathOf(program, 'manifest');
    program.node.disk.corrupt(path, program.random.below(endOf(program, path)), 0x80);
  },
  (program) => program.node.disk.remove(pathOf(program, program.random.pick(['pack', 'manifest']))),
  // Writes a well-formed manifest whose log index is impossibly high.
  (program) => {
    const index = '9'.repeat(16);
    const lines = [
      'smalti manifest 1',
      `index ${index}`,
      'term 1',
      `root ${'ab'.repeat(32)}`,
      'format 1',
      'bytes 1',
      'agreed no',
    ];
    replace(program, `manifest-${index}`, encodeText(lines, nodeHasher));
  },
];

/** Corrupts a closed checkpoint directory. Corrupt data must count as missing, and can be stored again. */
export const damagedCheckpoints: ComponentScenario = {
  name: 'checkpoints that are damaged',
  weight: 2,
  run: (program) => {
    const checkpoints = new KeptCheckpoints(program);
    for (let left = 1 + program.random.below(3); left > 0; left--) checkpoints.keep();
    checkpoints.close();
    program.random.pick(CORRUPTIONS)(program);
    checkpoints.openDamaged();
  },
};
