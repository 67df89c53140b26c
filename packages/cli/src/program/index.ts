export { ExitCode } from './exit-codes.ts';
export { type Actions, errorLine, exitCodeOf, type Output, runProgram } from './program.ts';
