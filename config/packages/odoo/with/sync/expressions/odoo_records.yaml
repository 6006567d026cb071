# Values of Odoo.

expressions:
  odoo_with_archived(): "['active', 'in', [true, false]]"

  # A page of a list: by id, and for a poll only what has changed. Odoo hides the fraction of a second.
  odoo_page_domain(input, times): >-
    [odoo_with_archived(), ['id', '>', int(default(cursor_after(input), 0))]] + (cursor_since(input) == null ? []
    : times.transformList(i, time, i > 0, '|') + times.map(time, [time, '>=', format_time(timestamp(cursor_since(input)), '%Y-%m-%d %H:%M:%S')]))
  odoo_read_time(text): "parse_time(text, '%Y-%m-%d %H:%M:%S')"
