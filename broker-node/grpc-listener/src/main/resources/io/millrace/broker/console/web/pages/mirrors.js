// The links that copy topics from other clusters: how far each topic is behind, and what blocks it.
import { createLink, deleteLink, failOver, pauseOrResume, promote } from '../actions/mirrors.js';
import { call, required } from '../api/client.js';
import { readMetrics } from '../api/cluster.js';
import { poll } from '../api/poll.js';
import { hasRight, session } from '../api/session.js';
import { chartsOf } from '../components/chart.js';
import { button } from '../components/dialog.js';
import { findingList } from '../components/findings.js';
import { badge, commas, figures, heading, loaded, properties, section } from '../components/parts.js';
import { actions, numeric, table } from '../components/table.js';
import { capitalized, count, duration, plural, seconds, sum, words } from '../format.js';
import { href, link } from '../router.js';
import { html, when } from '../view.js';

/** @import { Finding } from '../components/findings.js' */
/** @import { Options } from '../api/client.js' */

const LATE_MILLIS = 5 * 60000;

/** @type {import('../components/chart.js').Chart[]} */
const CHARTS = [
  ['Lag', 'mirror.lag.records', count],
  ['Time behind', 'mirror.behind.seconds', seconds],
];

/** @type {Record<string, import('../components/parts.js').Tone>} */
const TONES = { MIRRORING: 'good', FAILED: 'bad', PROMOTING: 'warn', EQUAL: 'good', MOVED: 'good', DIFFERENT: 'bad' };

/** @param {Api.TopicDescription} topic */
export const isMirror = ({ mirror }) => Boolean(mirror && mirror.state !== 'PROMOTED');

/**
 * Marks a topic to which clients cannot write.
 * @param {Api.TopicDescription} topic
 */
export function writeModeBadge(topic) {
  if (topic.mirror?.state === 'FAILED') return badge('mirror failed', 'bad');
  if (isMirror(topic)) return badge('mirror');
  return when(topic.readOnly, () => badge('read-only'));
}

/** @type {(name: string, options: Options) => Promise<Api.LinkDescription>} */
async function describeLink(name, options) {
  const topics = [];
  const warnings = [];
  for (let after = ''; ;) {
    const page = await call('Mirror.DescribeLink', { name, after }, options);
    topics.push(...page.topics);
    warnings.push(...page.warnings);
    if (!page.hasMore) return { ...page, topics, warnings: [...new Set(warnings)] };
    after = required(page.topics.at(-1)).name;
  }
}

/** @param {Options} options */
async function describeAll(options) {
  const { links } = await call('Mirror.ListLinks', {}, options);
  return Promise.all(links.map(({ name }) => describeLink(name, options)));
}

/**
 * Opens a link in its namespace, where its topics and its history are.
 * @param {Api.LinkInfo} info
 */
const addressOf = ({ name, namespace }) =>
  (namespace === session.namespace ? '' : `?namespace=${encodeURIComponent(namespace)}`) + href(['mirror', name]);

/** @param {Api.MirrorTopic[]} topics */
const copying = (topics) => topics.filter(({ state }) => state === 'MIRRORING');

/**
 * The total is unknown if that of a topic is.
 * @param {Api.MirrorTopic[]} topics
 */
const lagOf = (topics) => (copying(topics).length ? sum(copying(topics), ({ lag }) => Number(lag)) : NaN);

/** @param {Api.MirrorTopic[]} topics */
const behindOf = (topics) =>
  copying(topics).length ? copying(topics).reduce((most, { behindMillis }) => Math.max(most, Number(behindMillis)), 0) : NaN;

/** @type {(description: Api.LinkDescription) => Finding[]} */
function findingsOf({ link: info, problem, topics }) {
  const { name, paused } = required(info);
  if (problem) return [{ tone: 'bad', text: `Link ${name} does not copy.`, advice: problem }];
  /** @type {Finding[]} */
  const findings = [];
  const troubled = topics.filter((topic) => topic.problem);
  if (troubled.length) {
    const advice = `${troubled[0].name}: ${troubled[0].problem}`;
    findings.push({ tone: 'bad', text: `Link ${name} has problems with ${plural(troubled.length, 'topic')}.`, advice });
  }
  const behind = topics.reduce((most, topic) => Math.max(most, behindOf([topic]) || 0), 0);
  if (paused) findings.push({ tone: 'warn', text: `Link ${name} is paused.` });
  else if (behind > LATE_MILLIS) findings.push({ tone: 'warn', text: `Link ${name} is ${duration(behind)} behind.` });
  return findings;
}

/** @param {Api.LinkDescription[]} descriptions */
const linkedFindings = (descriptions) =>
  descriptions.flatMap((one) => findingsOf(one).map((finding) => ({ ...finding, href: addressOf(required(one.link)) })));

/**
 * Returns the problems for the overview, and the topics that links copy into this namespace.
 * @param {Options} options
 */
export async function loadMirrors(options) {
  const descriptions = (await hasRight(['monitor', 'cluster'])) ? await describeAll(options) : [];
  const here = descriptions.filter((one) => required(one.link).namespace === session.namespace);
  return { findings: linkedFindings(descriptions), topics: new Set(here.flatMap(({ topics }) => copying(topics).map(({ name }) => name))) };
}

