// Publishes one record.
import { ApiError, call, toBase64 } from './api.js';
import { h, link, problem } from './dom.js';

export function publisher(name) {
  const key = h('input', { type: 'text', id: 'key', autocomplete: 'off', spellcheck: 'false' });
  const value = h('textarea', { id: 'value', rows: 8, spellcheck: 'false' });
  const headers = h('textarea', { id: 'headers', rows: 2, spellcheck: 'false', 'aria-describedby': 'headers-form' });
  const said = h('div', { role: 'status' });

  async function publish(event) {
    event.preventDefault();
    try {
      const record = { value: toBase64(value.value), headers: lines(headers.value) };
      if (key.value) record.key = toBase64(key.value);
      const result = (await call('produce.Publish', { topic: name, records: [record] })).results[0];
      if (result.error) throw new ApiError(result.error);
      said.replaceChildren(h('p', { class: 'done' },
        `Stored in partition ${result.partition} at offset ${Number(result.offset).toLocaleString('en')}. `, link(['topic', name, 'records'], 'View records')));
    } catch (error) {
      said.replaceChildren(problem(error));
    }
  }

  return h('form', {
    class: 'publish',
    onsubmit: publish,
    onkeydown: (event) => {
      if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) publish(event);
    },
  },
  h('label', { for: 'key' }, 'Key'), key,
  h('label', { for: 'value' }, 'Value'), value,
  h('label', { for: 'headers' }, 'Headers'), headers,
  h('p', { class: 'quiet', id: 'headers-form' }, 'Enter one header per line, as name: value. A record without a key can go to any partition.'),
  h('p', {}, h('button', { type: 'submit', class: 'main' }, 'Publish'), h('span', { class: 'quiet' }, ' Ctrl+Enter')),
  said);
}

function lines(text) {
  return text.split('\n').filter((line) => line.trim()).map((line) => {
    const colon = line.indexOf(':');
    if (colon < 1) throw new ApiError({ code: 'INVALID_REQUEST', message: `Invalid header "${line}": expected name: value.` });
    return { key: line.slice(0, colon).trim(), value: toBase64(line.slice(colon + 1).trim()) };
  });
}
