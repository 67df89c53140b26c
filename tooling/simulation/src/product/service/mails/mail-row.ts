/** The checks read these fields of a stored task. */
export interface MailRow {
  readonly key: string;
  readonly id: string;
  readonly input: Uint8Array;
  readonly nextAt: number | null;
  readonly attempts: number;
  readonly error: string | null;
}

type StoredRow = [
  id: string,
  name: string,
  input: Uint8Array,
  dueAt: number,
  nextAt: number | null,
  attempts: number,
  error: string | null,
];

export function toMailRow(key: string, stored: unknown): MailRow {
  const [id, , input, , nextAt, attempts, error] = stored as StoredRow;
  return { key, id, input, nextAt, attempts, error };
}
