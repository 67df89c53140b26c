export { showBytes, showTime } from './amounts.ts';
export { Bar } from './bar.ts';
export type { Stage } from './bar-line.ts';
export { type LastLine, lastLineHere } from './last-line.ts';
export { type ProgressCallback, withProgress } from './progress.ts';
