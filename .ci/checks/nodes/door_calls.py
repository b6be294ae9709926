#!/usr/bin/env python3
"""Writes through a store's door until the file `enough` exists, and repeats each call with its ticket until it gets an answer.
Each caller swaps rising numbers into its own row, so the replies show a command that has run twice, and a false answer.

usage: door_calls.py TOKEN
"""
import collections
import http.client
import json
import os
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor

UNKNOWN, TRY_AGAIN = -32012, -32002
counts = collections.Counter()


def call(method, **parameters):
    """Hangs up on a third of its attempts, without reading the response."""
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})
    while True:
        connection = http.client.HTTPConnection("127.0.0.1", 8600, timeout=150)
        try:
            connection.request("POST", "/", body, {"Authorization": f"Bearer {sys.argv[1]}"})
            if random.random() < 1 / 3:
                counts["hung up"] += 1
                time.sleep(random.random())
                continue
            response = json.load(connection.getresponse())
            if response.get("error", {}).get("code") != TRY_AGAIN:
                return response
        except (OSError, http.client.HTTPException):
            counts["broken"] += 1
        finally:
            connection.close()
        time.sleep(0.1)


def write(caller):
    possible, number = {None}, 0
    while not os.path.exists("enough") or len(possible) > 1:
        number += 1
        command = {"swap": {"key": f"ff{caller:02x}", "value": f"{number:08x}"}}
        ticket = call("app_getTickets", count=1)["result"][0]
        response = call("app_call", command=command, ticket=ticket)
        if "error" in response:
            assert response["error"]["code"] == UNKNOWN, response
            counts["unknown"] += 1
            possible.add(f"{number:08x}")
            continue
        assert response["result"]["reply"] in possible, f"call {number} got {response}, but only {possible} are possible"
        counts["executed"] += 1
        possible = {f"{number:08x}"}


with ThreadPoolExecutor(16) as pool:
    list(pool.map(write, range(16)))
print(json.dumps(counts))
