export type { GroupMessage } from './generated/typed-messages.ts';
export { decodeMessage } from './group-message.ts';
