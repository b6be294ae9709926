// Sliders and tooltips of the charts below an element. Charts are complete without them.
export function animate(root) {
  // A slider above a network selects the time whose partitions are shown.
  for (const svg of root.querySelectorAll('svg[data-network]')) {
    const dots = [...svg.querySelectorAll('circle')]
    const place = dot => dot.getAttribute('cx') + ' ' + dot.getAttribute('cy')
    const links = svg.dataset.links.split(',').filter(Boolean).map(l => l.split(' ').map(Number))
    const moments = svg.dataset.moments.split('\n').map(moment => moment.split('|'))
    const row = document.createElement('label')
    row.className = 'moment'
    row.innerHTML = '<input type="range" min="0" aria-label="moment"><output></output>'
    const [slider, name] = row.children
    slider.max = moments.length - 1
    slider.value = svg.dataset.network
    const draw = style => {
      const path = document.createElementNS('http://www.w3.org/2000/svg', 'path')
      path.setAttribute('class', style)
      svg.prepend(path)
      return lines => path.setAttribute('d', lines.join(''))
    }
    svg.querySelectorAll('.link').forEach(path => path.remove())
    const [drawWhole, drawCut] = [draw('link'), draw('link cut')]
    slider.oninput = () => {
      const [title, parts] = moments[slider.value]
      name.value = title
      dots.forEach((dot, i) =>
        dot.setAttribute('class', 'part ' + (parts[i] == '-' ? 'off' : 'p' + parts[i])))
      const lines = [[], []]
      for (const [a, b] of links) {
        const isWhole = parts[a] != '-' && parts[a] == parts[b]
        lines[isWhole ? 0 : 1].push('M' + place(dots[a]) + 'L' + place(dots[b]))
      }
      drawWhole(lines[0])
      drawCut(lines[1])
    }
    svg.parentNode.before(row)
    slider.oninput()
  }
  // Show the value of a heat map's cell beside the pointer.
  for (const svg of root.querySelectorAll('svg[data-heat]')) {
    const [left, top, width, height] = svg.dataset.heat.split(' ').map(Number)
    const [rows, columns] = [svg.dataset.rows.split('|'), svg.dataset.columns.split('|')]
    const [low, high, form] = svg.dataset.range.split(' ')
    const tip = document.createElement('div')
    tip.className = 'tip'
    tip.hidden = true
    svg.parentNode.after(tip)
    svg.onpointerleave = () => { tip.hidden = true }
    svg.onpointermove = event => {
      const pointer = new DOMPoint(event.clientX, event.clientY)
      const place = pointer.matrixTransform(svg.getScreenCTM().inverse())
      const column = Math.floor((place.x - left) / width)
      const row = Math.floor((place.y - top) / height)
      const isInside = column >= 0 && row >= 0 && column < columns.length && row < rows.length
      const letter = isInside ? svg.dataset.cells[row * columns.length + column] : ' '
      tip.hidden = letter == ' '
      if (tip.hidden) return
      const value = +low + (high - low) * (letter.charCodeAt() - 35) / 90
      const text = form == 'percent' ? Math.round(value * 100) + ' %' : +value.toPrecision(3)
      tip.textContent = rows[row] + ', ' + columns[column] + ': ' + text
      tip.style.left = Math.min(event.clientX + 14, innerWidth - 160) + 'px'
      tip.style.top = event.clientY + 14 + 'px'
    }
  }
}
