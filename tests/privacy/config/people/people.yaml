people:
  ada: [ada-laptop]
  ben: []
