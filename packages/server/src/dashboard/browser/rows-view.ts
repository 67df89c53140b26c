/**
 * The rows of a service's map are at `#service/rows/MAP`, or at `#service/rows/MAP/INDEX` in an index's
 * order. The filter follows in further segments.
 */
import type { IndexReport, RowListing } from '@smalti/node/internal/view';
import { currentAddress, encode, goTo } from './address.ts';
import { formatName, shownName, toLatin1 } from './bytes.ts';
import { button, byId, make, setChildren, setText } from './dom.ts';
import { FilterForm } from './filter-form.ts';
import { count } from './format.ts';
import { isLocked } from './lock.ts';
import { type Page, showNotices } from './page-loader.ts';
import { Pager } from './pager.ts';
import { fetchJson } from './requests.ts';

/** A browser takes seconds to lay out a much longer text. */
const MAX_VALUE_CHARACTERS = 100_000;
const MAX_FIELD_COLUMNS = 24;
const MAX_CELL_CHARACTERS = 200;

/**
 * A table with a column for each field of the shown rows. A row's key opens its whole value. The table is
 * updated in place, so that a poll disturbs neither the focus nor a selection.
 */
class RowTable {
  readonly #place: HTMLElement;
  readonly #head = make('thead', {}, make('tr'));
  readonly #table = make('table');
  readonly #remark = make('p', { class: 'quiet' });
  #bodies = new Map<string, HTMLTableSectionElement>();

