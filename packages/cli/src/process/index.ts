export { type LogOutput, standardOutput } from './log-output.ts';
export { isNodeMessage, type NodeMessage, type ParentMessage, type Wish } from './node-messages.ts';
export { runNodeProcess } from './node-process.ts';
