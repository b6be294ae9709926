// Builds elements. Strings always become text, never markup.

function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element[name] = value
    else if (value === true && !name.startsWith('aria-')) element.setAttribute(name, '')
    else if (value != null && (value !== false || name.startsWith('aria-'))) element.setAttribute(name, value)
  }
  return fill(element, children)
}

/** Replaces the children of an element. Nested lists are flattened; null and false are left out. */
export function fill(element, ...children) {
  element.replaceChildren(...children.flat(Infinity).filter(child => child != null && child !== false))
  return element
}

/** h('p.soft', { title: 'a' }, 'text') */
export function h(selector, attributes = {}, ...children) {
  const [tag, ...classes] = selector.split('.')
  return build(document.createElement(tag), { class: classes.join(' ') || null, ...attributes }, children)
}

export function svg(tag, attributes = {}, ...children) {
  return build(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children)
}

export function download(name, content) {
  const href = URL.createObjectURL(new Blob([content]))
  h('a', { href, download: name }).click()
  setTimeout(() => URL.revokeObjectURL(href), 10_000)
}

/** Changes the page's address without loading the page again. */
export function remember(page, parameters) {
  const query = String(new URLSearchParams(parameters))
  history.replaceState(null, '', `#/${page}${query && '?' + query}`)
}

export const pause = millis => new Promise(resolve => setTimeout(resolve, millis))

const formats = [{ maximumSignificantDigits: 3 }, { maximumFractionDigits: 0 }].map(form => new Intl.NumberFormat('en', form))

export const number = value => value == null ? '–' : formats[Math.abs(value) < 100 ? 0 : 1].format(value)
export const percent = share => `${number(100 * share)} %`
export const duration = millis => millis == null ? '–' : millis < 1000 ? `${number(millis)} ms` : `${number(millis / 1000)} s`
export const capital = text => text.charAt(0).toUpperCase() + text.slice(1)
