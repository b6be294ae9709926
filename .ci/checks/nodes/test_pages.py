"""The dashboard in Chromium: each task from start to finish, found by the labels that a person sees.

With WITAN_SCREENSHOTS set to a folder, each inspected page is saved there.
"""
import http.server
import json
import os
import re
import shutil
import signal
import threading
import unittest
from pathlib import Path

from playwright.sync_api import expect, sync_playwright
from processes import CLAIMS, Network, Server, folder, free_port, witan

HOSTILE = "<img src=x onerror=window.hit=1><script>window.hit=1</script>"
expect.set_options(timeout=40_000)

# Returns controls without a name, texts with a contrast below 4.5, and a page that is too wide.
INSPECT = """() => {
  const found = []
  const shown = [...document.querySelectorAll('body *')].filter(element => element.checkVisibility() && !element.closest('svg'))
  for (const control of shown.filter(element => element.matches('input, select, textarea, button, progress')))
    if (!control.ariaLabel && !control.labels.length && !(control.matches('button') && control.textContent)) found.push('no name: ' + control.outerHTML)
  const parts = colour => colour.match(/[\\d.]+/g).map(Number)
  const light = colour => parts(colour).slice(0, 3).map(part => part / 255)
    .reduce((sum, part, index) => sum + [.2126, .7152, .0722][index] * (part <= .04045 ? part / 12.92 : ((part + .055) / 1.055) ** 2.4), .05)
  const ground = element => parts(getComputedStyle(element).backgroundColor)[3] == 0 ? ground(element.parentElement) : getComputedStyle(element).backgroundColor
  for (const element of shown.filter(element => [...element.childNodes].some(node => node.nodeType == 3 && node.data.trim()))) {
    const ratio = light(getComputedStyle(element).color) / light(ground(element))
    if (Math.max(ratio, 1 / ratio) < 4.5) found.push('low contrast: ' + element.outerHTML.slice(0, 80))
  }
  if (document.documentElement.scrollWidth > innerWidth) found.push('wider than the screen')
  return found
}"""


