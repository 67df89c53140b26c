export {
  askNode,
  authorizationOf,
  beginRequest,
  type Credentials,
  type Failure,
  failureOf,
  onceConnected,
  unanswered,
  understand,
  unreachable,
} from './ask-node.ts';
export { runClient, tellFailure } from './run-client.ts';
