/** The buttons that change something. This file hides them behind the lock, and runs each action once. */
import { type DialogSpec, openDialog } from './confirm-dialog.ts';
import { make, rescueFocus, setChildren } from './dom.ts';
import { isLocked, onLockChange } from './lock.ts';
import { reload } from './page-loader.ts';
import { showStatus, WAITING_TEXT } from './status-line.ts';

/** An action and the label of its button. */
export interface Action {
  readonly label: string;
  act(): Promise<void>;
}

/** The newest actions of each bar, and the name of their subject. */
const offers = new WeakMap<Element, { readonly actions: readonly Action[]; readonly about: string }>();

onLockChange(() => {
  for (const bar of document.querySelectorAll('.actions')) drawButtons(bar);
});

// The first click of a double click can finish its action, or put another button under the pointer.
addEventListener(
  'click',
  (event) => {
    const control = (event.target as Element).closest('button');
    if (event.detail < 2 || control === null || control.closest('.pager') !== null) return;
    event.preventDefault();
    event.stopPropagation();
  },
  { capture: true },
);

/**
 * Offers actions in an element of the class `actions`. Their buttons exist only while changes are unlocked.
 */
export function showActions(bar: HTMLElement, actions: readonly Action[], about = ''): void {
  offers.set(bar, { actions, about });
  drawButtons(bar);
}

/** Returns an action that asks for confirmation. */
export function dialogAction(asked: DialogSpec, label = asked.confirmLabel): Action {
  return { label, act: () => confirmChange(asked) };
}

/** Returns an action without a dialog. `change` resolves with the text that reports its success. */
export function directAction(label: string, change: () => Promise<string>): Action {
  async function act(): Promise<void> {
    showStatus(WAITING_TEXT, 'waiting');
    showStatus(await change());
    await reload();
  }
  return { label, act };
}

/** Opens a dialog, and loads the page again if its change was made. */
export async function confirmChange(asked: DialogSpec): Promise<void> {
  if (await openDialog(asked)) await reload();
}

/** Runs the work of a button unless its last work is still running, and shows a failure. */
export async function runOnce(control: HTMLElement, work: () => Promise<void>): Promise<void> {
  if (control.ariaDisabled === 'true') return;
  const surroundings: HTMLElement[] = [];
  for (let each: HTMLElement | null = control; each !== null; each = each.parentElement)
    surroundings.push(each);
  // Unlike `disabled`, this keeps the keyboard's focus on the button.
  control.ariaDisabled = 'true';
  try {
    await work();
  } catch (error) {
    const { name, message } = error as Error;
    showStatus(name === 'AbortError' ? '' : message, 'failed');
  }
  control.ariaDisabled = null;
  rescueFocus(surroundings, { preventScroll: true });
}

/** A button stays as long as its action is offered, because it may have the focus or be waiting. */
function drawButtons(bar: Element): void {
  const offer = offers.get(bar);
  if (offer === undefined) return;
  const buttons = (isLocked() ? [] : offer.actions).map(({ label, act }) => {
    const name = `${label} ${offer.about}`.trim();
    const control =
      [...bar.querySelectorAll('button')].find(({ ariaLabel }) => ariaLabel === name) ??
      make('button', { type: 'button', 'aria-label': name }, label);
    control.onclick = () => void runOnce(control, act);
    return control;
  });
  setChildren(bar, buttons);
}
