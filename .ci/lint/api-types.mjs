// Prints TypeScript declarations for the JSON form of the public API, so that tsc finds a wrong method or field in the console.
// The input is the descriptor snapshot, which DescriptorTest keeps equal to the .proto files.
import { readFileSync } from 'node:fs';

const PACKAGE = 'millrace.v1.';
const lines = readFileSync(process.argv[2], 'utf8')
  .split('\n')
  .map((line) => line.split(' '))
  .filter(([, owner]) => owner?.startsWith(PACKAGE));

/** @param {string} name */
const typeName = (name) => name.split(PACKAGE)[1].replaceAll('.', '_');

/**
 * Groups the lines of one kind by their message, enum or service.
 * @param {string} kind
 * @returns {Map<string, string[][]>}
 */
function declarations(kind) {
  const groups = new Map();
  for (const [, owner, ...rest] of lines.filter(([first]) => first === kind)) {
    groups.set(typeName(owner), [...(groups.get(typeName(owner)) ?? []), rest]);
  }
  return groups;
}

const messages = declarations('field');

/**
 * The snapshot has no line for a message without fields.
 * @param {string} name
 */
const messageType = (name) => (messages.has(typeName(name)) ? typeName(name) : 'Record<string, never>');

/** @param {string[]} field */
function valueType([, , , type, target]) {
  if (type === 'message') return messageType(target);
  if (type === 'enum') return typeName(target);
  if (type === 'bool') return 'boolean';
  if (type.endsWith('64')) return 'Int64';
  return type === 'string' || type === 'bytes' ? 'string' : 'number';
}

/** @param {string[]} field */
function property(field) {
  const [, snakeCase, label, type, ...rest] = field;
  const name = snakeCase.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
  const value = valueType(field);
  if (label === 'repeated') return `${name}: ${/_\w+Entry$/.test(value) ? `Record<string, ${value}['value']>` : `${value}[]`};`;
  return `${name}${type === 'message' || rest.includes('with-presence') || rest.includes('one-of') ? '?' : ''}: ${value};`;
}

// Methods with a stream of requests are not available over HTTP.
const methods = [...declarations('method')].flatMap(([service, all]) =>
  all
    .filter(([, input]) => input !== 'stream')
    .map(
      ([name, input, ...output]) =>
        `'${service.replace(/Service$/, '')}.${name}': [${messageType(input)}, ${messageType(output[output.length - 1])}];`,
    ),
);

console.log(`declare namespace Api {
/** A string in responses. Requests also accept a number. */
type Int64 = string & { int64?: never };
type Input<T> = T extends string ? ('int64' extends keyof T ? string | number : T)
  : T extends (infer Item)[] ? Input<Item>[] : T extends object ? { [Name in keyof T]?: Input<T[Name]> } : T;
type Request<M extends keyof Methods> = Input<Methods[M][0]>;
type Response<M extends keyof Methods> = Methods[M][1];
interface Methods {\n${methods.join('\n')}\n}
${[...declarations('value')].map(([name, values]) => `type ${name} = ${values.map(([, value]) => `'${value}'`).join(' | ')};`).join('\n')}
${[...messages].map(([name, fields]) => `interface ${name} { ${fields.map(property).join(' ')} }`).join('\n')}
}`);
