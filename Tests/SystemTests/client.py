"""A client of a key-value store that needs only Python's standard library.

usage: client.py GENESIS KEY VALUE ADDRESS…     with the replicas' addresses in the order of their numbers

Sets a value and prints the previous one, as soon as a quorum of replicas has confirmed it.
"""
import hashlib, json, os, socket, ssl, struct, sys

# Ed25519 (RFC 8032). Slow, and not protected against measurements of its timing.
P, L = 2**255 - 19, 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, P - 2, P) % P


def add(a, b):
    (x1, y1, z1, t1), (x2, y2, z2, t2) = a, b
    s, u, c, d = (y1 - x1) * (y2 - x2), (y1 + x1) * (y2 + x2), 2 * t1 * t2 * D, 2 * z1 * z2
    e, f, g, h = u - s, d - c, d + c, u + s
    return e * f % P, g * h % P, f * g % P, e * h % P


def multiply(scalar, point):
    result = (0, 1, 1, 0)
    while scalar:
        if scalar & 1:
            result = add(result, point)
        point, scalar = add(point, point), scalar >> 1
    return result


def decompress(data):
    y = int.from_bytes(data, "little")
    y, sign = y & (1 << 255) - 1, y >> 255
    square = (y * y - 1) * pow(D * y * y + 1, P - 2, P) % P
    x = pow(square, (P + 3) // 8, P)
    if (x * x - square) % P:
        x = x * pow(2, (P - 1) // 4, P) % P
    if (x * x - square) % P or y >= P:
        raise ValueError("not a point")
    x = P - x if x & 1 != sign else x
    return x, y, 1, x * y % P


def compress(point):
    inverse = pow(point[2], P - 2, P)
    x, y = point[0] * inverse % P, point[1] * inverse % P
    return (y | (x & 1) << 255).to_bytes(32, "little")


BASE = decompress((4 * pow(5, P - 2, P) % P).to_bytes(32, "little"))


def hash_number(*parts):
    return int.from_bytes(hashlib.sha512(b"".join(parts)).digest(), "little") % L


def sign(seed, message):
    digest = hashlib.sha512(seed).digest()
    secret = int.from_bytes(digest[:32], "little") & (1 << 254) - 8 | 1 << 254
    public = compress(multiply(secret, BASE))
    nonce = hash_number(digest[32:], message)
    point = compress(multiply(nonce, BASE))
    scalar = (nonce + hash_number(point, public, message) * secret) % L
    return public, point + scalar.to_bytes(32, "little")


def verifies(public, message, signature):
    scalar = int.from_bytes(signature[32:], "little")
    challenge = hash_number(signature[:32], public, message)
    right = add(decompress(signature[:32]), multiply(challenge, decompress(public)))
    return scalar < L and compress(multiply(scalar, BASE)) == compress(right)


def text(data):
    return struct.pack("<I", len(data)) + data


def cbor(data):
    size = len(data)
    return bytes([0x40 + size] if size < 24 else [0x58, size] if size < 256 else [0x59, *divmod(size, 256)]) + data


def sha256(*parts):
    return hashlib.sha256(b"".join(parts)).digest()


def connect(address, chain):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # The replicas' signatures are checked instead of their certificates.
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols(["witan/1 client " + chain.hex()])
    host, port = address.rsplit(":", 1)
    return context.wrap_socket(socket.create_connection((host, int(port)), timeout=10))


def receive(connection):
    def read(count):
        data = b""
        while len(data) < count:
            data += connection.recv(count - len(data)) or sys.exit("a replica closed the connection")
        return data
    return read(struct.unpack("<I", read(4))[0])


def result_of(reply, chain, keys, request):
    """The result in a reply with its block and signer, or None if it isn't valid."""
    kind, epoch, view, sequence, digest, signer, signature = struct.unpack_from("<BQQQ32sI64s", reply)
    body = reply[125:]
    if kind != 14 or body[:73] != request[2:42] + sha256(request[2:]) + b"\0":
        return None
    end = 77 + struct.unpack_from("<I", body, 73)[0]
    index, count, _ = struct.unpack_from("<III", body, end)
    path = [body[place:place + 32] for place in range(end + 12, len(body), 32)]
    # One signature covers all replies of a block.
    node, place, width = sha256(b"\0", struct.pack("<I", index), body[:end]), index, count
    while width > 1:
        if place ^ 1 < width:
            pair = (path.pop(0), node) if place & 1 else (node, path.pop(0))
            node = sha256(b"\1", *pair)
        place, width = place // 2, (width + 1) // 2
    signed = b"witan/1s" + chain + reply[:57]
    if sha256(b"\2", struct.pack("<I", count), node) == digest and verifies(keys[signer], signed, signature):
        return body[77:end], sequence, signer


genesis, key, value, *addresses = sys.argv[1:]
genesis = open(genesis, "rb").read()
chain = sha256(genesis)
start = 5 + struct.unpack_from("<I", genesis, 1)[0]
count = struct.unpack_from("<I", genesis, start)[0]
keys = {id: key for id, key, _ in struct.iter_unpack("<I32sQ", genesis[start + 4:start + 4 + 44 * count])}
quorum = (count + (count - 1) // 3) // 2 + 1

connections = [connect(address, chain) for address in addresses]
connections[0].sendall(text(json.dumps({"id": 1, "method": "status"}).encode()))
latest = json.loads(receive(connections[0]))["result"]["executed"]

seed, number = os.urandom(32), 1
operation = cbor(b"\1" + text(key.encode()) + b"\1" + text(value.encode()))
public, _ = sign(seed, b"")
content = public + struct.pack("<QQI", number, latest + 1_000, 1) + text(operation)
request = b"\1\x20" + content + sign(seed, b"witan/1r" + chain + content)[1]
for connection in connections:
    connection.sendall(text(request))
replies = {}
for connection in connections:
    reply = result_of(receive(connection), chain, keys, request)
    if reply:
        replies.setdefault(reply[:2], set()).add(reply[2])
        if len(replies[reply[:2]]) >= quorum:
            # Zero, a length, and the previous value in CBOR: null, or bytes after their own length.
            status, first, rest = reply[0][0], reply[0][5], reply[0][6:]
            sys.exit("it was aborted" if status else print(rest[{0x58: 1, 0x59: 2}.get(first, 0):].decode()))
sys.exit("the replicas don't agree")
