"""Floods a test node on this machine.

usage: stranger.py GENESIS_DIGEST PORT FRAMES CONNECTIONS
"""
import contextlib, random, resource, socket, ssl, struct, sys

digest, (port, frames, connections) = sys.argv[1], map(int, sys.argv[2:])
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
context.set_alpn_protocols([f"witan/1 client {digest}"])


def connect(machine):
    return socket.create_connection(("127.0.0.1", port), source_address=(f"127.0.1.{machine % 200 + 1}", 0))


flood = context.wrap_socket(connect(0))
held = [context.wrap_socket(connect(machine)) for machine in range(250)]

# Frames of a megabyte that never end. The node closes some of these connections.
for connection in held:
    with contextlib.suppress(OSError):
        connection.sendall(struct.pack("<I", 1 << 20) + bytes((1 << 20) - 1))

# Handshakes that never end, and between them garbage that begins like each kind of frame.
starts = [b"", b"\x01\x20", b"{", b"witan/1a"]
for machine in range(connections):
    held.append(connect(machine))
    with contextlib.suppress(OSError):
        held[-1].send(b"\x16\x03\x01\x02\x00")
    garbage = (random.choice(starts) + random.randbytes(random.randrange(200)) for _ in range(frames // connections))
    flood.sendall(b"".join(struct.pack("<I", len(frame)) + frame for frame in garbage))

# The node has read everything when it closes its side.
flood.shutdown(socket.SHUT_WR)
with contextlib.suppress(OSError):
    while flood.recv(1 << 16):
        pass
