import type { GroupEvent } from '@smalti/raft';
import type { AuditEntry } from '../audit/audit-entry.ts';
import { byName } from '../view/natural-order.ts';
import type { EventReport } from '../view/view.ts';

type Description = Omit<EventReport, 'time'>;
type EventOf<Type extends GroupEvent['type']> = Extract<GroupEvent, { readonly type: Type }>;

/** Describes an event that the node `self` has observed. Returns null for events that only programs need. */
export function describeEvent(event: GroupEvent, self: string): EventReport | null {
  const description = toDescription(event, self);
  return description === null ? null : { time: event.time, ...description };
}

/** Describes an admin operation. */
export function describeAdminOperation({ time, node, detail, by, outcome }: AuditEntry): EventReport {
  const key = `order ${node} ${time} ${detail}`;
  const text = `${detail}: requested on ${node} by ${by}`;
  if (outcome === 'done') return { time, key, tone: 'plain', text };
  return { time, key, tone: 'bad', text: `${text}; failed: ${outcome}` };
}

function toDescription(event: GroupEvent, self: string): Description | null {
  switch (event.type) {
    case 'leader':
      return event.leader === null
        ? badEvent(`lost ${self}`, `${self} has no leader`)
        : goodEvent(`leader ${event.term}`, `${event.leader} became leader in term ${event.term}`);
    case 'online':
      return event.online
        ? goodEvent(`online ${self}`, `${self} is online`)
        : badEvent(`offline ${self}`, `${self} is offline`);
    case 'stall':
      return event.stalled
        ? badEvent(`stalled ${event.member}`, `${event.member} is stalled`)
        : goodEvent(`resumed ${event.member}`, `${event.member} makes progress again`);
    case 'bonded':
      return goodEvent(`reached ${event.peer}`, `${event.peer} is reachable`);
    case 'unbonded':
      return event.code === 'DEPARTED'
        ? plainEvent(`gone ${event.peer}`, `${event.peer} has shut down or left`)
        : badEvent(`gone ${event.peer}`, `${event.peer} is unreachable`);
    case 'refused':
      return describeRefusal(event, self);
    case 'configuration':
      return describeMembers(event);
    case 'catch-up':
      return describeCatchUp(event, self);
    case 'checkpoint':
      return describeCheckpoint(event, self);
    case 'machine-failed':
      return badEvent(`failed ${self}`, `${self} stopped applying entries: ${event.error.message}`);
    case 'skip':
      return plainEvent(
        `skip ${event.entry.index}`,
        `${event.by} skipped entry ${groupThousands(event.entry.index)}: ${event.reason}`,
      );
    case 'disk':
      return event.full
        ? badEvent(`disk ${self}`, `the disk of ${self} is full`)
        : goodEvent(`disk ${self}`, `the disk of ${self} has free space again`);
    case 'note':
      return event.level === 'warn' ? badEvent(`note ${event.text}`, `${self}: ${event.text}`) : null;
    case 'removed':
      return plainEvent(`removed ${self}`, `${self} was removed from the group`);
    case 'stopped':
      return badEvent(`stopped ${self}`, `${self} has stopped: ${event.error.message}`);
    case 'role':
    case 'doubt':
    case 'missed':
      return null;
  }
}

/**
 * Ignores the refusals that repeat while a peer is down, because the peer's disconnection has already been
 * reported.
 */
function describeRefusal({ refusal }: EventOf<'refused'>, self: string): Description | null {
  const { code, claimed, address, detail } = refusal;
  if (code === 'LINK_LOST' || code === 'DEPARTED' || code === 'HANDSHAKE_TIMEOUT') return null;
  const who = claimed ?? address;
  return badEvent(`refused ${who} ${code}`, `${self} and ${who} cannot connect: ${detail}`);
}

function describeMembers({ voters, learners, outgoing }: EventOf<'configuration'>): Description {
  const names = (list: readonly { readonly id: string }[]): string => {
    return list
      .map(({ id }) => id)
      .sort(byName)
      .join(', ');
  };
  const learning =
    learners.length === 0 ? '' : `; learner${learners.length === 1 ? '' : 's'}: ${names(learners)}`;
  const leaving = outgoing.length === 0 ? '' : `, replacing ${names(outgoing)}`;
  const text = `voter${voters.length === 1 ? '' : 's'}: ${names(voters)}${leaving}${learning}`;
  return plainEvent(`members ${text}`, text);
}

function describeCatchUp(event: EventOf<'catch-up'>, self: string): Description | null {
  switch (event.stage) {
    case 'opened': {
      const lacks = event.ceiling - event.position.index;
      const what = lacks > 0 ? `at least ${groupThousands(lacks)} entries` : 'missing entries';
      return plainEvent(`catch-up ${self}`, `${self} is fetching ${what} from its peers`);
    }
    case 'done':
      return goodEvent(`caught-up ${self}`, `${self} has caught up`);
    case 'failed':
      return badEvent(
        `catch-up ${self}`,
        `${self} could not catch up yet${event.reason === null ? '' : `: ${event.reason}`}`,
      );
    default:
      return null;
  }
}

function describeCheckpoint(event: EventOf<'checkpoint'>, self: string): Description {
  if (event.stage === 'repaired') return goodEvent(`repaired ${self}`, `the state of ${self} was repaired`);
  const at = groupThousands(event.marker.index);
  const key = `checkpoint ${event.marker.index} ${event.stage}`;
  switch (event.stage) {
    case 'agreed':
      return plainEvent(key, `a checkpoint was taken at entry ${at}`);
    case 'diverged':
      return badEvent(
        `${key} ${self}`,
        `the state of ${self} diverged from the majority at entry ${at}, and is being repaired`,
      );
    default:
      return badEvent(key, `there was no agreement on a checkpoint at entry ${at}`);
  }
}

/** Avoids `toLocaleString`, whose first call loads locale data and would delay commands by 20 ms or more. */
function groupThousands(number: number): string {
  return String(number).replace(/\B(?=(\d{3})+$)/g, ',');
}

const goodEvent = (key: string, text: string): Description => ({ key, tone: 'good', text });
const badEvent = (key: string, text: string): Description => ({ key, tone: 'bad', text });
const plainEvent = (key: string, text: string): Description => ({ key, tone: 'plain', text });
