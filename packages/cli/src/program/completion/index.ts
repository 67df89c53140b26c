export { completionOf } from './completion-of.ts';
