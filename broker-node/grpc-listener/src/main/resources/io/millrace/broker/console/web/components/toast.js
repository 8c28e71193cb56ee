// A short message about the last action.
import { html, update, when } from '../view.js';

const VISIBLE_MILLIS = 8000;

/** @type {Content} */
let message;
let timer = 0;

/** @param {Content} content */
export function toast(content) {
  message = content;
  clearTimeout(timer);
  if (content) timer = setTimeout(toast, VISIBLE_MILLIS);
  update();
}

export const toastView = () => html`<div class="toast" role="status">${when(message, () => html`<p>${message}</p>`)}</div>`;
