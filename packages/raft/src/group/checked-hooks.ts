/*
 * Checks of the functions that a program passes to `join`. A mistake in one of them is logged with its name,
 * and changes nothing.
 */
import { type Logger, toIncarnation, toPeerId } from '@smalti/core';
import { isAddress, isThenable, missingMethod, synchronous, wrongResult } from '@smalti/core/internal';
import type { DivergedStateSaver } from '../api/checkpoints.ts';
import type { JoinOptions } from '../api/group.ts';
import type { MembershipPolicy } from '../api/membership-policy.ts';
import { checkedPreparer, type LogPluginError } from '../calls/checked-preparer.ts';
import { errorMessage } from '../catch-up/errors.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import type { MemberChange } from '../engine/membership/membership.ts';

type Hooks = Pick<
  RuntimeOptions,
  'preparer' | 'policy' | 'checkJoiner' | 'ordered' | 'checkBootstrap' | 'onLoadProgress'
>;

/** @throws PluginMismatch if a hook lacks a method or property. */
export function checkedHooks<Command, Query, Result>(
  join: JoinOptions<Command, Query, Result> & Pick<Hooks, 'policy'>,
  logger: Logger,
): Hooks {
  const { preparer, policy, checkJoiner, ordered, checkBootstrap, onLoadProgress, checkpoints } = join;
  const reported = new Set<string>();
  // Hooks are called for every command or several times a second, so only the first mistake of each method is
  // logged.
  const report: LogPluginError = (method, error) => {
    if (reported.has(method)) return;
    reported.add(method);
    const reason = errorMessage(error);
    const text = reason.startsWith(method) ? reason : `${method} failed: ${reason}`;
    logger.error(text, { code: 'PLUGIN_MISMATCH', method });
  };
  if (checkpoints?.saver) checkSaver(checkpoints.saver);
  for (const [name, hook] of Object.entries({ checkJoiner, ordered, checkBootstrap, onLoadProgress }))
    if (typeof (hook ?? report) !== 'function') throw missingMethod(name);
  return {
    preparer: preparer && checkedPreparer(preparer, report),
    policy: policy && checkedPolicy(policy, report),
    checkJoiner,
    ordered: ordered ? catchCallbackErrors(ordered, (error) => report('ordered', error)) : null,
    checkBootstrap,
    onLoadProgress:
      onLoadProgress && catchCallbackErrors(onLoadProgress, (error) => report('onLoadProgress', error)),
  };
}

function checkSaver(saver: DivergedStateSaver): void {
  if (typeof saver.save !== 'function') throw missingMethod('saver.save');
  const { interrupted, alarm = null } = saver;
  if (!Array.isArray(interrupted)) throw wrongResult('saver.interrupted', interrupted, 'an array');
  if (alarm !== null && typeof alarm !== 'string')
    throw wrongResult('saver.alarm', alarm, 'a string or null');
}

function checkedPolicy(policy: MembershipPolicy, report: LogPluginError): MembershipPolicy {
  const method = 'policy.decide';
  if (typeof policy.decide !== 'function') throw missingMethod(method);
  return {
    replacesVoters: policy.replacesVoters ?? false,
    decide(view) {
      try {
        const changes = synchronous(policy.decide(view), method);
        if (changes === null || (Array.isArray(changes) && changes.every(isChange))) return changes;
        throw wrongResult(
          method,
          changes,
          "null, or an array of changes such as { type: 'promote', node: key }",
        );
      } catch (error) {
        report(method, error);
        return null;
      }
    },
  };
}

/** @throws RangeError if the id or incarnation of an added member is invalid. */
function isChange(change: MemberChange | undefined): boolean {
  if (change?.type !== 'add')
    return ['promote', 'demote', 'remove'].includes(change?.type ?? '') && typeof change?.node === 'string';
  const { id, incarnation, address, preference } = change.member ?? {};
  if (![id, incarnation, address].every((field) => typeof field === 'string')) return false;
  toPeerId(id);
  toIncarnation(incarnation);
  return isAddress(address) && ['normal', 'reluctant', 'observer'].includes(preference);
}

function catchCallbackErrors<T>(
  callback: (value: T) => unknown,
  failed: (error: unknown) => void,
): (value: T) => void {
  return (value) => {
    try {
      const result = callback(value);
      if (isThenable(result)) result.then(undefined, failed);
    } catch (error) {
      failed(error);
    }
  };
}
