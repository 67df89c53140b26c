import { asList, type Body } from '../requests/http-request.ts';
import { cell } from '../terminal/format.ts';

/**
 * Returns a line for each membership problem: stalled members, voters that are down, and ids that two running
 * nodes share.
 */
export function memberWarnings(body: Body): string {
  const members = asList(body.members);
  const twice = members.flatMap((member, i) => {
    const other = members.find(({ id }, j) => id === member.id && j > i);
    const run = other !== undefined && member.heard === true && other.heard === true;
    return run ? [duplicateIdLine(member, other)] : [];
  });
  const stalled = members
    .filter((member) => member.stalled === true)
    .map(({ id, loading }) =>
      loading
        ? `${cell(id)} is loading its state: its own status shows the progress`
        : `${cell(id)} is stalled, and counts as down: its own status names what it waits for`,
    );
  return [...stalled, ...describeDownVoters(body), ...twice].map((line) => `${line}\n`).join('');
}

function describeDownVoters(body: Body): string[] {
  const voters = asList(body.members).filter(({ role }) => role === 'voter');
  const down = voters.filter((voter) => voter.heard === false || voter.stalled === true);
  if (down.length === 0) return [];
  const up = voters.length - down.length;
  const spare = up - Math.floor(voters.length / 2) - 1;
  const names = down.map(({ id }) => cell(id)).join(', ');
  if (spare < 0 && down.some(({ stalled }) => stalled === true))
    return [`${up} of ${voters.length} voters are up (down: ${names}): a majority needs ${-spare} more`];
  if (spare < 0) {
    const summary = `${cell(body.id)} can reach ${up} of ${voters.length} voters (unreachable: ${names})`;
    return [`${summary}: writes through this node fail until it reaches ${-spare} more`];
  }
  const rest =
    spare === 0
      ? 'one more failure stops the group'
      : `the group tolerates ${spare} more ${spare === 1 ? 'failure' : 'failures'}`;
  return [`${up} of ${voters.length} voters are up (down: ${names}): ${rest}`];
}

/**
 * Describes two nodes that were started with the same id. The node that started later is usually not a voter.
 */
function duplicateIdLine(one: Body, other: Body): string {
  const [stays, goes] = one.role === 'voter' ? [one, other] : [other, one];
  const { id, incarnation, address } = goes;
  return (
    `two nodes have the id ${cell(id)}, at ${cell(stays.address)} and ${cell(address)}: restart the second ` +
    'with another --id and an empty directory, and remove its old membership: smalti remove ' +
    `${cell(id)}@${cell(incarnation)}`
  );
}
