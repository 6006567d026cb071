"""Reads all that the remaining keys open in some files. It shares no code with the program, and heeds no mark of an erasure."""

import base64
import contextlib
import hashlib
import hmac
import re
import struct
from collections.abc import Iterator
from pathlib import Path

COLUMNS = [(0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15)]
DIAGONALS = [(0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14)]


def derive(key: bytes, label: bytes) -> bytes:
    return hmac.digest(key, label, "sha256")


def make_stream(key: bytes, nonce: bytes, blocks: int) -> bytes:
    """Returns ChaCha20 from block 1 on (RFC 8439). Each word is one large number, with 64 bits for every block."""
    ones = int.from_bytes(struct.pack("<Q", 1) * blocks, "little")
    start = [word * ones for word in struct.unpack("<16I", b"expand 32-byte k" + key + bytes(4) + nonce)]
    start[12] = int.from_bytes(struct.pack(f"<{blocks}Q", *range(1, blocks + 1)), "little")
    words, mask = list(start), ones * 0xFFFFFFFF
    for a, b, c, d in (COLUMNS + DIAGONALS) * 10:
        for total, added, turned, bits in ((a, b, d, 16), (c, d, b, 12), (a, b, d, 8), (c, d, b, 7)):
            words[total] = (words[total] + words[added]) & mask
            shifted = (words[turned] ^ words[total]) << bits
            words[turned] = (shifted | shifted >> 32) & mask
    lanes = [(word + first).to_bytes(8 * blocks, "little") for word, first in zip(words, start, strict=True)]
    return b"".join(lane[at : at + 4] for at in range(0, 8 * blocks, 8) for lane in lanes)


def decrypt(key: bytes, sealed: bytes) -> bytes:
    """Returns nothing for a wrong key, which the nonce shows."""
    nonce, text = sealed[:12].ljust(12), sealed[12:-16]
    stream = make_stream(derive(key, b"cipher"), nonce, len(text) // 64 + 1)
    plain = (int.from_bytes(text) ^ int.from_bytes(stream[: len(text)])).to_bytes(len(text))
    return plain if derive(derive(key, b"nonce"), plain)[:12] == nonce else b""


def decompress(block: bytes) -> bytes:
    """Reads an LZ4 block, as far as it is one."""
    out, at = bytearray(), 0

    def read_length(length: int) -> int:
        nonlocal at
        more = length == 15
        while more:
            length, more, at = length + block[at], block[at] == 255, at + 1
        return length

    with contextlib.suppress(IndexError):
        while True:
            token, at = block[at], at + 1
            count = read_length(token >> 4)
            out += block[at : at + count]
            back, at = block[at + count] | block[at + count + 1] << 8, at + count + 2
            for _ in range(read_length(token & 15) + 4):
                out.append(out[-back])
    return bytes(out)


def read_number(data: bytes, at: int) -> tuple[int, int]:
    """Returns an integer of bincode, and the place after it."""
    size = {251: 2, 252: 4, 253: 8}.get(data[at], 0)
    return int.from_bytes(data[at + 1 : at + 1 + size], "little") if size else data[at], at + 1 + size


class Keys:
    """Every key that a key folder still has."""

    def __init__(self, folder: Path, secret: str) -> None:
        def read(name: str) -> bytes:
            file = (folder / name).read_bytes()
            return decrypt(derive(derive(hashlib.sha256(secret.encode()).digest(), name.encode()), file[:8]), file[8:])[12:-4]

        self.common = read("common.keys")
        self.nodes: list[list[tuple[int, int, bytes]]] = []
        for shard in range(256):
            data = read(f"{shard:03}.keys")
            count, first = read_number(data, read_number(data, 0)[1])
            places = range(first, first + 49 * count, 49)
            self.nodes.append([(int.from_bytes(data[at : at + 16]), data[at + 16], data[at + 17 : at + 49]) for at in places])
        self.shards: dict[int, int] = {}

    def open(self, shard: int, position: int, sealed: bytes) -> bytes:
        for start, height, key in self.nodes[shard]:
            if start <= position < start + (1 << height):
                for level in reversed(range(height)):
                    key = hashlib.sha256(key + bytes([position >> level & 1])).digest()
                return decrypt(key, sealed)
        return b""

    def open_all(self, data: bytes) -> Iterator[bytes]:
        texts = set(re.findall(rb"U1lL[A-Za-z0-9+/]+", data))
        data += b"".join(base64.b64decode(text + b"A" * (-len(text) % 4)) for text in texts)
        # In a snapshot, a link of 104 bytes comes first, so its text begins at no border of base64.
        for text in set(re.findall(rb"[A-Za-z0-9+/]{200,}", data)):
            data += b"".join(base64.b64decode(text[skip:] + b"A" * (-len(text[skip:]) % 4)) for skip in range(4))
        # Matches may overlap: a header that compression has cut short must not hide the one after it.
        headers = re.finditer(rb"SYK(?=(.)(.{15})(\0...))", data, re.DOTALL)
        boxes = {(one[1][0], int.from_bytes(one[2]), data[one.end(3) : one.end(3) + int.from_bytes(one[3])]) for one in headers}
        for shard, position, sealed in boxes:
            self.shards[position >> 56] = shard
            yield decompress(self.open(shard, position, sealed)[4:])
        for text, entity in set(re.findall(rb" ([A-Za-z0-9+/]{38,})\0(\w+/[^\0]+)\0", data)):
            number = int.from_bytes(derive(derive(self.common, b"entity " + entity), b"number")[:8])
            for generation in range(4):
                position = number << 56 | generation << 34 | 2 << 32
                yield b"index:" + self.open(self.shards.get(number, 0), position, base64.b64decode(text + b"=="))


def unpack(file: Path) -> Iterator[bytes]:
    """Returns a file, and the compressed blocks of a store or an archive in it."""
    data, at = file.read_bytes(), 0
    yield data.replace(bytes(4096), bytes(8))
    for block in re.finditer(rb"SYNR....(\0...)", data, re.DOTALL):
        yield decompress(data[block.end() : block.end() + int.from_bytes(block[1])])
    while "segments" in file.parts and at < len(data):
        start, at = at + 8, at + 4 + int.from_bytes(data[at : at + 4])
        yield decompress(data[start:at])


def read_all(path: Path, keys: Keys | None) -> bytes:
    """Returns all that can be read in a file or below a folder, in lower case."""
    files = [file for file in [path, *path.rglob("*")] if file.is_file()]
    data = b"\0".join(part for file in files for part in unpack(file))
    if keys:
        cases = [decrypt(derive(keys.common, b"cases"), file.read_bytes()) for file in files if "cases" in file.parts]
        data = b"\0".join([data, *keys.open_all(data), *cases])
    return data.lower()
