extension ValidatorNode {
  /// The validator's page of the dashboard, as a JavaScript module.
  static let page = """
    import { fill, h, number, pause } from './dom.js'
    import { calls } from './rpc.js'
    import { problems, slashable, table, tiles } from './widgets.js'

    const figures = ['slot', 'pending', 'proven', 'finalised', 'peers']

    /** The latest blocks with the chain that each has reached, newest first. */
    function latestBlocks({ pending, proven, finalised }) {
      const numbers = Array.from({ length: Math.min(pending, 16) }, (_, index) => pending - index)
      return numbers.map(block => [block, block <= finalised ? 'finalised' : block <= proven ? 'proven' : 'pending'])
    }

    export default async function (root) {
      const [summary, inactive, problem] = [h('div'), slashable(), problems()]
      const blocks = table('Latest blocks', ['block', 'stage'], [], { tools: false, none: 'There is no block yet.' })
      fill(root, h('div.page.stack', {}, h('h1', {}, 'Rollup'), problem, summary, h('div.halves', {}, blocks, inactive)))
      for (; root.isConnected; await pause(1000)) await problem.guard(async () => {
        const [status, duties] = await calls(['rollup_getStatus'], ['node_getSlashable'])
        fill(summary, tiles(figures.map(meaning => ({ meaning, value: number(status[meaning]) }))))
        blocks.update(latestBlocks(status))
        inactive.show(duties)
      })
    }
    """
}
