// Rendering. The whole console is one template, which lit-html updates in place. Values always become text, never markup.
import { guard } from './lit-html/directives/guard.js';
import { keyed } from './lit-html/directives/keyed.js';
import { live } from './lit-html/directives/live.js';
import { repeat } from './lit-html/directives/repeat.js';
import { html, nothing, render } from './lit-html/lit-html.js';

export { guard, html, keyed, live, nothing, repeat };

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
