import { allTests } from './tooling/config/src/vitest.ts';

export default await allTests();
