// Redrives or discards dead messages, and returns or discards the dead letters of a dead-letter queue.
import { ApiError } from '../api/client.js';
import { command, curl } from '../api/command.js';
import { resolveDead } from '../api/queues.js';
import { nextOffset, placeOf } from '../api/records.js';
import { count, plural, some } from '../format.js';
import { html } from '../view.js';

/** @typedef {{messages?: StoredRecord[], reason?: string, source?: string}} Selection without conditions: all */
/** @typedef {keyof typeof VERBS} Resolution */

const VERBS = {
  DEAD_REDRIVE: ['Redrive', 'Redrove'],
  DEAD_DISCARD: ['Discard', 'Discarded'],
  DEAD_RETURN: ['Return', 'Returned'],
  DEAD_DISCARD_LETTERS: ['Discard', 'Discarded'],
};

const COMMANDS = { DEAD_REDRIVE: 'queue redrive', DEAD_DISCARD: 'queue dead', DEAD_RETURN: 'queue return' };

/** @param {{skipped: number, problems: Set<string>}} total */
const skippedText = ({ skipped, problems }) =>
  skipped ? ` Left in the queue: ${plural(skipped, 'message')}. ${[...problems].slice(0, 3).join(' ')}` : '';

/**
 * @param {string} queue
 * @param {Resolution} action
 * @param {Selection} selection
 * @param {string} scope completes the label, such as "all"
 * @returns {Action}
 */
export function resolveMessages(queue, action, { messages, reason, source }, scope = '') {
  const [verb, done] = VERBS[action];
  const isReturn = action === 'DEAD_RETURN';
  const isDiscard = action.startsWith('DEAD_DISCARD');
  const isForLetters = isReturn || action === 'DEAD_DISCARD_LETTERS';
  return {
    label: [verb, scope, isReturn && 'to source'].filter(Boolean).join(' '),
    rights: [[isForLetters ? 'read' : 'alter', 'queue', queue]],
    danger: isDiscard,
    confirm: isDiscard ? queue : undefined,
    async plan() {
      const ranges = messages?.map(({ partition, offset }) => ({ partition, from: offset, to: nextOffset(offset) }));
      const request = { queue, action, ranges, reason, source };
      const expected = await resolveDead({ ...request, dryRun: true });
      if (!expected.messages) throw new Error(`There is nothing to ${verb.toLowerCase()}.${skippedText(expected)}`);
      const amount = plural(expected.messages, 'message');
      const effects = {
        DEAD_REDRIVE: `Delivers ${amount} again, with the failure count reset.`,
        DEAD_DISCARD: `Removes ${amount} from ${queue}. The records stay in the topic until they expire.`,
        DEAD_RETURN: `Moves ${amount} from ${queue} to ${some([...expected.sources])}.`,
        DEAD_DISCARD_LETTERS: `Removes ${amount} from ${queue}. Nothing returns to ${some([...expected.sources])}.`,
      };
      const flags = {
        discard: isDiscard,
        'exact-reason': reason === undefined ? [] : [reason],
        source,
        range: messages?.map(placeOf),
      };
      return {
        effect: `${effects[action]}${messages ? '' : ' Those that arrive before you confirm are included.'}${skippedText(expected)}`,
        command: action === 'DEAD_DISCARD_LETTERS' ? curl('Queue.ResolveDeadMessages', request) : command(COMMANDS[action], [queue], flags),
        async run(progress) {
          let resolved = 0;
          const total = await resolveDead(request, (soFar) => {
            resolved = soFar;
            progress(html`<p>${done} ${count(soFar)} of ${amount}. Keep this page open.</p>`);
          }).catch((error) => {
            if (!resolved || !(error instanceof ApiError)) throw error;
            throw new ApiError({ ...error.detail, message: `${done} ${count(resolved)} of ${amount}, and then stopped. ${error.message}` });
          });
          return `${done} ${plural(total.messages, 'message')}.${skippedText(total)}`;
        },
      };
    },
  };
}
