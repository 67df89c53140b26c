import { expect } from 'vitest';

// `toMatchObject` lets a bare regular expression match every string. This tester makes such an assertion
// fail.
expect.addEqualityTesters([
  (actual, expected) => (expected instanceof RegExp && !(actual instanceof RegExp) ? false : undefined),
]);
