"""Relays TCP and UDP on loopback, and keeps every byte that passes."""

import socket
import threading
from contextlib import suppress


class Tap:
    def __init__(self, port, target):
        self.target, self.streams = ("127.0.0.1", target), []
        self.listener = socket.create_server(("127.0.0.1", port))
        self.datagrams = socket.socket(type=socket.SOCK_DGRAM)
        self.datagrams.bind(("127.0.0.1", port))

    def __enter__(self):
        self.start(self.accept)
        self.start(self.relay_datagrams)
        return self

    def __exit__(self, *_):
        self.listener.close()
        self.datagrams.close()

    def has(self, text):
        return any(text.encode() in stream for stream in self.streams)

    def start(self, work, *arguments):
        def run():
            with suppress(OSError):
                work(*arguments)

        threading.Thread(target=run, daemon=True).start()

    def accept(self):
        while True:
            self.start(self.connect, self.listener.accept()[0])

    def connect(self, near):
        with near, socket.create_connection(self.target) as far:
            for end in (near, far):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.start(self.copy, far, near)
            self.copy(near, far)

    def copy(self, source, sink):
        self.streams.append(seen := bytearray())
        while chunk := source.recv(65536):
            seen += chunk
            sink.sendall(chunk)
        sink.shutdown(socket.SHUT_WR)

    def relay_datagrams(self):
        while True:
            self.streams.append(datagram := self.datagrams.recv(65536))
            self.datagrams.sendto(datagram, self.target)
