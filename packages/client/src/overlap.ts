/** The properties in which a keyspace operation lists the keys and the hash fields that it accesses. */
interface Names {
  readonly op?: string;
  readonly key?: string;
  readonly keys?: readonly string[];
  readonly name?: string;
  readonly field?: string;
  readonly fields?: readonly string[];
  readonly items?: readonly (readonly unknown[])[];
  readonly steps?: readonly Names[];
}

/** Returns true if a command of the typed API can change the result of a query. Null stands for a call of a custom state machine. */
export function overlaps(query: Names | null, command: Names | null): boolean {
  if (query === null || command === null) return true;
  if (command.steps !== undefined) return command.steps.some((step) => overlaps(query, step));
  const read = keysOf(query);
  if (!keysOf(command).some((key) => read.includes(key))) return false;
  const written = fieldsOf(command);
  return (
    query.fields === undefined || written === undefined || query.fields.some((each) => written.includes(each))
  );
}

function keysOf({ key, keys, name }: Names): readonly (string | undefined)[] {
  return keys ?? [key ?? name];
}

function fieldsOf({ op, field, fields, items }: Names): readonly unknown[] | undefined {
  if (op === 'hset') return items?.map(([name]) => name);
  return field === undefined ? fields : [field];
}
