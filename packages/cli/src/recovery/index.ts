export { terminal } from './ask-terminal.ts';
export { runRecover } from './run-recover.ts';
