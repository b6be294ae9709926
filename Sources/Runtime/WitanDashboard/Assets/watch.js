// Watch: the state of a live node, refreshed every second. Its answers are untrusted data.
import { capital, duration, fill, h, number, pause } from './dom.js'
import { call, calls, callsIfAllowed, isUnknownMethod } from './rpc.js'
import { parseRows } from './timeline-model.js'
import { timeline } from './timeline.js'
import { digest, empty, lineChart, problems, share, state, table, tiles } from './widgets.js'

const seconds = 100
const name = replica => replica == null ? '–' : `r${replica}`
const tokens = text => ({ text: (+text).toLocaleString('en', { maximumFractionDigits: 6 }), value: +text })

function charts(samples) {
  const now = samples.at(-1)?.timeMillis
  const line = (name, value) => ({ name, points: samples.map(sample => [(sample.timeMillis - now) / 1000, value(sample)]).filter(([x]) => x >= -seconds) })
  const chart = (title, ...lines) => lineChart(title, 'seconds before now', lines, { from: -seconds })
  return [
    chart('Throughput per second', line('requests', sample => sample.requests), line('blocks', sample => sample.blocks)),
    chart('Mempool', line('waiting requests', sample => sample.waiting))]
}

function figures(status, samples, health) {
  const recent = samples.slice(-5)
  return tiles([
    ['leader', name(status.leader)], ['view', number(status.view)], ['last block', number(status.executed)],
    ['requests per second', number(recent.reduce((sum, sample) => sum + sample.requests, 0) / (recent.length || 1))],
    ['median commit latency', duration(samples.findLast(sample => sample.latencyMillis)?.latencyMillis.p50)],
    ['waiting requests', number(status.waitingRequests)],
    status.follows ? ['source', name(status.source)] : ['peers connected', `${status.connected.length} of ${health.members.length - 1}`],
  ].map(([meaning, value]) => ({ meaning, value })))
}

/** The timeline of a node's events and of its members' standings, of which it keeps the latest. */
function liveTimeline() {
  const [element, standings] = [timeline(), new Map()]
  let [rows, changes] = [[], []]
  element.end = 0
  element.add = ({ rows: text, end }, members, { leader, replica }, wasSilent) => {
    if (element.end && wasSilent) {
      changes.push({ time: element.end, actor: replica, kind: 'MACHINE_DIED', words: 'not seen' }, { time: end, actor: replica, kind: 'MACHINE_STARTED', words: 'is seen again' })
      standings.delete(replica)
    }
    for (const { replica: actor, standing, sinceMillis } of members.filter(member => member.standing != (standings.get(member.replica) ?? 'voting'))) {
      changes.push({ time: Math.max(sinceMillis * 1000, changes.findLast(row => row.actor == actor)?.time ?? 0), actor, ...standing == 'voting' ? { kind: 'MACHINE_STARTED', words: 'votes again' } : { kind: 'MACHINE_DIED', words: standing } })
      standings.set(actor, standing)
    }
    rows = rows.concat(parseRows(text)).filter(row => row.time > end - seconds * 1e6).slice(-60_000)
    changes = changes.slice(-1000)
    element.show({
      isLive: true, end: element.end = end, start: rows[0]?.time ?? end - 1e7, leader: rows.some(row => row.kind == 'VIEW_ENTERED') ? null : leader,
      lanes: members.slice(0, 64).map(member => ({ id: member.replica, name: name(member.replica), byzantine: member.convicted })),
      rows: changes.concat(rows).sort((a, b) => a.time - b.time),
    })
  }
  return element
}

