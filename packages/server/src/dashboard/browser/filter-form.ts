import { decode, encode, goTo } from './address.ts';
import { byId } from './dom.ts';

type Field = HTMLInputElement | HTMLSelectElement;

/**
 * A form whose fields are the last segments of the address. A filter is always read from the fields, so a
 * list or an action never uses another one than the screen shows.
 */
export class FilterForm<Name extends string> {
  readonly #form: HTMLFormElement;
  readonly #names: readonly Name[];
  #base: readonly string[] = [];
  /** The fields' segments at the time when the page was opened. */
  #opened = '';

  /** @param names the names of the fields, in the order of their segments. */
  constructor(formId: string, names: readonly Name[]) {
    this.#form = byId<HTMLFormElement>(formId);
    this.#names = names;
    this.#form.addEventListener('submit', (event) => {
      event.preventDefault();
      goTo(this.address);
    });
  }

  /** The address that the fields select. */
  get address(): string[] {
    return [...this.#base, ...this.#names.map((name) => encode(readField(this.#field(name))))];
  }

  /** Fills the fields from the segments that follow `base` in the address, and returns the filter. */
  open(base: readonly string[], segments: readonly string[]): Record<Name, string> {
    this.#base = base;
    for (const [at, name] of this.#names.entries()) writeField(this.#field(name), decode(segments[at] ?? ''));
    this.#opened = this.address.join('/');
    return this.#read();
  }

  /** Submits the form if its fields have been edited, and returns the filter. */
  applyEdits(): Record<Name, string> {
    if (this.address.join('/') !== this.#opened) goTo(this.address);
    return this.#read();
  }

  #read(): Record<Name, string> {
    const entries = this.#names.map((name) => [name, readField(this.#field(name))]);
    return Object.fromEntries(entries) as Record<Name, string>;
  }

  #field(name: Name): Field {
    return this.#form.elements.namedItem(name) as Field;
  }
}

/** Only a field with `data-trim` is trimmed, because a space is a part of a key's prefix. */
function readField(field: Field): string {
  if (field instanceof HTMLInputElement && field.type === 'checkbox') return field.checked ? field.name : '';
  return field.hasAttribute('data-trim') ? field.value.trim() : field.value;
}

function writeField(field: Field, value: string): void {
  if (field instanceof HTMLInputElement && field.type === 'checkbox') field.checked = value !== '';
  else field.value = value;
  if (field instanceof HTMLSelectElement && field.selectedIndex === -1) field.selectedIndex = 0;
}
