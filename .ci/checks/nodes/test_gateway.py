"""The registry's page and the JavaScript client in Chromium, through one follower's gateway and a proxy that lies."""
import functools
import http.server
import json
import os
import re
import shutil
import subprocess
import threading
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from playwright.sync_api import expect, sync_playwright
from processes import folder, free_port, wait_for

PAGE = Path(__file__).resolve().parents[3] / "Tests/Examples/Registry/Page"
GUIDE = PAGE.parents[3] / "Sources/Documentation/Build/Web.md"
DIGEST = bytes(range(32))
expect.set_options(timeout=40_000)


def post(url, body):
    try:
        response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, body, 30)
    except urllib.error.HTTPError as error:
        response = error
    except urllib.error.URLError as error:
        raise ConnectionError(error)
    with response:
        return response.status, response.read()


def text(content):
    return len(content).to_bytes(4, "little") + content


def with_pages(proof, change):
    """A well-formed proof of rows, whose pages a function has changed."""
    number = lambda offset, size=4: int.from_bytes(proof[offset:offset + size], "little")
    seats = 13 + number(9) + 168
    size = 8 * number(seats, 2)
    start = seats + 2 + size + 64 * bin(number(seats + 2, size)).count("1")
    pages, offset = [], start + 8
    for _ in range(number(start + 4)):
        pages.append(proof[offset + 4:offset + 4 + number(offset)])
        offset += 4 + number(offset)
    assert offset == start + 4 + number(start)
    pages = change(pages)
    return proof[:start] + text(len(pages).to_bytes(4, "little") + b"".join(map(text, pages))) + proof[offset:]


def without_row(page):
    """A leaf without its entries that contain DIGEST."""
    if page[0] != 0 or DIGEST not in page:
        return page
    kept, key, offset = b"\0", b"", 1
    while offset < len(page):
        shared, rest, size = page[offset], page[offset + 1], page[offset + 2:offset + 4]
        key = key[:shared] + page[offset + 4:offset + 4 + rest]
        value = page[offset + 4 + rest:][:int.from_bytes(size, "little")]
        offset += 4 + rest + len(value)
        if DIGEST not in value:
            kept += bytes([0, len(key)]) + size + key + value
    return kept


class Site(http.server.SimpleHTTPRequestHandler):
    """Serves the page. It is also a proxy of the gateway, whose answers pass through the server's `lies`."""

    def do_POST(self):
        status, body = post(self.server.gateway + self.path, self.rfile.read(int(self.headers["Content-Length"])))
        kind = "rows" if self.path.startswith("/rows") else "receipt" if status == 200 else "replies"
        if status < 300:
            self.server.last[kind] = body
            body = self.server.lies.get(kind, bytes)(body)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


