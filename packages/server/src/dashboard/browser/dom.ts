/** DOM helpers. Content is always inserted as text, and never parsed as HTML. */

type Attributes = Readonly<Record<string, string>>;

export function make<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Attributes = {},
  ...children: readonly (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

export function button(text: string, act: () => void, attributes: Attributes = {}): HTMLButtonElement {
  const element = make('button', { type: 'button', ...attributes }, text);
  element.addEventListener('click', act);
  return element;
}

/** Returns an element of `index.html`, and throws if it is missing. */
export function byId<Found extends HTMLElement = HTMLElement>(id: string): Found {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`the page has no #${id}`);
  return found as Found;
}

/** Sets the text only if it has changed, so that a selection or a screen reader is not disturbed. */
export function setText(element: Element, text: string): void {
  if (element.textContent !== text) element.textContent = text;
}

/** Sets the children. A child that is already in place is not moved, because it may have the focus. */
export function setChildren(parent: Element, children: readonly Element[]): void {
  for (const child of [...parent.children]) if (!children.includes(child)) child.remove();
  for (const [at, child] of children.entries()) {
    if (parent.children[at] !== child) parent.insertBefore(child, parent.children[at] ?? null);
  }
}

/**
 * Moves the focus to the first candidate with visible content, if the element that had it was removed or
 * hidden.
 */
export function rescueFocus(candidates: readonly HTMLElement[], options: FocusOptions = {}): void {
  const isVisible = (element: Element): boolean =>
    element !== document.body && element.checkVisibility({ visibilityProperty: true });
  if (isVisible(document.activeElement ?? document.body)) return;
  const target = candidates.find((each) => each.hasChildNodes() && isVisible(each));
  // An element that cannot have the focus reports -1, and accepts the focus once that is set.
  if (target?.tabIndex === -1) target.tabIndex = -1;
  target?.focus(options);
}
