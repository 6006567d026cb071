# The HR system. Its package has the sources that send `employee.reported`. Without this role, employees are imported from a file.

role: hr

operations:
  # Lists the people who are employed, or will be. The first cursor is 0, and so is `next` after the last page.
  list_workers:
    input: {cursor: any, page?: number}
    returns: {workers: [{worker: worker, read_at: text}], next: any, more: bool}

verify:
  steps:
    listed:
      call: list_workers
      with: {cursor: 0}
      expect: [{that: "size(result.workers) > 0", else: "'it lists nobody'"}]
