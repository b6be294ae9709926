// Checks the JavaScript client against the test vectors of Protocol.md.
//
// usage: node vectors.mjs PATH/Protocol.md
import assert from 'node:assert/strict'
import { webcrypto } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { decode, encode, fromHex, Key, Network, range, signRequest, toHex, VerificationError } from '../../../Sources/Runtime/JavaScriptClient/witan.js'

globalThis.crypto ??= webcrypto
const found = readFileSync(process.argv[2], 'utf8').matchAll(/^(\w+):\n((?:  [0-9a-f]+\n)+)/gm)
const vectors = Object.fromEntries(Array.from(found, ([, name, digits]) => [name, fromHex(digits.replace(/\s/g, ''))]))
const open = () => Network.open(vectors.genesis)

const swap = fromHex('0106000000636f6c6f75720104000000626c7565')
assert.deepEqual(await signRequest(await open(), await Key.fromSeed(vectors.seed), 1, 1000, [encode(swap)]), vectors.request.slice(2))

const call = await (await open()).verifyReceipt(vectors.receipt)
assert.deepEqual([call.commands, call.replies, call.block], [[swap], [null], 1n])

const colour = range('v', [Buffer.from('colour')])
const proved = await (await open()).verifyRows(vectors.proof, colour)
assert.deepEqual([proved.rows.map(row => Buffer.from(row.value).toString()), proved.epoch, proved.signers[0].power], [['blue'], 1n, 2n])
assert.deepEqual((await (await open()).verifyRows(vectors.proof, range('v', [Buffer.from('shape')]))).rows, [])

// A reader walks its own range, so the question in a proof doesn't matter.
const questionEnd = 13 + vectors.proof[9]
const checks = [
  [vectors.receipt, 0, (network, bytes) => network.verifyReceipt(bytes)],
  [vectors.proof, questionEnd, (network, bytes) => network.verifyRows(bytes, colour)],
]
for (const [bytes, first, check] of checks) {
  for (let place = first; place < bytes.length; place++) {
    await assert.rejects(check(await open(), bytes.map((byte, index) => byte ^ index == place)), VerificationError, `byte ${place}`)
  }
}

// The last bytes of a change of members are the new members, which the certificate must name.
await Network.open(vectors.genesis, vectors.change)
await assert.rejects(Network.open(vectors.genesis, vectors.change.map((byte, index) => byte ^ index == vectors.change.length - 40)), VerificationError)

for (const value of [new Map(), new Set(), new ArrayBuffer(1), () => {}]) assert.throws(() => encode(value), TypeError)

// From RFC 8949, appendix A.
const values = [[1000000, '1a000f4240'], [-100, '3863'], [2n ** 64n - 1n, '1bffffffffffffffff'], [1.1, 'fb3ff199999999999a'],
  ['ü', '62c3bc'], [{ b: [2, 3], a: 1 }, 'a26161016162820203'], [[false, true, null], '83f4f5f6'], [{ a: null }, 'a16161f6']]
for (const [value, digits] of values) assert.deepEqual([toHex(encode(value)), decode(fromHex(digits))], [digits, value])
