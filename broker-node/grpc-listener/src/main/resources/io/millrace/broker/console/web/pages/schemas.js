// The subjects of the schema registry.
import { call } from '../api/client.js';
import { command } from '../api/command.js';
import { poll } from '../api/poll.js';
import { typeName } from '../api/schemas.js';
import { snippet } from '../components/clipboard.js';
import { heading, loaded, notice } from '../components/parts.js';
import { filterBox, numeric, table } from '../components/table.js';
import { count, plural, words } from '../format.js';
import { link, param } from '../router.js';
import { html, when } from '../view.js';

const firstSteps = () => html`
  <p><strong>No schemas yet.</strong> With a schema, Avro and Protobuf records are shown and searched as JSON.</p>
  <p>Register one for the values of the topic <code>orders</code>:</p>
  ${snippet('command', command('schema register', ['orders-value', 'order.avsc']))}
  <p>
    Serializers register theirs through the REST API, whose address is on the ${link([''], 'overview')}.
    To use the schemas of another registry, ${link(['mirrors'], 'mirror')} its topic <code>_schemas</code>.
  </p>`;

/** @type {Column<Api.SubjectSummary>[]} */
const COLUMNS = [
  { name: 'Subject', value: ({ subject }) => subject, cell: ({ subject }) => link(['schema', subject]), style: 'title' },
  { name: 'Type', value: ({ type }) => typeName(type) },
  numeric('Latest version', ({ version }) => version, String),
  numeric('Versions', ({ versionCount }) => versionCount, count, 'minor'),
  numeric('Schema ID', ({ id }) => id, String, 'minor'),
  { name: 'Compatibility', value: ({ compatibility }) => words(compatibility) },
];

/** @type {Page} */
export function schemasPage(_, signal) {
  const request = () => ({ contains: param('filter').trim() });
  const list = poll(signal, 10, (options) => call('Schema.ListSubjects', request(), options), request);
  return () => html`
    ${heading('Schemas')}
    ${filterBox()}
    ${loaded(list, ({ subjects, more, readOnlyReason, skippedRecords }) => [
      when(readOnlyReason, notice),
      when(Number(skippedRecords), (skipped) =>
        notice(html`The registry skips ${plural(skipped, 'unreadable or unsupported record')} of ${link(['topic', '_schemas'])}.`, 'warn'),
      ),
      when(more, () => notice(`These are the first ${count(subjects.length)} subjects by name. Use the filter to find the others.`)),
      table(subjects, { label: 'Schemas', key: ({ subject }) => subject, empty: firstSteps(), columns: COLUMNS }),
    ])}`;
}