/** @param {Api.LinkDescription} description */
function linkState({ link: info, problem }) {
  if (problem) return badge('not copying', 'bad');
  return info?.paused ? badge('paused', 'warn') : badge('active', 'good');
}

/** @param {Api.LinkDescription[]} descriptions */
const linkTable = (descriptions) =>
  table(descriptions, {
    label: 'Links',
    key: (row) => required(row.link).name,
    empty: html`<p>No links yet. First put the client configuration of the source into the directory <code>mirror.sources</code> of every broker.</p>`,
    columns: [
      {
        name: 'Link',
        value: (row) => row.link?.name,
        cell: (row) => html`<a href=${addressOf(required(row.link))}>${row.link?.name}</a>`,
        style: 'title',
      },
      { name: 'State', cell: linkState },
      { name: 'Source', value: (row) => row.link?.source },
      { name: 'Namespace', value: (row) => row.link?.namespace },
      numeric('Topics', (row) => row.topics.length),
      numeric('Lag', (row) => lagOf(row.topics)),
      numeric('Behind', (row) => behindOf(row.topics), duration),
    ],
  });

/** @type {Page} */
export function mirrorsPage(_, signal) {
  const links = poll(signal, 5, describeAll);
  return () => html`
    ${heading('Mirrors', {
      about: 'Links copy topics and group offsets from Kafka or from another Millrace cluster.',
      actions: button(createLink, 'primary'),
    })}
    ${loaded(links, (all) => [findingList(linkedFindings(all)), linkTable(all)])}`;
}

/** @type {(info: Api.LinkInfo, topics: Api.MirrorTopic[]) => Content} */
const topicTable = (info, topics) =>
  table(topics, {
    label: 'Mirrored topics',
    key: ({ name }) => name,
    empty: 'No topic of the source matches yet.',
    columns: [
      {
        name: 'Topic',
        value: ({ name }) => name,
        cell: ({ name, state }) => (state === 'PENDING' || info.namespace !== session.namespace ? name : link(['topic', name])),
        style: 'title',
      },
      { name: 'State', value: ({ state }) => state, cell: ({ state }) => badge(words(state), TONES[state]) },
      numeric('Lag', (row) => row.lag),
      numeric('Behind', (row) => row.behindMillis, duration),
      numeric('Groups', (row) => row.groups, count, 'minor'),
      { name: 'Problem', value: ({ problem }) => problem, style: 'prose' },
      actions(({ name, state }) => when(state === 'MIRRORING', () => button(promote(info.name, name)))),
    ],
  });

/** @param {Api.MirrorComparison[]} comparisons */
const comparisonTable = (comparisons) =>
  table(comparisons, {
    label: 'Topics and groups at both sides',
    key: ({ kind, topic, group }) => `${kind} ${topic} ${group}`,
    empty: 'Nothing to compare. Topics are compared until they are promoted.',
    columns: [
      { name: 'Name', value: ({ kind, topic, group }) => (kind === 'TOPIC' ? topic : `${topic} / ${group}`), style: 'title' },
      { name: 'Kind', value: ({ kind }) => words(kind) },
      numeric('Source', (row) => row.sourceOffset),
      numeric('Here', (row) => row.targetOffset),
      { name: 'State', value: ({ state }) => state, cell: ({ state }) => badge(words(state), TONES[state]) },
      { name: 'Detail', value: ({ detail }) => detail, style: 'prose' },
    ],
  });

/** @param {Api.LinkDescription} description */
function linkButtons({ link: info, topics }) {
  const { name } = required(info);
  const isMirroring = topics.some(({ state }) => state === 'MIRRORING' || state === 'FAILED');
  return [button(pauseOrResume(required(info))), isMirroring ? [button(promote(name)), button(failOver(name))] : button(deleteLink(name))];
}

/** @param {Api.LinkInfo} info */
const linkProperties = (info) =>
  properties([
    ['Source', info.source],
    ['Source cluster', info.sourceClusterId],
    ['Topics', commas(info.topics)],
    ['Groups', commas(info.groups)],
    ['Namespace', info.namespace],
    ['Prefix', info.prefix || undefined],
  ]);

/** @type {Page} */
export function mirrorPage(name, signal) {
  const described = poll(signal, 3, (options) => describeLink(name, options));
  const metrics = poll(signal, 15, (options) => readMetrics({ figures: CHARTS.map(([, figure]) => figure), of: [name] }, options));
  return () => html`
    ${heading(name, { parent: 'Mirrors', actions: when(described.value, linkButtons) })}
    ${loaded(described, (description) => [
      findingList(findingsOf(description)),
      figures([
        ['State', linkState(description)],
        ['Mirroring', `${count(copying(description.topics).length)} of ${plural(description.topics.length, 'topic')}`],
        ['Lag', count(lagOf(description.topics))],
        ['Behind', duration(behindOf(description.topics))],
      ]),
      when(metrics.value, (past) => chartsOf(past, name, CHARTS)),
      section('Topics', topicTable(required(description.link), description.topics)),
      section('Offsets at both sides', [
        findingList(description.warnings.map((warning) => ({ tone: 'warn', text: capitalized(warning) }))),
        comparisonTable(description.topics.flatMap(({ comparisons }) => comparisons)),
      ]),
      section('Definition', linkProperties(required(description.link))),
    ])}`;
}
