// Gives the cases of WrongAnswers.swift to the JavaScript client.
//
// usage: node wrong-answers.mjs FILE
import assert from 'node:assert/strict'
import { webcrypto } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { decode, fromHex, Network, VerificationError } from '../../../Sources/Runtime/JavaScriptClient/witan.js'

globalThis.crypto ??= webcrypto
const { genesis, request, cases } = JSON.parse(readFileSync(process.argv[2]))

/** The values that the client accepts. */
async function accept({ receipt, proof, question }) {
  const network = await Network.open(fromHex(genesis))
  if (receipt) return (await network.verifyReceipt(fromHex(receipt), fromHex(request)))?.replies
  const { range, limit } = decode(fromHex(question)).rows
  const table = Buffer.from(range.start.subarray(1, 1 + range.start[0])).toString()
  return (await network.verifyRows(fromHex(proof), { table, parts: [], ...range, limit }, 200n)).rows.map(row => row.value)
}

// This client makes no reads without a proof.
for (const item of cases.filter(item => item.receipt ?? item.proof)) {
  const values = await accept(item).catch(error => assert(error instanceof VerificationError, `${item.name}: ${error}`))
  assert.notEqual(item.expectation, values ? 'refused' : 'accepted', item.name)
  if (values) assert.deepEqual(values.map(value => Buffer.from(value).toString()), ['blue'], item.name)
}
