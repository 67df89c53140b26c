/**
 * Checks that time, randomness and timers come through ports (injected interfaces) in the zones marked
 * `portsOnly`.
 */
import { zoneOf } from './imports.ts';
import { parse } from './parse.ts';
import { isGenerated, type Repository, type Violation } from './repository.ts';
import { portBypassingGlobals, type Zone, zones } from './rules.ts';

export function checkPortBypasses(repository: Repository, table: readonly Zone[] = zones): Violation[] {
  const violations: Violation[] = [];
  for (const file of repository.files) {
    if (isGenerated(file.path) || zoneOf(table, file.path)?.portsOnly !== true) continue;
    const { globals, currentDates } = parse(file);
    const found = [...globals.filter(({ name }) => portBypassingGlobals.includes(name)), ...currentDates];
    for (const { name, line } of found) {
      violations.push({ path: file.path, line, message: `uses ${name}, which is behind a port` });
    }
  }
  return violations;
}