@unittest.skipUnless("REGISTRY" in os.environ, "needs the example's program")
class Gateway(unittest.TestCase):
    @classmethod
    def registry(cls, words):
        done = subprocess.run([os.environ["REGISTRY"], *words.split()], cwd=cls.folder, capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done.stderr
        return done.stdout

    @classmethod
    def setUpClass(cls):
        cls.folder = folder(cls.addClassCleanup)
        for name in [*range(5), "admin"]:
            cls.registry(f"keygen --out {name}.key")
        # With this threshold, even a small state has deltas.
        cls.registry("network create --keys 0.key,1.key,2.key,3.key --administrators admin.key --owner admin.key --set delta-threshold=1 --out genesis")
        addresses = [f"127.0.0.1:{free_port()}" for _ in range(6)]
        peers = ",".join(f"{index}={addresses[index]}" for index in range(4))
        for index in range(5):
            cls.registry(f"node init --data r{index}")
            role = f"--peers {peers}" if index < 4 else f"--follow {peers} --gateway {addresses[5]} --gateway-rate 1000000"
            words = f"node run --genesis genesis --key {index}.key --replica {index} --data r{index} --listen {addresses[index]} {role}"
            node = subprocess.Popen([os.environ["REGISTRY"], *words.split()], cwd=cls.folder, stderr=subprocess.DEVNULL)
            cls.addClassCleanup(lambda node=node: (node.terminate(), node.wait()))
        cls.network = f"network --genesis genesis --peers {peers} --key admin.key"
        cls.registry(f"{cls.network} add 4 4.key --follower")
        cls.gateway = f"http://{addresses[5]}"
        wait_for(lambda: post(f"{cls.gateway}/schema", None))

        shutil.copy(cls.folder / "genesis", shutil.copytree(PAGE, cls.folder / "site"))
        cls.site = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Site, directory=cls.folder / "site"))
        cls.site.gateway = cls.gateway
        cls.proxy = f"http://127.0.0.1:{cls.site.server_port}"
        threading.Thread(target=cls.site.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.site.server_close)
        cls.addClassCleanup(cls.site.shutdown)
        playwright = sync_playwright().start()
        cls.addClassCleanup(playwright.stop)
        cls.browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))

    def open(self, gateway, namespace):
        self.site.lies, self.site.last = {}, {}
        self.page = self.browser.new_page()
        self.addCleanup(self.page.close)
        self.page.goto(f"{self.proxy}/?gateway={gateway}")
        self.page.get_by_label("Namespace").fill(namespace)
        self.page.get_by_label("SHA-256").fill(DIGEST.hex())

    def press(self, button, version, expected):
        self.page.get_by_label("Version").fill(version)
        self.page.get_by_role("button", name=button).click()
        expect(self.page.get_by_role("status")).to_contain_text(expected)

    def script(self, body):
        """Runs a function's body in the page, with the module as `witan`, and a new `client`."""
        return self.page.evaluate("""async gateway => {
            const witan = await import('./witan.js'), genesis = await (await fetch('genesis')).arrayBuffer()
            const client = new witan.Client(await witan.Network.open(genesis), gateway, { key: await witan.Key.generate() })
            """ + body + "}", self.gateway)

    def test_the_page_writes_and_reads_across_a_change_of_members(self):
        self.open(self.gateway, "swift")
        self.press("Look up", "6.0", "swift 6.0 has no published release")
        self.press("Publish", "6.0", "swift 6.0 is published")
        self.press("Publish", "6.0", "The registry has refused this")
        self.registry(f"{self.network} remove 3")
        self.registry(f"{self.network} show --wait")
        self.press("Publish", "6.1", "swift 6.1 is published")
        self.assertRegex(self.page.get_by_role("status").inner_text(), r"Certified by(\s+r[012] .*)+\s+Certified at\s+\w+, \d")
        if "WITAN_SCREENSHOTS" in os.environ:
            self.page.screenshot(path=f"{os.environ['WITAN_SCREENSHOTS']}/registry.png", full_page=True)

        with self.page.expect_download() as download:
            self.page.get_by_text("Save the proof").click()
        self.assertIn("6.1", self.registry(f"client --genesis genesis verify {download.value.path()}"))
        receipt = self.script("return witan.toHex((await client.call({ claim: { namespace: 'receipted' } })).receipt)")
        (self.folder / "receipt").write_bytes(bytes.fromhex(receipt))
        self.assertIn("receipted", self.registry("client --genesis genesis verify receipt"))

    def test_the_guide_prints_what_it_says(self):
        code, output = re.search(r"```js\n(.*?)```\s*```text\n(.*?)\n```", GUIDE.read_text(), re.S).groups()
        self.open(self.gateway, "")
        with self.page.expect_console_message() as message:
            self.page.add_script_tag(type="module", content=code.replace("http://127.0.0.1:8080", self.gateway))
        self.assertEqual(message.value.text, output)

    def test_a_lying_proxy_is_caught(self):
        self.open(self.proxy, "lies")
        self.press("Publish", "1", "lies 1 is published")
        self.press("Look up", "", "lies 1 is published")
        old = dict(self.site.last)
        self.press("Publish", "2", "lies 2 is published")
        lies = {
            "alters a value": ({"rows": lambda proof: proof.replace(DIGEST, bytes(32))}, "changed or left out"),
            "omits a row": ({"rows": lambda proof: with_pages(proof, lambda pages: [*map(without_row, pages)])}, "changed or left out"),
            "omits a page": ({"rows": lambda proof: with_pages(proof, lambda pages: [page for page in pages if DIGEST not in page])}, "left out"),
            "replays a state": ({"rows": lambda _: old["rows"]}, "an old state"),
            "replays its confirmation, too": ({"rows": lambda _: old["rows"], "replies": lambda _: old["replies"]}, "for another request"),
            "replays a receipt": ({"receipt": lambda _: old["receipt"]}, "for another request"),
        }
        for name, (lie, reason) in lies.items():
            with self.subTest(name):
                self.site.lies = {"rows": lambda proof: with_pages(proof, list)}
                self.press("Look up", "", "lies 2 is published")
                self.site.lies = lie
                self.press("Publish" if "receipt" in lie else "Look up", "", "Don't trust this gateway")
                expect(self.page.get_by_role("status")).to_contain_text(reason)

    def test_ranges_and_indexes_match_what_was_written(self):
        self.open(self.gateway, "many")
        found = self.script("""
            await client.call({ claim: { namespace: 'many' } })
            const release = number => ({ namespace: 'many', version: `${1000 + number}` })
            const digest = number => new Uint8Array(32).fill(100 + number % 3)
            for (let first = 0; first < 15; first++) {
              const numbers = Array.from({ length: 20 }, (_, index) => first + 15 * index)
              await client.call(...numbers.flatMap(number => [{ propose: { ...release(number), digest: digest(number) } }, { approve: release(number) }]))
              await client.read(witan.range('namespaces', ['many']))
            }
            await client.call({ revoke: release(0) }, { revoke: release(150) })
            async function all(range) {
              const { rows, rest } = await client.read(range)
              return [...rows.map(({ value }) => `${value.version} ${value.status}`), ...rest ? await all(rest) : []]
            }
            return [await all(witan.range('log', ['many'], { limit: 1000 })), await all(witan.range('log', ['many'], { descending: true, limit: 70 })),
                    await all(witan.range('log', [digest(0)], { index: 'digest' }))]""")
        rows = [f"{1000 + number} {'published' if number % 150 else 'revoked'}" for number in range(300)]
        self.assertEqual(found, [rows, rows[::-1], rows[::3]])

    def test_a_refuted_claim_comes_with_its_counterexample(self):
        self.open(self.gateway, "rules")
        reason = self.script("""
            await client.call({ claim: { namespace: 'rules' } })
            return client.call({ setPolicy: { namespace: 'rules', rule: 'approvals >= 1' } }).catch(error => error.reason.refuted.reason)""")
        self.assertIn("approvals = 1", reason)

    def test_it_shows_nothing_else(self):
        self.open(self.gateway, "secret")
        self.assertEqual(self.script("""
            await client.call({ claim: { namespace: 'secret' } }, { propose: { namespace: 'secret', version: '1', digest: new Uint8Array(32) } })
            const open = witan.range('namespaces'), hidden = new TextEncoder().encode('-releases').with(0, 0x88)
            const attempts = [witan.range('releases'), { ...open, start: hidden, end: hidden.with(-1, 255) }, { ...open, end: Uint8Array.of(255) },
                              witan.range('namespaces', [7]), witan.range('log', ['00'.repeat(32)], { index: 'digest' })]
            return Promise.all(attempts.map(range => client.read(range).then(found => found.rows.length, error => error.name)))"""),
            ["VerificationError", "UnansweredError", "UnansweredError", "TypeError", "TypeError"])
        self.assertIn("claim", json.dumps(json.loads(post(f"{self.gateway}/schema", None)[1])))
        for path, body, status in [("/metrics", None, 404), ("/", b"", 404), ("/requests", b"junk", 400), ("/rows", b"junk", 400), ("/rows?since=x", b"", 400)]:
            self.assertEqual(post(self.gateway + path, body)[0], status, path)
