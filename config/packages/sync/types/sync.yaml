types:
  # What the input of every operation that writes a record has.
  sync_change:
    id?: text               # in that system; absent if it is to be created
    changed?: [text]        # the members to write; absent: all
