// A version of a subject: its definition, its references, and its differences from another version.
import { poll } from '../api/poll.js';
import { describeSchema, typeName } from '../api/schemas.js';
import { copy } from '../components/clipboard.js';
import { differences } from '../components/diff.js';
import { icon } from '../components/icons.js';
import { figures, heading, loaded, notice, section } from '../components/parts.js';
import { numeric, table } from '../components/table.js';
import { count, words } from '../format.js';
import { href, link, param, setParams } from '../router.js';
import { guard, html, inputOf, keyed, when } from '../view.js';

/** @import { Schema } from '../api/schemas.js' */

/**
 * Loads the addressed version, and the one to compare it with. By default, that is the previous one.
 * @param {string} subject
 * @param {import('../api/client.js').Options} options
 */
async function loadVersions(subject, options) {
  const schema = await describeSchema(subject ? { subject, version: Number(param('version')) } : { id: Number(param('id')) }, options);
  const earlier = schema.versions.filter((each) => each < schema.version);
  const version = earlier.find((each) => each === Number(param('since'))) ?? earlier.at(-1);
  return { schema, earlier, base: version ? await describeSchema({ subject: schema.subject, version }, options) : undefined };
}

/** @type {(label: string, versions: number[], selected: number, choose: (version: string) => void) => Content} */
const versionMenu = (label, versions, selected, choose) =>
  keyed(
    versions.join(),
    html`
  <select aria-label=${label} @change=${(/** @type {Event} */ event) => choose(inputOf(event).value)}>
    ${versions.toSorted((a, b) => b - a).map((each) => html`<option value=${each} .selected=${each === selected}>${label} ${each}</option>`)}
  </select>`,
  );

/**
 * Two versions can have the same text, and differ only in their references.
 * @param {Schema} schema
 */
const comparedLines = ({ references, lines }) => [
  ...references.map(({ name, subject, version }) => `Reference ${name}: version ${version} of ${subject}`),
  ...lines,
];

/** @type {(base: Schema, schema: Schema, earlier: number[]) => Content} */
const changes = (base, schema, earlier) =>
  section(
    'Changes',
    guard([base.id, schema.id], () => differences(comparedLines(base), comparedLines(schema))),
    versionMenu('Since version', earlier, base.version, (since) => setParams({ since })),
  );

/** @param {string} text */
const definition = (text) =>
  section(
    'Definition',
    html`<pre class="source" tabindex="0">${text}</pre>`,
    html`<button type="button" @click=${() => copy(text)}>${icon('copy')} Copy</button>`,
  );

/** @type {(label: string, id: string, versions: (Api.SubjectVersion & {name?: string})[]) => Content} */
const relatedVersions = (label, id, versions) =>
  when(versions.length, () =>
    section(
      label,
      table(versions, {
        id,
        label,
        columns: [
          { name: 'Subject', cell: ({ subject, version }) => link(['schema', subject], subject, { version }), style: 'title' },
          numeric('Version', ({ version }) => version, String, 'left'),
          'name' in versions[0] && { name: 'Name in the definition', value: ({ name }) => name, style: 'double' },
        ],
      }),
    ),
  );

/** @param {Awaited<ReturnType<typeof loadVersions>>} loadedVersions */
const versionView = ({ schema, earlier, base }) => html`
  ${figures([
    ['Type', typeName(schema.type)],
    ['Schema ID', schema.id],
    ['Versions', count(schema.versions.length)],
    ['Compatibility', words(schema.compatibility) || '–'],
  ])}
  ${when(schema.deleted, () => notice('This version is deleted. Its records can still be decoded.', 'warn'))}
  ${when(base, (older) => changes(older, schema, earlier))}
  ${definition(schema.lines.join('\n'))}
  ${relatedVersions('References', 'references', schema.references)}
  ${relatedVersions('Referenced by', 'users', schema.referencedBy)}`;

/**
 * The address is #/schema/SUBJECT?version=2, or #/schema?id=17 in the link from a record.
 * @type {Page}
 */
export function schemaPage(subject, signal) {
  const versions = poll(
    signal,
    30,
    (options) => loadVersions(subject, options),
    () => ['id', 'version', 'since'].map(param),
  );
  return () => html`
    ${heading(subject || versions.value?.schema.subject || `Schema ${param('id')}`, {
      parent: 'Schemas',
      actions: when(versions.value, ({ schema }) =>
        versionMenu('Version', [...new Set([...schema.versions, schema.version])], schema.version, (version) =>
          location.assign(href(['schema', schema.subject], { version })),
        ),
      ),
    })}
    ${loaded(versions, versionView)}`;
}
