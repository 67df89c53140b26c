import { expect, it } from 'vitest';
import { type QueueSettings, readSettings, writeSettings } from '../../../src/types/jobs/queue-settings.ts';
import type { StoredPart } from '../../../src/types/jobs/stored-part.ts';

function emptyPart() {
  const fields = new Map<string, string>();
  return Object.assign(fields, { text: (name: string) => fields.get(name) }) as unknown as StoredPart;
}

const VERSION_4 = { isPaused: true, recordsEvents: false, keyConcurrency: 3, rateLimit: 3, rateWindowMs: 4 };
const VERSION_5 = {
  queueConcurrency: 5,
  keyRateLimit: 6,
  keyRateWindowMs: 7,
  deadMaxAgeMs: 8,
  deadMaxJobs: 8,
};

it.each<[Partial<QueueSettings>, number[] | undefined]>([
  [{}, undefined],
  [{ recordsEvents: true }, [0, 1, 0, 0, 0]],
  [VERSION_4, [1, 0, 2, 3, 4]],
  [{ queueConcurrency: 1 }, [0, 0, 0, 0, 0, 1, 0, 0, 0, 0]],
  [{ deadMaxJobs: 0 }, [0, 0, 0, 0, 0, 0, 0, 0, 0, 1]],
  [{ ...VERSION_4, ...VERSION_5 }, [1, 0, 2, 3, 4, 5, 6, 7, 8, 9]],
])('the settings %j keep their stored bytes', (changes, bytes) => {
  const part = emptyPart();
  const defaults = readSettings(part);
  const settings = { ...defaults, ...changes };
  expect(writeSettings(part, defaults, settings)).toBe(bytes !== undefined);
  expect(part.text('')).toBe(bytes && String.fromCharCode(...bytes));
  expect(readSettings(part)).toEqual(settings);
});
