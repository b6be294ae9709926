// Looks up each row of a table by the forms in which this client got it. KeyFormTests.swift writes the files.
//
// usage: node keys.mjs FOLDER
import assert from 'node:assert/strict'
import { webcrypto } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { Network, range } from '../../../Sources/Runtime/JavaScriptClient/witan.js'

globalThis.crypto ??= webcrypto
const file = name => readFileSync(`${process.argv[2]}/${name}`)
const network = await Network.open(file('genesis'))
const read = async (parts, index) => (await network.verifyRows(file(index ?? 'table'), range('rows', parts, { index }))).rows
const all = await read([])
assert.equal(all.length, Number(file('count')))

for (const row of all) {
  // The row's value has its key once more, in the form of commands.
  const { own, spelling } = row.value
  assert.deepEqual(row.key, own)
  for (const key of [row.key, ...spelling ? [spelling] : []]) {
    assert.deepEqual(await read([key]), [row])
    assert.deepEqual(await read([key], 'own'), [row])
  }
  if (own.first !== undefined) assert((await read([own.first])).some(other => other.value.number == row.value.number))
  await assert.rejects(read([own, own]), TypeError)
}

// A value of another type, or beyond the range of the type, must never be proved absent.
const isText = typeof all[0].key == 'string', isNumber = ['number', 'bigint'].includes(typeof all[0].key)
const misfits = [undefined, null, [], {}, ...isText || isNumber ? [true, new Uint8Array(16)] : [], ...isNumber ? ['seven', 2n ** 200n] : []]
for (const misfit of misfits) await assert.rejects(read([misfit]), TypeError, `${misfit}`)
