# The learnt shape of one type of message, or of the answers to one call. Part of the program; its entities are
# `syncline_shape/<messages or answers>:<system>:<hash of the stream's name>`. The newest message has the whole shape.

process: syncline_shape
version: 1
title: Shape of a system's documents
owner: {team: integration}
class: {latency: minutes}
initial: learnt

fields:
  stream: text                 # the type of the messages, or the operation and its step

messages:
  shape.learnt: {is: event, starts: true}     # {stream, members}
  shape.retire: {is: command}                 # the integration no longer has the stream

effects: {}

states:
  learnt:
    waits_for: [shape.learnt]
    on:
      shape.learnt: {set: {stream: data.stream}}
      shape.retire: {to: retired}

  retired: {end: completed}
