// Converts AMQP tables (arguments, properties and headers) from and to JSON.
import { preview } from './bytes.js';

/** @type {(field: Api.TableField) => string} */
function valueJson(field) {
  if (field.table) return fieldsJson(field.table.fields) || '{}';
  if (field.array) return `[${field.array.fields.map(valueJson).join(', ')}]`;
  return (
    field.integer ??
    field.timestampSeconds ??
    JSON.stringify(field.text ?? field.real ?? field.flag ?? (field.binary && preview(field.binary)) ?? null)
  );
}

/**
 * Returns an empty string for an empty table.
 * @type {(fields: Api.TableField[]) => string}
 */
export const fieldsJson = (fields) =>
  fields.length ? `{${fields.map((field) => `${JSON.stringify(field.name)}: ${valueJson(field)}`).join(', ')}}` : '';

/** @param {Api.TableField | undefined} field */
export const fieldText = (field) => field && (field.text ?? valueJson(field));

/** @type {(fields: Api.TableField[] | undefined, name: string) => Api.TableField | undefined} */
export const findField = (fields, name) => fields?.find((field) => field.name === name);

/** @type {(entry: [string, unknown]) => Api.TableField} */
function toField([name, value]) {
  if (typeof value === 'string') return { name, text: value };
  if (typeof value === 'boolean') return { name, flag: value };
  if (typeof value === 'number') {
    if (Math.abs(value) > Number.MAX_SAFE_INTEGER)
      throw new Error(`The value of "${name}" is too large for a browser. Use the command line.`);
    return Number.isInteger(value) ? { name, integer: String(value) } : { name, real: value };
  }
  if (Array.isArray(value)) return { name, array: { fields: value.map((item) => toField(['', item])) } };
  return value ? { name, table: { fields: Object.entries(value).map(toField) } } : { name };
}

/** @type {(json: string, label: string) => Api.TableField[]} */
export function parseFields(json, label) {
  let object;
  try {
    object = JSON.parse(json.trim() || '{}');
  } catch {
    object = null;
  }
  if (!(object instanceof Object) || Array.isArray(object)) throw new Error(`${label} must be a JSON object, such as {"name": "value"}.`);
  return Object.entries(object).map(toField);
}
