# Finds the revenue of invoices and credit notes that is on another account than Odoo's settings and our tables give it. It only reads.
#
# An invoice that is as Syncline has booked it needs no request: hooks and the settings of its day have chosen its accounts.

extends: odoo

operations:
  # Returns `misplaced` by the id of each document that has some. `rows` are the revenue lines of `moves`.
  find_misplaced_revenue:
    steps:
      moves: {result: "index_by(input.moves, 'id')"}
      lines: {each: input.rows, result: "odoo_revenue_line(item, steps.moves[string(item.move_id[0])][0], input.books)"}
      doubted: {result: "steps.lines.filter(line, line.is_doubted)"}
      corrected: {result: "keys(index_by(steps.doubted, 'invoice')).filter(key, key != '')"}
      invoices:
        when: size(steps.corrected) > 0
        call: search
        with:
          model: "'account.move.line'"
          domain: >-
            [['move_id.move_type', '=', 'out_invoice'], ['display_type', '=', 'product'], '|', ['move_name', 'in', steps.corrected],
             ['move_id', 'in', steps.corrected.map(key, key.startsWith('#'), int(key.substring(1)))]]
          fields: "['move_id', 'move_name', 'account_id', 'tax_ids']"
      credited: {each: "default(steps.invoices.rows, [])", result: "merge(item, {'key': '#' + string(item.move_id[0]), 'name': string(item.move_name)})"}
      by_id: {result: "index_by(steps.credited, 'key')"}
      by_name: {result: "index_by(steps.credited, 'name')"}
      compared:
        each: steps.doubted
        result: >-
          merge(item, {'of_invoice': coalesce(steps.by_id[item.invoice], steps.by_name[item.invoice], [])
          .map(row, row.tax_ids == item.taxes, row.account_id[0])})
      left: {result: "steps.compared.filter(line, !(line.account in line.of_invoice))"}
      settings: {when: size(steps.left) > 0, call: read_revenue_settings, with: {lines: steps.left}}
      judged: {each: steps.left, result: "merge(item, {'wanted': odoo_revenue_accounts(item, steps.settings, input.books)})"}
      wrong: {each: steps.judged, when: "size(item.wanted) > 0 && !(item.account in item.wanted)", result: item}
      by_move: {result: "index_by(steps.wrong, 'move')"}
      stated: {each: keys(steps.by_move), result: {move: item, misplaced: "odoo_misplaced(steps.by_move[item], steps.settings.names)"}}
    result: "index_by(steps.stated.filter(one, size(one.misplaced) > 0), 'move').transformMap(id, same, {'misplaced': same[0].misplaced})"

  # Returns the accounts, and the products, categories and fiscal positions of these `lines`.
  read_revenue_settings:
    steps:
      accounts:
        call: search
        with:
          model: "'account.account'"
          domain: >-
            ['|', ['account_type', 'in', ['income', 'income_other']],
             ['code', 'in', odoo_purpose_accounts() + table('odoo_taxes').map(row, has(row.account), row.account)]]
          fields: "['code', 'name', 'tax_ids']"
          order: "'code'"
        result: result.rows
      products:
        call: search
        with:
          model: "'product.product'"
          domain: "[['id', 'in', keys(index_by(input.lines, 'product')).map(id, int(id))], ['active', 'in', [true, false]]]"
          fields: "['property_account_income_id', 'categ_id', 'taxes_id', 'write_date']"
        result: result.rows
      categories:
        when: "steps.products.exists(row, row.categ_id != false)"
        call: search
        with:
          model: "'product.category'"
          domain: "[['id', 'in', steps.products.map(row, row.categ_id != false, row.categ_id[0])]]"
          fields: "['property_account_income_categ_id', 'write_date']"
      position_ids: {result: "keys(index_by(input.lines, 'position')).map(id, id != '0', int(id))"}
      positions:
        when: size(steps.position_ids) > 0
        call: search
        with:
          model: "'account.fiscal.position.account'"
          domain: "[['position_id', 'in', steps.position_ids]]"
          fields: "['position_id', 'account_src_id', 'account_dest_id', 'write_date']"
        result: "result.rows.map(row, merge(row, {'key': string(row.position_id[0]) + '/' + string(row.account_src_id[0])}))"
    result:
      ids: "index_by(steps.accounts.filter(row, row.code != false), 'code').transformMap(code, rows, rows[0].id)"
      names: "index_by(steps.accounts, 'id').transformMap(id, rows, odoo_texts([rows[0].code, rows[0].name]).join(' '))"
      taxed: "steps.accounts.filter(row, size(row.tax_ids) > 0)"
      products: "index_by(steps.products, 'id')"
      categories: "index_by(default(steps.categories.rows, []), 'id')"
      positions: "index_by(default(steps.positions, []), 'key')"
