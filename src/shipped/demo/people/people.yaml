# `anna` is the buyer who edits suppliers. `boris`, the treasury, is also in the chat.
people: {anna: [], boris: [U07BORIS]}
