// Copies and downloads text.
import { html } from '../view.js';
import { icon } from './icons.js';
import { toast } from './toast.js';

/** @param {string} text */
export async function copy(text) {
  try {
    if (navigator.clipboard) {
      await navigator.clipboard.writeText(text);
    } else {
      copyWithoutTls(text);
    }
    toast('Copied.');
  } catch {
    toast('The browser does not allow copying. Select the text instead.');
  }
}

/**
 * Browsers offer the clipboard API only with TLS, or on localhost.
 * @param {string} text
 */
function copyWithoutTls(text) {
  document.oncopy = (event) => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  const isCopied = document.execCommand('copy');
  document.oncopy = null;
  if (!isCopied) throw new Error('The browser refused to copy.');
}

/** @type {(name: string, content: string | Blob) => void} */
export function download(name, content) {
  const href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

/**
 * Prevents line breaks after the hyphens of an option.
 * @param {string} text
 */
const withWholeOptions = (text) => text.split(/(--[a-z-]{1,24})/).map((part, index) => (index % 2 ? html`<span>${part}</span>` : part));

/** @type {(label: string, text: string) => Content} */
export const snippet = (label, text) => html`
  <div class="snippet">
    <pre tabindex="0">${withWholeOptions(text)}</pre>
    <button type="button" class="plain" aria-label="Copy ${label}" title="Copy" @click=${() => copy(text)}>${icon('copy')}</button>
  </div>`;
