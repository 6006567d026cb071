# Other teams subscribe to the topic, and learn of every order that is accepted or done.

stream: order_events
call: sns.publish_event
processes:
  order: {states: [accepted, done]}
