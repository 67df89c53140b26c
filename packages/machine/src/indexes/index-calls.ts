// This file defines the built-in call `@index`. With it, a leader does one step of its background work, and
// an operator drops an index.
import { RejectCommand, SmaltiError } from '@smalti/core';
import type { IndexHooks } from '@smalti/core-internal';
import { HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import { isField } from '../declaration/map-declarations.ts';
import { type ServiceCall, serviceCall } from '../formats/service-codecs.ts';
import { inputCodec } from '../values/value-codec.ts';
import { type Definition, describeIndex, layoutOf, progressKeyOf } from './catalog.ts';
import { runStep, type WorkLimits } from './index-work.ts';
import type { IndexingWriteSet } from './indexing-write-set.ts';

export const INDEX_CALL = `${HIDDEN_PREFIX}index` as const;

/** Every built-in call begins with a task, and a call on indexes has none. */
const NO_TASK = { key: '', id: '' };

type Request = [verb: 'step'] | [verb: 'drop' | 'drop-unique', definition: Definition];
export type IndexCall = [name: typeof INDEX_CALL, task: typeof NO_TASK, ...Request];
type Result = 'done' | 'missing' | 'declared';

export function encodeIndexCall(...request: Request): ServiceCall {
  return serviceCall(INDEX_CALL, inputCodec.encode([NO_TASK, ...request]), 0, '');
}

/**
 * Implements `@index`. It returns false for the verb of a later release.
 * @param scope is null if the service has never had an index.
 */
export function runIndexCall(
  scope: IndexingWriteSet | null,
  [, , ...request]: IndexCall,
  limits: WorkLimits,
  now: () => number,
): Result | false {
  if (request[0] === 'step') return scope !== null && runStep(scope, limits, now) ? 'done' : 'missing';
  if (request[0] !== 'drop' && request[0] !== 'drop-unique') return false;
  return scope === null ? 'missing' : drop(scope, request[1], request[0] === 'drop-unique');
}

function drop(scope: IndexingWriteSet, definition: Definition, isUniqueOnly: boolean): Result {
  const catalog = scope.openCatalog();
  const index = catalog.find(layoutOf(definition));
  if (index === undefined || (isUniqueOnly && !index.isUnique)) return 'missing';
  const declared = scope.replica.declared.filter(({ identity }) => identity === index.identity);
  if (declared.some(({ isUnique }) => isUnique || !isUniqueOnly)) return 'declared';
  if (!isUniqueOnly) scope.setCatalog(catalog.without(index));
  else if (index.phase === 'building') scope.setCatalog(catalog.withChanged(index, { isUnique: false }));
  else {
    scope.write(progressKeyOf(index.id), undefined);
    scope.setCatalog(catalog.withChanged(index, { isUnique: false, phase: 'ready' }));
  }
  return 'done';
}

export const dropIndex: IndexHooks['dropIndex'] = async (group, { map, fields, isUniqueOnly }) => {
  if (typeof map !== 'string' || !Array.isArray(fields) || fields.length === 0 || !fields.every(isField)) {
    const text = `cannot drop the index ${String(fields)} of ${String(map)}: pass the map's name and an array of the index's fields, as in dropIndex('cards', ['board', '-rank'])`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
  }
  const call = encodeIndexCall(isUniqueOnly ? 'drop-unique' : 'drop', { map, fields });
  const result = (await group.execute(call)).result as Result | false;
  if (result === 'done' || result === 'missing') return result === 'done';
  const subject = `${isUniqueOnly ? 'the uniqueness of ' : ''}${describeIndex({ map, fields })}`;
  if (result === false) {
    const text = `cannot drop ${subject}, because the leader runs a release without indexes: upgrade all members first`;
    throw new SmaltiError('VERSION_MISMATCH', text, { outcome: 'not-applied' });
  }
  const text = `cannot drop ${subject}, because the leader's code declares it: first deploy code that does not`;
  throw new SmaltiError('REJECTED', text, { outcome: 'not-applied', cause: new RejectCommand(result, text) });
};