  constructor(place: HTMLElement) {
    this.#place = place;
    place.append(this.#table);
    place.after(this.#remark);
  }

  /** @param indexFields get the first columns. */
  show(rows: RowListing['rows'], indexFields: readonly string[] = []): void {
    const records = rows.map(({ value }) => fieldsOf(value));
    const found = new Set(records.flatMap((record) => [...(record?.keys() ?? [])]));
    const first = indexFields
      .map((field) => field.replace(/^-|\..*/gs, ''))
      .filter((name) => found.has(name));
    const names = [...new Set([...first, ...found])].slice(0, MAX_FIELD_COLUMNS);
    const valueTitle = records.includes(null) ? ['Value'] : [];
    const titles = ['Key', ...names.map((name) => formatName(toLatin1(name))), ...valueTitle];
    setCells(this.#head.rows[0] as HTMLTableRowElement, 0, titles, () => make('th', { scope: 'col' }));
    this.#bodies = new Map(
      rows.map(({ encodedKey, value }, at) => {
        const body = this.#bodies.get(encodedKey) ?? createBody(encodedKey);
        const [line, details] = [...body.rows] as [HTMLTableRowElement, HTMLTableRowElement];
        const values = [
          ...names.map((name) => records[at]?.get(name)),
          ...valueTitle.map(() => (records[at] ? undefined : value)),
        ];
        setCells(line, 1, values.map(formatCell), () => make('td'));
        (details.cells[0] as HTMLTableCellElement).colSpan = titles.length;
        setText(details.querySelector('pre') as Element, formatValue(value));
        return [encodedKey, body];
      }),
    );
    setChildren(this.#table, [this.#head, ...this.#bodies.values()]);
    this.#place.hidden = rows.length === 0;
    setText(
      this.#remark,
      found.size > names.length ? 'The rows have more fields: press a key to see all.' : '',
    );
  }
}

const indexSelect = byId<HTMLSelectElement>('row-index');
const filterForm = new FilterForm('find-rows', ['prefix', 'where', 'reverse']);
const table = new RowTable(byId('rows'));
const pager = new Pager<RowListing>('rows-list');
let shownChoices = '';

indexSelect.addEventListener('change', () => {
  goTo([...currentAddress().segments.slice(0, 3), indexSelect.value]);
});

export function mapLink(map: string): string {
  return `#service/rows/${encode(map)}`;
}

/** Returns the link to the rows in the order of an index, or undefined if no text selects that index. */
export function indexLink(index: IndexReport, all: readonly IndexReport[]): string | undefined {
  const selector = selectorOf(index, all);
  return selector && `${mapLink(index.map)}/${selector}`;
}

/** A read looks for a name first, which can hide an undeclared index whose only field has that name. */
function selectorOf(
  { map, names: [name], fields }: IndexReport,
  all: readonly IndexReport[],
): string | undefined {
  const isHidden = all.some((each) => each.map === map && each.names.includes(fields.join()));
  return name === undefined && isHidden ? undefined : encode(name ?? fields.join());
}

/** @param segments the percent-encoded map and index, and then the filter. */
export function openRows([map = '', index = '', ...segments]: readonly string[]): Page {
  const { prefix, where, reverse } = filterForm.open(['service', 'rows', map, index], segments);
  const path =
    index === ''
      ? `admin/rows?map=${map}&prefix=${encode(prefix)}&`
      : `admin/indexes/rows?map=${map}&index=${index}&${where && `where=${encode(where)}&`}reverse=${reverse !== ''}&`;
  const name = shownName({ encodedName: map });
  setText(byId('rows-title'), `Rows of ${name}`);
  byId('row-prefix').hidden = index !== '';
  for (const id of ['row-where', 'row-direction']) byId(id).hidden = index === '';
  table.show([]);
  async function load(signal: AbortSignal): Promise<void> {
    byId('rows-locked').hidden = !isLocked();
    byId('rows-list').hidden = isLocked();
    if (isLocked()) return table.show([]);
    const service = await fetchJson<Pick<RowListing, 'notices'> & { indexes: readonly IndexReport[] }>(
      'page/service',
      { signal },
    );
    // A node that has no leader cannot read rows, and these notices name that cause.
    if (service.notices.length > 0) showNotices(byId('rows-list'), service.notices);
    const indexes = service.indexes.filter((each) => shownName({ encodedName: encode(each.map) }) === name);
    const fields = showChoices(indexes, index);
    const { rows } = await pager.load(path, signal);
    table.show(rows, fields);
    byId('no-rows').hidden = rows.length > 0;
  }
  return { name: 'rows', load };
}

/** Offers the orders of a map, and returns the fields of the selected index. */
function showChoices(indexes: readonly IndexReport[], selected: string): readonly string[] {
  const choices = indexes.flatMap((index) => {
    const [value, fields] = [selectorOf(index, indexes), index.fields.join(', ')];
    const label = index.names.length === 0 ? fields : `${index.names.join(', ')} (${fields})`;
    return value === undefined ? [] : [{ value, label, fields: index.fields }];
  });
  if (JSON.stringify(choices) !== shownChoices) {
    shownChoices = JSON.stringify(choices);
    const options = [{ value: '', label: 'key' }, ...choices];
    indexSelect.replaceChildren(...options.map(({ value, label }) => make('option', { value }, label)));
  }
  if (indexSelect.value !== selected) indexSelect.value = selected;
  byId('row-order').hidden = choices.length === 0 && selected === '';
  return choices.find(({ value }) => value === selected)?.fields ?? [];
}

/** Formats a row's value or a call's result. */
export function formatValue(value: unknown): string {
  const text = JSON.stringify(value, null, 2);
  const more = text.length - MAX_VALUE_CHARACTERS;
  if (more <= 0) return text;
  return `${text.slice(0, MAX_VALUE_CHARACTERS)}\n… and ${count(more)} more characters, which the command line prints`;
}

/** Returns true for an absent value, and for the tag of `undefined`. */
export function isUndefined(value: unknown): boolean {
  return value === undefined || JSON.stringify(value) === '{"$undefined":true}';
}

/** Returns null unless the value is an object with fields. A tag, as of a date, has one key with one `$`. */
function fieldsOf(value: unknown): ReadonlyMap<string, unknown> | null {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
  const entries = Object.entries(value);
  const isTag = entries.length === 1 && /^\$[^$]/.test(entries[0]?.[0] ?? '');
  return isTag || entries.length === 0 ? null : new Map(entries);
}

/**
 * Strings keep their quotes, because `"1"` and `1` differ in an index. A missing field leaves its cell empty.
 */
export function formatCell(value: unknown): string {
  const text = JSON.stringify(value) ?? '';
  const shown = /^\{"\$date":"([^"]+)"\}$/.exec(text)?.[1] ?? text;
  return shown.length > MAX_CELL_CHARACTERS ? `${shown.slice(0, MAX_CELL_CHARACTERS)}…` : shown;
}

function setCells(
  row: HTMLTableRowElement,
  start: number,
  texts: readonly string[],
  create: () => Element,
): void {
  while (row.cells.length > start + texts.length) row.deleteCell(-1);
  for (const [at, text] of texts.entries()) setText(row.cells[start + at] ?? row.appendChild(create()), text);
}

function createBody(encodedName: string): HTMLTableSectionElement {
  const details = make('tr', { hidden: '' }, make('td', { class: 'job' }, make('pre', { tabindex: '0' })));
  const toggle = (): void => {
    details.hidden = !details.hidden;
    key.ariaExpanded = String(!details.hidden);
  };
  const key = button(shownName({ encodedName }), toggle, { class: 'key', 'aria-expanded': 'false' });
  return make('tbody', {}, make('tr', {}, make('th', { scope: 'row' }, key)), details);
}
