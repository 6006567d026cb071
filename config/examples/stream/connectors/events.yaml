# The receiver of the events: here any HTTP server. For a broker, write its address and `publish:` instead of `method` and `path`.

connector: events
title: Event collector
owner: {team: data, escalate: "#data"}
base_url: {ref: "env:EVENTS_URL", default: "http://127.0.0.1:8099"}
auth: {scheme: none}
limits: {concurrency: 16}
retry: {cap: 2s}

operations:
  post:                             # without `body`, it sends the whole event
    method: POST
    path: /events
