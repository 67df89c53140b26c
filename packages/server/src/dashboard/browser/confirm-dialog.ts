import { byId, make, setText } from './dom.ts';

/** A confirmation dialog for an action. */
export interface DialogSpec {
  readonly title: string;
  readonly text: string;
  /** The label of the confirm button. */
  readonly confirmLabel: string;
  readonly fields?: readonly Field[];
  /**
   * Runs the action with the field values, in order. If it throws, the dialog shows the error and allows a
   * retry.
   */
  act(values: readonly string[]): Promise<void>;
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
let currentSpec: DialogSpec | null = null;

byId('question-cancel').addEventListener('click', () => dialog.close());
dialog.addEventListener('submit', (event) => {
  event.preventDefault();
  void submitDialog();
});

export function openDialog(asked: DialogSpec): void {
  currentSpec = asked;
  setText(byId('question-title'), asked.title);
  setText(byId('question-text'), asked.text);
  setText(errorElement, '');
  setText(confirmButton, asked.confirmLabel);
  byId('question-fields').replaceChildren(...(asked.fields ?? []).map(renderField));
  dialog.showModal();
}

async function submitDialog(): Promise<void> {
  const inputs = [...dialog.querySelectorAll<HTMLInputElement | HTMLTextAreaElement>('input, textarea')];
  setText(errorElement, '');
  confirmButton.disabled = true;
  try {
    await currentSpec?.act(inputs.map(({ value }) => value));
    dialog.close();
  } catch (error) {
    setText(errorElement, (error as Error).message);
  } finally {
    confirmButton.disabled = false;
  }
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
