// Rendering. The whole console is one template, which lit-html updates in place. Values always become text, never markup.
import { guard } from './lit-html/directives/guard.js';
import { keyed } from './lit-html/directives/keyed.js';
import { live } from './lit-html/directives/live.js';
import { ref } from './lit-html/directives/ref.js';
import { repeat } from './lit-html/directives/repeat.js';
import { nothing, render, html as template } from './lit-html/lit-html.js';

export { guard, keyed, live, nothing, ref, repeat };

/** Control characters, and those that change the direction of the text after them. */
const INVISIBLE = /[^\P{Cc}\t\r\n]|[\u202a-\u202e\u2066-\u2069]/gu;

/**
 * Writes invisible characters as escapes, so that a name cannot reverse its sentence or pass for another name.
 * @param {string} text
 */
export const legible = (text, wrap = (/** @type {string} */ escape) => escape) =>
  text.replace(INVISIBLE, (char) => wrap(`\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`));

/** @type {(content: Content) => Content} */
const shown = (content) => {
  if (Array.isArray(content)) return content.map(shown);
  return typeof content === 'string' ? legible(content) : content;
};

/**
 * The template of lit-html, with legible text. The values of attributes and properties stay as they are.
 * @type {(strings: TemplateStringsArray, ...values: Content[]) => Content}
 */
export const html = (strings, ...values) =>
  template(strings, ...values.map((value, index) => (strings[index].endsWith('=') ? value : shown(value))));

/** @type {View} */
let root = () => nothing;
/** @type {Promise<void> | undefined} */
let pending;

/** Renders once for all changes of the current task. The promise ends when the document is up to date. */
export function update() {
  pending ??= Promise.resolve().then(() => {
    pending = undefined;
    render(root(), document.body);
  });
  return pending;
}

/** @param {View} view */
export function mount(view) {
  root = view;
  update();
}

/** @type {<T>(condition: T, content: (value: NonNullable<T>) => Content) => Content} */
export const when = (condition, content) => (condition ? content(condition) : nothing);

/** @param {Event} event */
export const inputOf = (event) => /** @type {HTMLInputElement} */ (event.target);

/** @param {string} selector */
export const focus = (selector) => /** @type {HTMLElement | null} */ (document.querySelector(selector))?.focus({ preventScroll: true });

/**
 * Runs one view at a time. The returned function renders it, and replaces it when the key changes.
 * @param {AbortSignal} [parent]
 * @returns {(key: string, start: (signal: AbortSignal) => View) => Content}
 */
export function outlet(parent) {
  /** @type {{key: string, view: View, controller: AbortController} | undefined} */
  let current;
  parent?.addEventListener('abort', () => current?.controller.abort());
  return (key, start) => {
    if (current?.key !== key) {
      current?.controller.abort();
      const controller = new AbortController();
      current = { key, controller, view: start(controller.signal) };
    }
    return keyed(key, current.view());
  };
}
