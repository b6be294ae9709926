// Derives commands from a gateway's schema, and encodes them with the JavaScript client.
//
// usage: node schema.mjs SCHEMA    prints each command in hexadecimal
import { encode, toHex } from '../../../Sources/Runtime/JavaScriptClient/witan.js'

const id = '123e4567-e89b-42d3-a456-426614174000', time = new Date('2030-01-31T12:00:00.123Z')

/** Values that the schema allows. Each alternative occurs in at least one. */
function examples(schema, root) {
  if (schema.$ref) return examples(root.$defs[schema.$ref.split('/').at(-1)], root)
  if (schema.enum) return schema.enum
  if (schema.oneOf ?? schema.anyOf) return (schema.oneOf ?? schema.anyOf).flatMap(choice => examples(choice, root))
  if (schema.contentEncoding) return [new Uint8Array(Number(/{(\d+)}\$/.exec(schema.pattern)?.[1] ?? 3))]
  if (schema.format) return { uuid: [id], 'date-time': [time, time.toISOString()] }[schema.format]
  switch (schema.type) {
    case 'null': return [null]
    case 'boolean': return [true]
    case 'integer': return [0, 7]
    case 'number': return [30, 0.1]
    case 'string': return ['a', '12', '9.95'].filter(text => new RegExp(schema.pattern ?? '').test(text))
    case 'array': return [[], ...examples(schema.items, root).map(item => [item])]
  }
  const fields = Object.entries(schema.properties ?? {}).map(([name, field]) => [name, examples(field, root)])
  if (schema.additionalProperties) fields.push(['a', examples(schema.additionalProperties, root)])
  const count = Math.max(1, ...fields.map(([, values]) => values.length))
  return Array.from({ length: count }, (_, index) => Object.fromEntries(fields.map(([name, values]) => [name, values[index % values.length]])))
}

const schema = JSON.parse(process.argv[2])
console.log(examples(schema, schema).map(encode).map(toHex).join('\n'))