/** Tables for the result of ledger_getProofBlocks. A claim has a difficulty and a reward once the members have settled it. */
function proofTables() {
  const blocks = table('Latest proof blocks', ['block', 'claims', 'settled', 'difficulty', 'rewards'], [],
    { tools: false, none: 'No recent block has a claim. Send some with witan ledger prove.' })
  const claims = table('Latest proved claims', ['block', 'title', 'ends with', 'what Z3 has shown', 'difficulty', 'reward'], [],
    { tools: false, none: 'None yet.' })
  const element = h('div.stack', { hidden: true }, blocks, claims)
  element.show = proofBlocks => {
    blocks.update(proofBlocks.map(({ block, claims }) => {
      const settled = claims.map(claim => claim.settlement).filter(Boolean)
      const sum = key => settled.reduce((sum, settlement) => sum + +settlement[key], 0)
      return [block, claims.length, settled.length, sum('difficulty'), tokens(sum('reward'))]
    }))
    claims.update(proofBlocks.flatMap(({ block, claims }) => claims.map(claim => [
      block, claim.title, { text: claim.lastAssertion, mono: true }, claim.finding,
      ...claim.settlement ? [claim.settlement.difficulty, tokens(claim.settlement.reward)] : ['–', '–']])).slice(0, 6))
  }
  return element
}

const isSound = member => member.standing == 'voting' && !member.convicted
const standing = member => [member.convicted && 'convicted', (member.standing != 'voting' || !member.convicted) && member.standing].filter(Boolean).join(' and ')

/** The worst news about a network: its tone, its headline, and the members at fault. */
function news(status, health, alerts) {
  const firing = name => alerts.some(alert => alert.name == name && alert.firing)
  const members = health.members.filter(member => !isSound(member)).map(member => `${name(member.replica)} is ${standing(member)}`).join('; ')
  if (status.follows) return [firing('no_feed') ? 'bad' : 'good', capital(health.headline), "A follower doesn't see the members. Watch one of them for the network's health."]
  if (firing('split_state')) return ['bad', "Stopped: the members' states are split", members]
  if (health.tolerated == null) return ['bad', 'Stopped: no quorum', members]
  const tone = !health.tolerated || firing('no_progress') ? 'bad' : members || alerts.some(alert => alert.firing) ? 'doubtful' : 'good'
  return [tone, capital(health.headline), members || `All ${health.members.length} members vote.`]
}

