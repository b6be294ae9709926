// Serve this folder, with the network's genesis in it, from a site that your readers trust. The gateway can be anyone's.
import { Client, fromHex, Key, Network, range, toHex } from './witan.js'

const field = id => document.getElementById(id)
const options = new URLSearchParams(location.search)
field('gateway').value = options.get('gateway') ?? field('gateway').value

async function connect() {
  const genesis = await fetch('genesis')
  if (!genesis.ok) throw new Error("this site has no file named genesis; copy the network's beside index.html")
  localStorage.seed ??= toHex(crypto.getRandomValues(new Uint8Array(32)))
  const key = await Key.fromSeed(fromHex(localStorage.seed))
  // A revocation must show at once, so each answer has to be current.
  return new Client(await Network.open(await genesis.arrayBuffer()), field('gateway').value, { key, maxAge: 0 })
}

function element(name, ...children) {
  const made = document.createElement(name)
  made.append(...children)
  return made
}

const facts = values => element('dl', ...Object.entries(values).flatMap(([name, value]) => [element('dt', name), element('dd', value)]))

async function lookUp(client) {
  const parts = [field('namespace').value, field('version').value].filter(Boolean)
  const { rows, rest, signers, block, time, currentAt, proof } = await client.read(range('log', parts))
  const releases = rows.flatMap(({ value }) => [
    element('h2', `${value.namespace} ${value.version} is ${value.status}`),
    facts({ 'SHA-256': toHex(value.digest), Published: new Date(value.time / 1000).toUTCString(), 'Approved by': value.approvers.map(toHex).join('\n') }),
  ])
  return [
    ...rows.length ? releases : [element('h2', `${parts.join(' ')} has no published release`)],
    rest ? element('p', 'There are further releases. Give a version.') : '',
    facts({
      'Certified by': signers.map(({ id, key }) => `r${id} (${toHex(key).slice(0, 16)}…)`).join('\n') || 'the genesis',
      'Certified at': `${time.toUTCString()}, after block ${block}`,
      'Still current at': currentAt.toUTCString(),
    }),
    Object.assign(element('a', 'Save the proof'), { href: URL.createObjectURL(new Blob([proof])), download: 'proof' }),
  ]
}

async function publish(client) {
  const release = { namespace: field('namespace').value, version: field('version').value }
  await client.call({ claim: { namespace: release.namespace } }).catch(error => {
    if (error.reason != 'taken') throw error
  })
  await client.call({ propose: { ...release, digest: fromHex(field('digest').value) } }, { approve: release })
  return lookUp(client)
}

const headlines = { VerificationError: "Don't trust this gateway", RefusedError: 'The registry has refused this' }

for (const [id, action] of [['look-up', lookUp], ['publish', publish]]) {
  field(id).onsubmit = async event => {
    event.preventDefault()
    const result = Object.assign(field('result'), { className: '', textContent: 'Asking the network…' })
    try {
      result.replaceChildren(...await action(await connect()))
    } catch (error) {
      result.className = 'problem'
      result.replaceChildren(element('h2', headlines[error.name] ?? 'There is no answer'), element('p', error.message))
    }
  }
}
