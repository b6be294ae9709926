// Calls the service. Asks the user for its token when a call needs it.

const unauthorised = -32001

async function send(path, options) {
  const token = sessionStorage.token
  let response
  try {
    response = await fetch(path, { ...options, headers: token ? { Authorization: `Bearer ${token}` } : {} })
  } catch {
    throw new Error("The service doesn't answer. Is it still running?")
  }
  if (response.ok) return response
  if (response.status == 405) throw new Error('A node opens no files. Use witan dashboard for that.')
  throw Object.assign(new Error(await response.text()), { code: response.status == 401 && unauthorised })
}

let asking

function askForToken(reason) {
  if (asking) return asking
  const dialog = document.getElementById('token')
  const input = dialog.querySelector('input')
  dialog.querySelector('p').textContent = sessionStorage.token ? `The last one was refused: ${reason}` : ''
  dialog.returnValue = input.value = ''
  dialog.showModal()
  return asking = new Promise(resolve => {
    dialog.onclose = () => {
      asking = null
      resolve(dialog.returnValue == 'use' && (sessionStorage.token = input.value.trim()))
    }
  })
}

async function withToken(request) {
  for (;;) {
    try {
      return await request()
    } catch (error) {
      const canHelp = error.code == unauthorised && !error.message.includes('--token-file')
      if (!canHelp || !await askForToken(error.message)) throw error
    }
  }
}

/** Sends [method, parameters] pairs as one batch, and returns their results. */
export const calls = (...list) => withToken(() => batch(list))

/** The same without asking for the token: the results are null if it is needed. */
export const callsIfAllowed = (...list) => batch(list).catch(error => {
  if (error.code != unauthorised) throw error
  return null
})

async function batch(list) {
  const body = JSON.stringify(list.map(([method, params = []], id) => ({ jsonrpc: '2.0', id, method, params })))
  const answers = [await (await send('.', { method: 'POST', body })).json()].flat()
  const failure = answers.find(answer => answer.error)?.error
  if (failure) throw Object.assign(new Error(failure.data), { code: failure.code })
  return answers.map(answer => answer.result)
}

export const call = async (method, parameters) => (await calls([method, parameters]))[0]

export const upload = file =>
  withToken(async () => (await send(`lab/events?${new URLSearchParams({ name: file.name })}`, { method: 'PUT', body: file })).json())

export const exported = selection => withToken(async () => (await send(`lab/events?${new URLSearchParams(selection)}`)).blob())

export const isUnknownMethod = error => error.code == -32601

let known
/** The settings of the simulations, which never change. */
export const settings = () => known ??= call('lab_getSettings').catch(error => {
  known = null
  throw error
})

// The address that witan dashboard prints has the token. Links that are copied later don't.
const given = new URLSearchParams(location.search).get('token')
if (given) {
  sessionStorage.token = given
  history.replaceState(null, '', location.pathname + location.hash)
}