export default async function (root) {
  const isMissing = await call('node_getStatus').then(() => false, isUnknownMethod)
  if (isMissing) {
    return fill(root, empty('Watch a live cluster', 'Each node serves this page. Start four of them, and open the address of any:',
      h('pre', {}, 'witan cluster --data net'), 'Or watch a node from here:', h('pre', {}, 'witan dashboard --rpc http://127.0.0.1:8600')))
  }
  const [head, warnings, summary, plots, problem] = [h('div.row', {}, h('h1', {}, 'Watch')), h('div.stack', { role: 'status' }), h('div'), h('div.charts.live'), problems()]
  const plain = { tools: false }
  const members = table('Validators', ['name', 'standing', 'voting power', 'address'], [], plain)
  const quiet = h('p.soft')
  const rewards = table('Rewards', ['validator', 'stake', 'earned', 'slashed', 'accuracy'], [], { ...plain, none: "This network's application pays no rewards to its members." })
  const evidence = table('Evidence', ['validator', 'fault', 'evidence'], [], { none: 'No member has been proven faulty.' })
  const blocks = table('Latest blocks', ['block', 'proposer', 'requests', 'signed by', 'digest'], [], { ...plain, none: 'No block since this node started.' })
  const mempool = table('Oldest waiting requests', ['digest', 'client', 'operations', 'bytes'], [], { ...plain, none: 'The mempool is empty.' })
  evidence.classList.add('prose')
  const [headline, lanes, proved] = [h('div', { role: 'status' }), liveTimeline(), proofTables()]
  const unlock = h('p.notice', { hidden: true }, "Blocks, requests and the timeline need the node's token. ",
    h('button', { onclick: () => call('node_getValidators').catch(error => fill(unlock, capital(error.message))) }, 'Enter the token'))
  const content = h('div.stack', {}, warnings, quiet, unlock, lanes, summary, proved, plots,
    h('div.halves', {}, h('div.stack', {}, members, rewards, evidence), h('div.stack', {}, blocks, mempool)))
  fill(root, h('div.page.stack', {}, head, headline, problem, content))
  let answered = Date.now()
  // The watchdog's ticks during which a call was open. A slow or hidden page has fewer ticks, and so can't blame the node.
  let isWaiting = false, silentTicks = 0
  const isSilent = () => silentTicks > 6

  function announce(tone, title, detail) {
    headline.className = `headline ${tone}`
    content.classList.toggle('stale', title.startsWith('Unknown'))
    if (headline.textContent != title + detail) fill(headline, h('h2', {}, title), h('p', {}, detail))
  }

  // A timer of its own: the call to a node that hangs never returns.
  const watchdog = setInterval(() => {
    if (!root.isConnected) clearInterval(watchdog)
    if (isWaiting && !document.hidden) silentTicks++
    if (isSilent()) announce('bad', "Unknown: this node doesn't answer", `The data below is from ${new Date(answered).toLocaleTimeString('en-GB')}. Watch another member.`)
  }, 500)

  async function refresh(count) {
    isWaiting = true
    const [status, { samples }, alerts, health] = await calls(['node_getStatus'], ['node_getMetrics', [seconds + 1]], ['node_getAlerts'], ['node_getHealth'])
    if (!health.responsive) return
    const details = await callsIfAllowed(['node_getValidators'], ['node_getBlocks', [6]], ['node_getMempool', [6]], ['node_getTimeline', [lanes.end]],
      ...count % 2 ? [] : [['node_getEvidence'], ...status.application == 'ledger' ? [['ledger_getRewards'], ['ledger_getProofBlocks', [4]]] : []])
    const wasSilent = isSilent()
    isWaiting = false
    silentTicks = 0
    answered = Date.now()
    announce(...news(status, health, alerts))
    // The headline has the others.
    const firing = alerts.filter(alert => alert.firing && !['no_tolerance', 'no_quorum'].includes(alert.name))
    fill(head, h('h1', {}, `${status.network}: ${name(status.replica)}`),
      h('span.grow'), h('span.soft', {}, `${status.application} · epoch ${status.epoch}`))
    const texts = firing.map(alert => `${capital(alert.name.replaceAll('_', ' '))}: ${alert.problem}`)
    if (warnings.textContent != texts.join('')) fill(warnings, texts.map(text => h('p.notice.bad', {}, text)))
    fill(summary, figures(status, samples, health))
    fill(plots, charts(samples))
    const silent = alerts.filter(alert => !alert.firing).map(alert => alert.name.replaceAll('_', ' '))
    quiet.textContent = silent.length == alerts.length ? `All ${silent.length} alerts are quiet.` : `The other ${silent.length} alerts are quiet.`
    quiet.title = capital(silent.join(', '))
    unlock.hidden = Boolean(details)
    for (const part of [lanes, members, rewards, evidence, mempool, blocks]) part.hidden = !details
    proved.hidden = !details || status.application != 'ledger'
    if (!details) return
    const [validators, headers, waiting, events, offences, ledger, proofBlocks] = details
    lanes.add(events, status.follows ? [{ replica: status.replica, standing: 'voting' }] : health.members, status, wasSilent)
    const power = validators.reduce((sum, validator) => sum + validator.power, 0)
    members.update(validators.map(({ replica, name, address, power: own }) => [
      `${name}${replica == status.leader ? ' (leader)' : ''}`,
      health.members.filter(member => member.replica == replica).map(member => state(standing(member), isSound(member) ? 'good' : 'bad'))[0] ?? '–',
      share(own / power), digest(address)]))
    blocks.update(headers.map(block => [block.height, name(block.proposer), block.transactions, block.signers.map(name).join(' '), digest(block.digest)]))
    mempool.update(waiting.transactions.map(request => [digest(request.digest), digest(request.client), request.operations, request.bytes]))
    if (!offences) return
    evidence.update(offences.map(offence => [name(offence.replica), offence.fault, digest(offence.evidence)]))
    if (proofBlocks) proved.show(proofBlocks)
    rewards.update(ledger?.validators.map(validator =>
      [name(validator.replica), tokens(validator.stake), tokens(validator.earned), tokens(validator.slashed), share(validator.accuracy)]) ?? [])
  }

  for (let count = 0; root.isConnected; count++) {
    if (!document.hidden) await problem.guard(() => refresh(count))
    await pause(1000)
  }
}
