// Watch: the state of a live node, refreshed every second. Its answers are untrusted data.
import { capital, duration, fill, h, number, pause, percent } from './dom.js'
import { call, calls, isUnknownMethod } from './rpc.js'
import { badge, digest, empty, lineChart, problems, state, table, tiles } from './widgets.js'

const seconds = 100
const name = replica => replica == null ? '–' : `r${replica}`
const share = value => ({ text: percent(value), value })
const tokens = text => ({ text: (+text).toLocaleString('en', { maximumFractionDigits: 6 }), value: +text })

/** A table for the result of node_getSlashable. */
export function slashable() {
  const element = table('Slashable validators',
    ['address', 'attestations missed in a row', 'proposals missed in a row', 'attestations missed', 'proposals missed', 'why'],
    [], { none: 'No validator has missed a duty since it was last active.' })
  element.show = ({ validators }) => element.update(validators.map(validator => [
    digest(validator.address), validator.missedAttestationsStreak, validator.missedProposalsStreak,
    share(validator.missedAttestationsRate), share(validator.missedProposalsRate),
    validator.why.slice(-1).map(miss => `no ${miss.missed} in slot ${miss.slot}`).join('')]))
  return element
}

function charts(samples) {
  const now = samples.at(-1)?.timeMillis
  const line = (name, value) => ({ name, points: samples.map(sample => [(sample.timeMillis - now) / 1000, value(sample)]).filter(([x]) => x >= -seconds) })
  const chart = (title, ...lines) => lineChart(title, 'seconds before now', lines, { from: -seconds })
  return [
    chart('Throughput per second', line('requests', sample => sample.requests), line('blocks', sample => sample.blocks)),
    chart('Commit latency in ms', line('median', sample => sample.latencyMillis?.p50), line('99th percentile', sample => sample.latencyMillis?.p99)),
    chart('Mempool', line('waiting requests', sample => sample.waiting))]
}

function figures(status, samples, peers) {
  const recent = samples.slice(-5)
  return tiles([
    ['leader', name(status.leader)], ['view', number(status.view)], ['last block', number(status.executed)],
    ['requests per second', number(recent.reduce((sum, sample) => sum + sample.requests, 0) / (recent.length || 1))],
    ['median commit latency', duration(samples.findLast(sample => sample.latencyMillis)?.latencyMillis.p50)],
    ['waiting requests', number(status.waitingRequests)],
    ['peers connected', `${peers.filter(peer => peer.connected).length} of ${peers.length}`],
  ].map(([meaning, value]) => ({ meaning, value })))
}

/** The page of a rollup's validator. */
async function watchRollup(root) {
  const [summary, inactive, problem] = [h('div'), slashable(), problems()]
  fill(root, h('div.page.stack', {}, h('h1', {}, 'Rollup'), problem, summary, inactive))
  for (; root.isConnected; await pause(1000)) await problem.guard(async () => {
    const [status, duties] = await calls(['rollup_getStatus'], ['node_getSlashable'])
    fill(summary, tiles(['slot', 'pending', 'proven', 'finalised', 'peers'].map(meaning => ({ meaning, value: number(status[meaning]) }))))
    inactive.show(duties)
  })
}

export default async function (root) {
  const isMissing = await call('node_getStatus').then(() => false, isUnknownMethod)
  if (isMissing) {
    if (!await call('rollup_getStatus').then(() => false, isUnknownMethod)) return watchRollup(root)
    return fill(root, empty('Watch a live cluster', 'Each node serves this page. Start four of them, and open the address of any:',
      h('pre', {}, 'witan cluster --data net'), 'Or watch a node from here:', h('pre', {}, 'witan dashboard --rpc http://127.0.0.1:8600')))
  }
  const [head, warnings, summary, plots, problem] = [h('div.row', {}, h('h1', {}, 'Watch')), h('div.stack', { role: 'status' }), h('div'), h('div.charts.live'), problems()]
  const plain = { tools: false }
  const members = table('Validators', ['name', 'connection', 'voting power', 'address'], [], plain)
  const rules = table('Alerts', ['alert', 'state'], [], plain)
  const rewards = table('Rewards', ['validator', 'stake', 'earned', 'slashed', 'accuracy'], [], { ...plain, none: "This network's application pays no rewards to its members." })
  const evidence = table('Evidence', ['validator', 'fault', 'proof'], [], { none: 'No member has been proven faulty.' })
  const blocks = table('Latest blocks', ['block', 'proposer', 'requests', 'signed by', 'digest'], [], { ...plain, none: 'No block since this node started.' })
  const mempool = table('Oldest waiting requests', ['digest', 'client', 'operations', 'bytes'], [], { ...plain, none: 'The mempool is empty.' })
  fill(root, h('div.page.stack', {}, head, problem, warnings, summary, plots,
    h('div.halves', {}, h('div.stack', {}, members, rewards, evidence, mempool), h('div.stack', {}, rules, blocks))))

  async function refresh(turn) {
    const [status, peers, validators, { samples }, alerts, headers, waiting] = await calls(
      ['node_getStatus'], ['node_getPeers'], ['node_getValidators'], ['node_getMetrics', [seconds + 1]], ['node_getAlerts'],
      ['node_getBlocks', [6]], ['node_getMempool', [6]])
    const firing = alerts.filter(alert => alert.firing)
    fill(head, h('h1', {}, `${status.network}: ${name(status.replica)}`),
      firing.length ? badge(`${firing.length} alert${firing.length > 1 ? 's' : ''}`, 'bad') : badge('healthy', 'good'),
      !status.votes && badge("doesn't vote", 'bad'), h('span.grow'), h('span.soft', {}, `${status.application} · epoch ${status.epoch}`))
    const texts = firing.map(alert => `${capital(alert.name.replaceAll('_', ' '))}: ${alert.problem}`)
    if (warnings.textContent != texts.join('')) fill(warnings, texts.map(text => h('p.notice.bad', {}, text)))
    fill(summary, figures(status, samples, peers))
    fill(plots, charts(samples))
    const power = validators.reduce((sum, validator) => sum + validator.power, 0)
    members.update(validators.map(({ replica, name, address, power: own }) => [
      `${name}${replica == status.leader ? ' (leader)' : ''}`,
      replica == status.replica ? state('this node') : status.connected.includes(replica) ? state('connected', 'good') : state('none', 'bad'),
      share(own / power), digest(address)]))
    rules.update(alerts.map(alert => [
      { text: alert.name, element: h('span', { title: alert.rule }, capital(alert.name.replaceAll('_', ' '))) },
      alert.firing ? state('firing', 'bad') : state('ok', 'good')]))
    blocks.update(headers.map(block => [block.height, name(block.proposer), block.transactions, block.signers.map(name).join(' '), digest(block.digest)]))
    mempool.update(waiting.transactions.map(request => [digest(request.digest), digest(request.client), request.operations, request.bytes]))
    if (turn % 2) return
    const [proofs, ledger] = await calls(['node_getEvidence'], ...status.application == 'ledger' ? [['ledger_getRewards']] : [])
    evidence.update(proofs.map(proof => [name(proof.replica), proof.fault, digest(proof.proof)]))
    rewards.update(ledger?.validators.map(validator =>
      [name(validator.replica), tokens(validator.stake), tokens(validator.earned), tokens(validator.slashed), share(validator.accuracy)]) ?? [])
  }

  for (let turn = 0; root.isConnected; turn++) {
    if (!document.hidden) await problem.guard(() => refresh(turn))
    await pause(1000)
  }
}
