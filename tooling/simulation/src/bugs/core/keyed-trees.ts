import { type Bug, bugsFor } from '../bug.ts';

const CONVERSION_TEST = 'packages/core/test/checkpoint/conversion.test.ts';

/** Bugs in the trees of checkpoint format 2, and in the conversion to it. */
export const KEYED_TREE_BUGS: readonly Bug[] = [
  ...bugsFor(CONVERSION_TEST, /equals a full cut/, {
    'converted-runs-are-reused': {
      what: 'A step of a conversion reuses the chunks that it should convert',
      marks: { 'clip-runs': '[run]' },
    },
    'clip-ignores-shift': {
      what: 'An unpaged member converts the wrong items after insertions or deletions',
      marks: { 'clip-shift': '0' },
    },
    'sealed-on-overflow': {
      what: 'A node that ended because the next entry did not fit counts as sealed',
      marks: { 'overflow-is-unsealed': 'true' },
    },
    'sealed-ignores-last-child': {
      what: 'An inner node counts as sealed although its last child is not',
      marks: { 'sealed-last-child': 'true' },
    },
    'keyed-parent-trusts-proof': {
      what: 'A node of format 1 counts as proof that a keyed node has no boundary',
      marks: { 'proof-is-for-unkeyed': 'false' },
    },
    'proof-uses-new-sizes': {
      what: 'The proof that an unconverted node has no boundary uses the sizes of keyed nodes',
      marks: { 'proof-sizes': 'true' },
    },
  }),
  ...bugsFor(CONVERSION_TEST, /finds every key/, {
    'truncated-key-is-whole': {
      what: 'A search takes the truncated key of an inner node for the whole key',
      marks: { 'truncated-key': 'false' },
    },
  }),
];
