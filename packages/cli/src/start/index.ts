export { lastingOutput } from './lasting-output.ts';
export { runStart } from './run-start.ts';
