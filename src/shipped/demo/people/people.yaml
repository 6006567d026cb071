# `anna` is the buyer who edits suppliers. Commands from this machine count as `boris`, the treasury, who is also in the chat.
people: {anna: [], boris: [local, U07BORIS]}