class Pages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        playwright = sync_playwright().start()
        cls.addClassCleanup(playwright.stop)
        cls.browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))

    def open(self, url):
        context = self.browser.new_context(viewport={"width": 1440, "height": 900})
        self.page, errors = context.new_page(), []
        self.page.set_default_timeout(60_000)
        self.page.on("console", lambda message: message.type in ["error", "warning"] and errors.append(message.text))
        self.page.on("pageerror", lambda error: errors.append(str(error)))
        self.addCleanup(lambda: (context.close(), self.assertEqual(errors, [])))
        self.page.goto(url)
        return self.page

    def dashboard(self, *options, page=""):
        server = Server(self.addCleanup, "dashboard", *options)
        return self.open(f"{server.url}/?token={server.token}{page}")

    def button(self, name):
        return self.page.get_by_role("button", name=name, exact=True)

    def tab(self, name):
        self.page.get_by_role("tab", name=name, exact=True).click()

    def tile(self, meaning):
        return self.page.locator(".tiles div").filter(has=self.page.get_by_text(meaning, exact=True)).locator("dd")

    def rows(self, table):
        return self.page.get_by_role("region", name=table).locator("tbody tr")

    def chart(self, title):
        return self.page.get_by_role("img", name=re.compile(title, re.IGNORECASE))

    def expect_run(self, number, state="done"):
        expect(self.page.locator(".row").filter(has=self.page.get_by_role("heading", name=f"Run {number}:")).get_by_role("status")).to_have_text(state)

    def saved(self, control):
        with self.page.expect_download() as download:
            control.click()
        return Path(download.value.path()).read_text()

    def inspect(self, name):
        """Checks the page on a small screen in the dark theme, and on a large one in the light theme."""
        for width, theme in [(390, "dark"), (1440, "light")]:
            self.page.set_viewport_size({"width": width, "height": 900})
            self.button("Dark theme").click()
            expect(self.page.locator("body")).to_have_css("background-color", re.compile(r"rgb\(\d\d," if theme == "dark" else r"rgb\(2\d\d,"))
            if place := os.environ.get("WITAN_SCREENSHOTS"):
                self.page.evaluate("scrollTo(0, 0)")
                self.page.screenshot(path=f"{place}/{name}-{theme}.png", full_page=True)
            self.assertEqual(self.page.evaluate(INSPECT), [], f"{name}, {theme}")

    def test_simulate_and_compare(self):
        page = self.dashboard(page="#/simulate?model=rollup")
        page.get_by_label("Validators", exact=True).fill("20")
        page.get_by_label("Validators slider").press("ArrowRight")
        page.get_by_label("Epochs", exact=True).fill("0")
        self.button("Run").click()
        expect(page.get_by_role("alert").first).to_contain_text("--epochs 0 is out of range")
        expect(page.get_by_label("Epochs", exact=True)).to_be_focused()
        page.keyboard.press("Control+A")
        page.keyboard.type("3\n")
        self.expect_run(1)
        expected = witan("rollup", "--validators", 24, "--epochs", 3)
        expect(self.tile("blocks on L1")).to_have_text(str(expected["pending"]))

        # The address has the settings. The shares of validators keep adding up to one.
        page.reload()
        expect(page.get_by_label("Validators", exact=True)).to_have_value("24")
        page.get_by_label("Find a setting").fill("miss duties")
        page.get_by_label("Lazy", exact=True).fill("0.5")
        expect(page).to_have_url(re.compile("honest=0.45"))
        self.button("Run").click()
        self.expect_run(2)
        page.get_by_label("Compare run 1").check()
        page.get_by_label("Compare run 2").check()
        expect(self.rows("Comparison").filter(has_text="--lazy")).to_have_text("--lazy0.10.5")
        expect(self.chart("Blocks over time")).to_be_visible()
        page.get_by_label("Find a setting").fill("")
        page.locator("summary", has_text=re.compile("^Validators")).click()
        self.inspect("simulate")

    def test_results_appear_before_a_run_is_cancelled(self):
        page = self.dashboard(page="#/simulate?model=simulate&application=store&blocks=1000000&limit=10000m")
        self.button("Run").click()
        expect(page.get_by_text(re.compile("replicas decided [1-9]"))).to_be_visible()
        self.assertTrue(0 < page.get_by_role("progressbar").evaluate("bar => bar.value") < 1)
        self.button("Cancel").click()
        self.expect_run(1, "cancelled")
        self.button("Fork").click()
        self.button("Run").click()
        expect(page.get_by_text("Safety was violated beyond the fault bound")).to_be_visible()
        expect(self.tile("replicas convicted")).to_have_text("2")

    def test_explore_100_000_events(self):
        file = folder(self.addCleanup) / "run.sqlite"
        self.assertGreater(witan("rollup", "--partition", "120s..240s:0.4", "--offline-sequencers", 5, "--events", file)["eventCount"], 100_000)
        page = self.dashboard(file)
        page.evaluate("""() => { window.pauses = [0]
            new PerformanceObserver(list => pauses.push(...list.getEntries().map(task => task.duration))).observe({ type: 'longtask', buffered: true }) }""")
        self.expect_run(1)
        self.tab("Attestations")
        self.chart("by validator and slot").hover()
        expect(self.chart("received by the proposer")).to_contain_text("deadline")
        self.tab("Network")
        page.get_by_label("moment").fill("12")
        expect(page.locator("svg[data-network] circle.p1").first).to_be_visible()
        page.get_by_label("moment").fill("30")
        expect(page.locator("svg[data-network] circle.p1")).to_have_count(0)
        self.tab("Slashing")
        expect(self.chart("Votes by")).to_be_visible()
        expect(self.rows("Slashing").nth(2)).to_be_visible()
        self.tab("Slots")
        page.get_by_label("Filter Slots").fill("too few")
        self.assertEqual(len(self.saved(page.get_by_label("Export Slots as CSV")).splitlines()), 1 + self.rows("Slots").count())
        self.assertTrue(0 < self.rows("Slots").count() < 40)
        self.tab("A validator's view")
        page.get_by_label("Validator", exact=True).fill("12")
        page.get_by_role("slider", name="Time").fill("180000")
        expect(self.tile("parts of the network")).not_to_have_text("1")
        page.get_by_role("tab", name="A validator's view").press("ArrowRight")
        expect(self.rows("Slashable validators")).to_have_count(len(witan("events", "inactivity", file)["validators"]))
        self.tab("Events")
        self.button("Later").click()
        expect(page.get_by_role("heading", name="Events 101 to 200")).to_be_visible()
        page.get_by_label("Kind").select_option("SLOT_START")
        expect(self.rows("Events 1 to 40")).to_have_count(40)
        self.assertEqual(len(self.saved(self.button("Export .csv")).splitlines()), 41)
        pause = page.evaluate("Math.max(...pauses)")
        print(f"\nthe page was busy for at most {pause:.0f} ms at a time")
        self.assertLess(pause, 200 if os.environ.get("WITAN_SPEED") else 2_000)
        for name in ["Events", "Attestations", "Network", "Slashing", "A validator's view"]:
            self.tab(name)
            expect(page.get_by_role("tabpanel").locator("figure, table").first).to_be_visible()
            self.inspect("explore-" + name.split()[-1].lower())

    def test_explore_a_file_of_a_cluster(self):
        place = folder(self.addCleanup)
        witan("simulate", "--application", "store", "--crash", "0@1s..4s", "--events", place / "run.sqlite")
        page = self.dashboard(page="#/explore")
        page.get_by_label("Open a file of events").set_input_files(place / "run.sqlite")
        page.get_by_role("link", name="Break this run").click()
        expect(page.get_by_role("textbox", name="Scenario")).to_have_value(re.compile("1s..4s crash 0"))

    def test_write_run_shrink_and_save_a_scenario(self):
        page = self.dashboard(page="#/scenarios")
        text = page.get_by_role("textbox", name="Scenario")
        self.expect_run(1)
        text.fill("replicas 4\n1s..2s crsh 0\n")
        expect(page.get_by_text("Line 2, column 8: 'crsh' isn't a fault; did you mean crash?")).to_be_visible()
        expect(self.button("Run")).to_be_disabled()
        self.button("Fork to shrink").click()
        expect(page.get_by_text("Safety was violated")).to_be_visible()
        self.button("Shrink").click()
        expect(page.get_by_text("Shrunk from")).to_be_visible()
        self.button("Copy as a Swift test").click()
        expect(page.locator("pre", has_text="@Test")).to_contain_text("adversary equivocating-leader on 0")
        file = folder(self.addCleanup) / "small.scenario"
        file.write_text(self.saved(self.button("Save")))
        self.assertNotIn("pause", file.read_text())
        self.assertFalse(witan("simulate", "--scenario", file, code=3)["safe"])
        # The command that a campaign prints.
        page = self.dashboard(file, page="#/?run=1")
        expect(page.get_by_text("Safety was violated")).to_be_visible()
        expect(page.get_by_role("textbox", name="Scenario")).to_have_value(file.read_text())

    def selection(self):
        return self.page.get_by_role("region", name="Selection")

    def point_at(self, title, x=None, y=None):
        """Moves the mouse along a line of the timeline until its tooltip matches."""
        canvas = self.chart("Timeline")
        box = canvas.bounding_box()
        for step in range(0, int(box["height" if y is None else "width"]), 4 if y is None else 30):
            self.page.mouse.move(box["x"] + (x or step), box["y"] + (y or step))
            if re.search(title, canvas.get_attribute("title") or ""):
                return self.page.mouse
        self.fail(f"the timeline shows nothing like {title}")

    def test_cause_a_fork_by_mouse_and_by_keyboard(self):
        for act in [lambda control: control.click(), lambda control: control.press("Enter")]:
            page = self.dashboard()
            expect(page.get_by_role("heading", name="The leader crashes")).to_be_visible()
            expect(self.rows("Replicas at the playhead").last).to_contain_text(re.compile("[0-9a-f]{8}"))
            past = self.rows("Replicas at the playhead").all_text_contents()
            act(self.button("Make r0 Byzantine"))
            self.expect_run(2)
            expect(page.get_by_text("Safe and live")).to_be_visible()
            expect(self.button("Make r0 Byzantine")).to_be_focused()
            act(self.button("Make r1 Byzantine"))
            expect(page.get_by_text("Safety was violated beyond the fault bound")).to_be_visible()
            expect(self.rows("Replicas at the playhead")).to_have_text(past)
            expect(page.get_by_role("textbox", name="Scenario")).to_have_value(re.compile(r"leader on 1 corrupted at \d+ms"))
        self.inspect("fork")
        self.button("First violation").click()
        self.inspect("fork-round")
        expect(page.get_by_text(re.compile(r"What happened at #\d+"))).to_be_visible()
        at_violation = self.rows("Replicas at the playhead").all_text_contents()
        page.get_by_role("button", name=re.compile(r"view \d+: .* proposed")).first.click()
        expect(self.rows("Replicas at the playhead")).not_to_have_text(at_violation)
        expect(page.get_by_text(re.compile(r"What happened at #\d+"))).to_be_visible()

    def test_step_play_and_share_a_moment(self):
        page = self.dashboard()
        for number, name in enumerate(["Healthy", "Crash and partition", "Leader crashes"]):
            self.expect_run(number + 1)
            self.button(name).click()
            self.expect_run(number + 2)
            self.inspect(name.split()[0].lower())
        for title, place in [("decides block", {"y": 244}), ("receives r.'s prepare", {"x": 700})]:
            mouse = self.point_at(title, **place)
            mouse.down(), mouse.up()
        expect(self.selection()).to_contain_text(re.compile("digest [0-9a-f]{8}.*does next"))
        self.inspect("round")
        # The page saves its address 150 ms after a change. Its timers fire in order, so this one waits for the click's address.
        page.evaluate("new Promise(resolve => setTimeout(resolve, 150))")
        before, address = self.selection().text_content(), page.url
        self.chart("Timeline").press("ArrowRight")
        expect(self.selection()).not_to_have_text(before)
        expect(page).not_to_have_url(address)
        shown = page.locator(".timeline").text_content()
        page = self.dashboard(page="#" + page.url.split("#")[1])
        expect(page.locator(".timeline")).to_have_text(shown)
        time = page.locator(".timeline output").text_content()
        self.button("Play").click()
        expect(page.locator(".timeline output")).not_to_have_text(time)
        page.get_by_label("Cut a link of r2").select_option("to all")
        expect(self.selection()).to_contain_text("cut 2 -> 0,1,3")

    def test_a_report_of_100_000_events_explains_its_stall(self):
        place = folder(self.addCleanup)
        (place / "scenario").write_text(f"# </script>{HOSTILE}\nreplicas 7\nblocks 700\nlimit 2m\n20s..24s crash 0-2\n")
        witan("replay", place / "scenario", "--events", place / "run.sqlite")
        self.assertGreater(witan("events", "summary", place / "run.sqlite")["events"], 100_000)
        witan("report", place / "run.sqlite", "--out", place / "run.html")
        page = self.open(f"file://{place}/run.html")
        mouse = self.point_at(r"A request waits [\d.]+ s", y=65)
        page.evaluate("""() => { window.pauses = []; let last
            const tick = time => { pauses.push(time - (last ?? time)); last = time; requestAnimationFrame(tick) }
            requestAnimationFrame(tick) }""")
        mouse.down(), mouse.up()
        expect(self.selection()).to_contain_text(re.compile("Causes.*r0 crashes"))
        page.keyboard.press("0")
        for turn in range(30):
            mouse.wheel(0, -150 if turn < 15 else 150)
            mouse.down(), mouse.move(300 + turn % 2 * 200, 400, steps=3), mouse.up()
        pause = page.evaluate("Math.max(...pauses)")
        print(f"\nat most {pause:.0f} ms between two frames while panning and zooming")
        self.assertLess(pause, 100 if os.environ.get("WITAN_SPEED") else 2_000)
        self.assertIsNone(page.evaluate("window.hit"))

    def test_the_notebook(self):
        page = self.dashboard(page="#/simulate?model=rollup")
        self.button("Votes on payloads").click()
        for name, slider in [("latency", "Latency slider"), ("response", "Response slider lazy")]:
            page.get_by_label("Find a setting").fill(name)
            page.get_by_label(slider, exact=True).press("ArrowRight")
        self.button("Run").click()
        self.expect_run(1)
        expect(page.get_by_text("Made by")).to_contain_text(re.compile("--epochs 60.*--latency.*--response"))
        self.tab("Slashing")
        slashed = self.rows("Slashing").filter(has_text="payload-").locator("td:nth-child(3)")
        expect(slashed).to_have_text([re.compile("[1-9]")] * 2)
        self.inspect("slashing")
        page.get_by_label("payload-largest: slots per round").fill("1000")
        expect(slashed).to_have_text(["0", re.compile("[1-9]")])
        self.button("Fernet economy").click()
        self.button("Hidden blocks").click()
        self.button("Run").click()
        expect(self.tile("blocks")).to_have_text(str(witan("rollup", "fernet", "--reveal", 0.5, "--uncles", 1)["blocks"]))
        self.inspect("fernet")

    def test_watch_a_network_degrade(self):
        network = Network(self.addCleanup, "store")
        headline = self.open(network.nodes[1].url).locator(".headline")
        expect(headline).to_have_text("Tolerates 1 more failureAll 4 members vote.")
        expect(self.page.locator(".timeline")).to_be_hidden()
        self.inspect("without-token")
        self.button("Enter the token").click()
        self.page.get_by_role("dialog").get_by_label("Token").fill(network.token)
        self.page.keyboard.press("Enter")
        expect(self.page.locator(".timeline")).to_be_visible()
        # The browser is busy for six seconds, which isn't the node's fault.
        self.assertFalse(self.page.evaluate("""async () => {
          let blames = false
          const headline = document.querySelector('.headline')
          new MutationObserver(() => blames ||= headline.textContent.includes('Unknown')).observe(headline, { childList: true })
          for (const end = Date.now() + 6000; Date.now() < end;);
          await new Promise(resolve => setTimeout(resolve, 2000))
          return blames
        }"""))
        network.client("submit", "colour", "red")
        network.nodes[0].stop()
        network.client("submit", "colour", "blue")
        expect(headline).to_have_text("Tolerates 0 more failuresr0 is missing")
        expect(self.selection()).to_contain_text("enters view")
        self.inspect("degraded")
        # The store can't split, so the node's answer is changed on its way.
        def split(route):
            route.fulfill(body=re.sub(r'("name":"split_state"[^}]*"firing":)false', r"\1true", route.fetch().text()))
        self.page.route("**", split)
        expect(headline).to_contain_text("Stopped: the members' states are split")
        self.page.unroute_all(behavior="wait")
        network.nodes[2].stop()
        expect(headline).to_contain_text("Stopped: no quorum")
        network.nodes[1].process.send_signal(signal.SIGSTOP)
        self.addCleanup(network.nodes[1].process.send_signal, signal.SIGCONT)
        expect(headline).to_contain_text("this node doesn't answer")
        expect(self.page.locator(".stale .timeline")).to_be_visible()

    def test_watch_a_cluster_with_a_byzantine_member(self):
        network = Network(self.addCleanup, "ledger", name=HOSTILE, options={3: ["--adversary", "double-voter"]})
        page = self.open(f"{network.nodes[1].url}/?token={network.token}")
        expect(page.get_by_role("heading", level=1)).to_have_text(f"{HOSTILE}: r1")
        for claim in CLAIMS[:2]:
            network.prove(claim)
        expect(self.tile("last block")).to_have_text(re.compile("^[1-9]"))
        expect(self.tile("median commit latency")).to_contain_text("s")
        expect(self.rows("Rewards").filter(has_text="0.00").first).to_be_visible()
        expect(self.rows("Latest proof blocks")).to_have_count(2)
        expect(self.rows("Latest proved claims").first).to_contain_text("its assertions contradict each other")
        expect(page.get_by_text(re.compile(r"The other \d+ alerts are quiet"))).to_be_visible()
        expect(self.rows("Evidence").first).to_contain_text("r3")
        expect(page.get_by_text("New evidence: there is evidence against r3")).to_be_visible()
        expect(page.locator(".headline")).to_have_text("Tolerates 0 more failuresr3 is convicted")
        network.nodes[3].stop()
        expect(self.tile("peers connected")).to_have_text("2 of 3")
        self.inspect("watch")

        page.get_by_role("link", name="Scenarios").click()
        expect(page.get_by_text("This node runs no simulations")).to_be_visible()
        self.assertIsNone(page.evaluate("window.hit"))

    def test_simulations_need_the_token(self):
        server = Server(self.addCleanup, "dashboard")
        page = self.open(f"{server.url}/#/scenarios")
        for token in ["wrong", server.token]:
            page.get_by_role("dialog").get_by_label("Token").fill(token)
            page.keyboard.press("Enter")
            if token == "wrong":
                expect(page.get_by_text("The last one was refused")).to_be_visible()
        expect(self.chart("Timeline")).to_be_visible()
        page.get_by_role("textbox", name="Scenario").fill(f"# {HOSTILE}\nblocks 2\n")
        self.button("Run").click()
        expect(page.get_by_role("heading", name=HOSTILE)).to_be_visible()
        self.assertIsNone(page.evaluate("window.hit"))

    def test_watch_a_rollups_validator(self):
        network = Network(self.addCleanup, "rollup")
        own = "--key", network.folder / "0.key", "--listen", f"127.0.0.1:{free_port()}"
        self.open(Server(self.addCleanup, "rollup", "validator", *network.known, *own).url)
        expect(self.rows("Slashable validators")).to_have_count(3)
        expect(self.tile("peers")).to_have_text("0")
        self.inspect("rollup")

    def test_a_script_in_a_validators_name_does_not_run(self):
        node = Network(self.addCleanup, "ledger", replicas=1).nodes[0]

        def poisoned(value):
            if isinstance(value, dict):
                return {key: poisoned(member) for key, member in value.items()}
            return [poisoned(entry) for entry in value] if isinstance(value, list) else HOSTILE if isinstance(value, str) else value

        class HostileNode(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                call = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                result = poisoned(node.call(call["method"], *call["params"]))
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps({"result": result}).encode())

        hostile = http.server.ThreadingHTTPServer(("127.0.0.1", 0), HostileNode)
        threading.Thread(target=hostile.serve_forever, daemon=True).start()
        self.addCleanup(hostile.server_close)
        page = self.dashboard("--rpc", f"http://127.0.0.1:{hostile.server_port}")
        expect(self.rows("Validators").first).to_contain_text(HOSTILE)
        expect(page.locator("main img, main script")).to_have_count(0)
        self.assertIsNone(page.evaluate("window.hit"))

    def test_the_first_view_is_small_and_quick(self):
        # The first load includes the start of the browser's processes. The later ones fetch everything again.
        page, times = self.dashboard(), []
        page.add_init_script("""new MutationObserver(() => {
          const painted = () => new Promise(done => requestAnimationFrame(() => setTimeout(() => done(performance.now()))))
          if (document.querySelector('textarea')) window.shown ??= painted()
          if (document.querySelector('canvas')) window.drawn ??= painted()
        }).observe(document, { childList: true, subtree: true })""")
        expect(self.button("Run")).to_be_visible()
        session = page.context.new_cdp_session(page)
        for _ in range(3):
            session.send("Network.clearBrowserCache")
            page.goto(page.url.split("#")[0])
            page.wait_for_timeout(1_000)
            expect(self.chart("Timeline")).to_be_visible()
            times.append(page.evaluate("Promise.all([shown, drawn])"))
        shown, drawn = (sorted(column)[1] for column in zip(*times))
        files, run = page.evaluate("""[false, true].map(isCall => performance.getEntries()
          .filter(entry => (entry.initiatorType == 'fetch') == isCall).reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0) / 1000)""")
        print(f"\nwith an empty cache: the page has {files:.0f} kB and takes {shown:.0f} ms, its first run {run:.0f} kB and {drawn:.0f} ms")
        self.assertTrue(30 < files < 200 and run < 600)
        if os.environ.get("WITAN_SPEED"):
            self.assertTrue(shown < 600 and drawn < 1_500)
