"""Copies packets between two network interfaces, late and with losses. Needs root, but no netem.

usage: link.py INTERFACE INTERFACE DELAY_SECONDS LOSS
"""
import collections, contextlib, random, select, socket, sys, time

SOL_PACKET, PACKET_VNET_HDR, ETH_P_ALL = 263, 15, 3
delay, loss = map(float, sys.argv[3:])
ends = [socket.socket(socket.AF_PACKET, socket.SOCK_RAW) for _ in range(2)]
for end, name in zip(ends, sys.argv[1:3]):
    # Keeps the note that a packet's checksum isn't computed yet.
    end.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    end.bind((name, ETH_P_ALL))

waiting = collections.deque()
while True:
    timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
    for end in select.select(ends, [], [], timeout)[0]:
        packet, source = end.recvfrom(1 << 17)
        if source[2] != socket.PACKET_OUTGOING and random.random() >= loss:
            waiting.append((time.monotonic() + delay, ends[end is ends[0]], packet))
    while waiting and waiting[0][0] <= time.monotonic():
        _, end, packet = waiting.popleft()
        with contextlib.suppress(OSError):
            end.send(packet)
