import { byId, make, setText } from './dom.ts';
import { showStatus, WAITING_TEXT } from './status-line.ts';

/** A confirmation dialog for an action. */
export interface DialogSpec {
  readonly title: string;
  readonly text: string;
  /** The label of the confirm button. */
  readonly confirmLabel: string;
  readonly fields?: readonly Field[];
  /**
   * Runs the action with the field values, in order, and resolves with the text that reports its success. If
   * it throws, the dialog shows the error and allows a retry.
   */
  act(values: readonly string[]): Promise<string>;
}

export interface Field {
  readonly label: string;
  readonly kind: 'line' | 'secret' | 'text';
  readonly value?: string;
  readonly hint?: string;
  readonly isOptional?: boolean;
}

const dialog = byId<HTMLDialogElement>('question');
const errorElement = byId('question-problem');
const confirmButton = byId<HTMLButtonElement>('question-do');
const cancelButton = byId<HTMLButtonElement>('question-cancel');
/**
 * The open dialog. Once its request has left, it cannot be dismissed, because the change cannot be stopped.
 */
let current: { readonly spec: DialogSpec; isWaiting: boolean; end(isDone: boolean): void } | null = null;

cancelButton.addEventListener('click', dismiss);
// The dialog belongs to the page on which it was opened.
addEventListener('hashchange', dismiss);
dialog.addEventListener('cancel', (event) => {
  event.preventDefault();
  dismiss();
});
// A browser closes a dialog at the second press of Escape, whatever the page answers.
dialog.addEventListener('close', () => {
  if (current !== null && !dialog.open) dialog.showModal();
});
dialog.addEventListener('submit', (event) => {
  event.preventDefault();
  void submitDialog();
});

/** Opens a dialog unless one is open. When it closes, it resolves with true if its action has succeeded. */
export function openDialog(spec: DialogSpec): Promise<boolean> {
  if (current !== null) return Promise.resolve(false);
  setText(byId('question-title'), spec.title);
  setText(byId('question-text'), spec.text);
  setText(errorElement, '');
  setText(confirmButton, spec.confirmLabel);
  byId('question-fields').replaceChildren(...(spec.fields ?? []).map(renderField));
  dialog.showModal();
  return new Promise((end) => {
    current = { spec, isWaiting: false, end };
  });
}

function dismiss(): void {
  if (current?.isWaiting === false) close(false);
}

function close(isDone: boolean): void {
  current?.end(isDone);
  current = null;
  dialog.close();
  // A field may hold the admin token.
  byId('question-fields').replaceChildren();
}

async function submitDialog(): Promise<void> {
  if (current === null || current.isWaiting) return;
  const inputs = [...dialog.querySelectorAll<HTMLInputElement | HTMLTextAreaElement>('input, textarea')];
  setText(errorElement, '');
  setWaiting(true);
  try {
    showStatus(await current.spec.act(inputs.map(({ value }) => value)));
    setWaiting(false);
    close(true);
  } catch (error) {
    setWaiting(false);
    setText(errorElement, (error as Error).message);
  }
}

function setWaiting(isWaiting: boolean): void {
  if (current !== null) current.isWaiting = isWaiting;
  cancelButton.hidden = isWaiting;
  // Unlike `disabled`, this keeps the keyboard's focus on the button.
  confirmButton.ariaDisabled = String(isWaiting);
  setText(byId('question-state'), isWaiting ? WAITING_TEXT : '');
}

function renderField({ label, kind, value = '', hint = '', isOptional = false }: Field): HTMLElement {
  const input = kind === 'text' ? make('textarea', { rows: '10' }) : make('input', { autocomplete: 'off' });
  if (input instanceof HTMLInputElement && kind === 'secret') input.type = 'password';
  input.value = value;
  input.placeholder = hint;
  input.required = !isOptional && kind !== 'text';
  input.spellcheck = false;
  return make('label', {}, label, input);
}
