//! Collects the names in a parsed statement. Rare kinds of expressions are skipped, and so not checked.

use sqlparser::ast::{
    Assignment, AssignmentTarget, ConflictTarget, Delete, Expr, FromTable, Function, FunctionArg,
    FunctionArgExpr, FunctionArguments, GroupByExpr, Ident, InTarget, Insert, JoinConstraint, JoinOperator,
    Merge, MergeAction, MergeInsertKind, MergeUpdateKind, ObjectName, ObjectNamePart, OnConflictAction,
    OnInsert, OrderByExpr, OrderByKind, Query, Select, SelectItem, SetExpr, Statement, TableAlias,
    TableFactor, TableObject, TableWithJoins, Update, UpdateTableFromKind, Values, WindowType,
};

use super::names::{StatementNames, to_key};

fn split_name(name: &ObjectName) -> Vec<&Ident> {
    name.0.iter().filter_map(ObjectNamePart::as_ident).collect()
}

/// Returns the last part of a name, in lower case.
fn to_last_key(name: &ObjectName) -> String {
    split_name(name).pop().map_or_default(to_key)
}

impl<'s> StatementNames<'s> {
    pub(super) fn add_statement(&mut self, statement: &'s Statement) {
        match statement {
            Statement::Query(query) => self.add_query(query),
            Statement::Insert(insert) => self.add_insert(insert),
            Statement::Update(update) => self.add_update(update),
            Statement::Delete(delete) => self.add_delete(delete),
            Statement::Merge(merge) => self.add_merge(merge),
            Statement::Call(function) => self.add_function(function),
            _ => self.is_open = true,
        }
    }

    fn add_insert(&mut self, insert: &'s Insert) {
        let TableObject::TableName(name) = &insert.table else { return };
        let target =
            insert.table_alias.as_ref().map_or_else(|| to_last_key(name), |alias| to_key(&alias.alias));
        self.tables.push((split_name(name), target.clone()));
        let first_column = self.columns.len();
        insert.columns.iter().for_each(|column| self.add_target(Some(&target), column));
        insert.source.iter().for_each(|query| self.add_query(query));
        self.add_assignments(Some(&target), &insert.assignments);
        let renamed = insert.insert_alias.iter().flat_map(|alias| alias.col_aliases.iter().flatten());
        self.outputs.extend(renamed.map(to_key));
        match &insert.on {
            Some(OnInsert::DuplicateKeyUpdate(assignments)) => {
                self.add_assignments(Some(&target), assignments);
            }
            Some(OnInsert::OnConflict(conflict)) => {
                if let Some(ConflictTarget::Columns { columns, .. }) = &conflict.conflict_target {
                    self.columns.extend(columns.iter().map(|column| (Some(target.clone()), column)));
                }
                if let OnConflictAction::DoUpdate(update) = &conflict.action {
                    self.add_assignments(Some(&target), &update.assignments);
                    self.add_expressions(&update.selection);
                }
            }
            _ => {}
        }
        for (table, _) in &mut self.columns[first_column..] {
            if table.as_deref() == Some("excluded") {
                *table = Some(target.clone());
            }
        }
        self.add_items(insert.returning.iter().flatten());
    }

    fn add_update(&mut self, update: &'s Update) {
        let first_table = self.tables.len();
        self.add_joins(&update.table);
        // MySQL can update all the tables of a join.
        let target = self.tables.get(first_table).filter(|_| update.table.joins.is_empty());
        let target = target.map(|(_, alias)| alias.clone());
        self.add_assignments(target.as_deref(), &update.assignments);
        if let Some(UpdateTableFromKind::BeforeSet(from) | UpdateTableFromKind::AfterSet(from)) = &update.from
        {
            for table in from {
                self.add_joins(table);
            }
        }
        self.add_expressions(&update.selection);
        self.add_order(&update.order_by);
        self.add_items(update.returning.iter().flatten());
    }

    fn add_delete(&mut self, delete: &'s Delete) {
        let (FromTable::WithFromKeyword(from) | FromTable::WithoutKeyword(from)) = &delete.from;
        delete.using.iter().flatten().for_each(|table| self.add_joins(table));
        for table in from {
            // In MySQL, `FROM` may repeat an alias of `USING`.
            let is_alias = delete.using.is_some()
                && matches!(&table.relation, TableFactor::Table { name, alias: None, .. }
                    if self.tables.iter().any(|(_, alias)| *alias == to_last_key(name)));
            if !is_alias {
                self.add_joins(table);
            }
        }
        self.add_expressions(&delete.selection);
        self.add_order(&delete.order_by);
        self.add_items(delete.returning.iter().flatten());
    }

    fn add_merge(&mut self, merge: &'s Merge) {
        self.add_relation(&merge.table);
        let target = self.tables.last().map(|(_, alias)| alias.clone());
        self.add_relation(&merge.source);
        self.add_expression(&merge.on);
        for clause in &merge.clauses {
            self.add_expressions(&clause.predicate);
            match &clause.action {
                MergeAction::Insert(insert) => {
                    insert.columns.iter().for_each(|column| self.add_target(target.as_deref(), column));
                    if let MergeInsertKind::Values(values) = &insert.kind {
                        self.add_values(values);
                    }
                }
                MergeAction::Update(update) => {
                    if let MergeUpdateKind::Set(assignments) = &update.kind {
                        self.add_assignments(target.as_deref(), assignments);
                    }
                }
                _ => {}
            }
        }
    }

    fn add_assignments(&mut self, table: Option<&str>, assignments: &'s [Assignment]) {
        for assignment in assignments {
            match &assignment.target {
                AssignmentTarget::ColumnName(column) => self.add_target(table, column),
                AssignmentTarget::Tuple(columns) => {
                    for column in columns {
                        self.add_target(table, column);
                    }
                }
            }
            self.add_expression(&assignment.value);
        }
    }

    /// Adds a column that is written.
    fn add_target(&mut self, table: Option<&str>, column: &'s ObjectName) {
        match split_name(column)[..] {
            [column] => self.columns.push((table.map(str::to_owned), column)),
            [.., table, column] => self.columns.push((Some(to_key(table)), column)),
            [] => {}
        }
    }

    fn add_query(&mut self, query: &'s Query) {
        for table in query.with.iter().flat_map(|with| &with.cte_tables) {
            self.subqueries.insert(to_key(&table.alias.name));
            self.add_alias(Some(&table.alias));
            self.add_query(&table.query);
        }
        self.add_body(&query.body);
        if let Some(OrderByKind::Expressions(order)) = query.order_by.as_ref().map(|order| &order.kind) {
            self.add_order(order);
        }
    }

    /// Adds a subquery that is part of an expression.
    fn add_inner(&mut self, query: &'s Query) {
        let mut inner = Self::default();
        inner.add_query(query);
        self.inner.push(inner);
    }

    fn add_body(&mut self, body: &'s SetExpr) {
        match body {
            SetExpr::Select(select) => self.add_select(select),
            SetExpr::Query(query) => self.add_query(query),
            SetExpr::SetOperation { left, right, .. } => {
                self.add_body(left);
                self.add_body(right);
            }
            SetExpr::Values(values) => self.add_values(values),
            SetExpr::Insert(statement)
            | SetExpr::Update(statement)
            | SetExpr::Delete(statement)
            | SetExpr::Merge(statement) => self.add_statement(statement),
            SetExpr::Table(_) => self.is_open = true,
        }
    }

    fn add_values(&mut self, values: &'s Values) {
        let width = values.rows.first().map_or(0, |row| row.content.len());
        self.outputs.extend((0..width).flat_map(|n| [format!("column{}", n + 1), format!("column_{n}")]));
        self.add_expressions(values.rows.iter().flat_map(|row| &row.content));
    }

    fn add_select(&mut self, select: &'s Select) {
        self.add_items(&select.projection);
        select.from.iter().for_each(|table| self.add_joins(table));
        self.add_expressions(select.selection.iter().chain(&select.having));
        if let GroupByExpr::Expressions(groups, _) = &select.group_by {
            self.add_expressions(groups);
        }
    }

    fn add_items(&mut self, items: impl IntoIterator<Item = &'s SelectItem>) {
        for item in items {
            match item {
                SelectItem::UnnamedExpr(expr) => {
                    // PostgreSQL names such a column after its function.
                    if let Expr::Function(function) = expr {
                        self.outputs.insert(to_last_key(&function.name));
                    }
                    // It names that of a subquery after the subquery's own column.
                    self.is_open |= matches!(expr, Expr::Subquery(_));
                    self.add_expression(expr);
                }
                SelectItem::ExprWithAlias { expr, alias } => {
                    self.outputs.insert(to_key(alias));
                    self.add_expression(expr);
                }
                _ => {}
            }
        }
    }

    fn add_joins(&mut self, table: &'s TableWithJoins) {
        self.add_relation(&table.relation);
        for join in &table.joins {
            self.add_relation(&join.relation);
            let (JoinOperator::Join(on)
            | JoinOperator::Inner(on)
            | JoinOperator::Left(on)
            | JoinOperator::LeftOuter(on)
            | JoinOperator::Right(on)
            | JoinOperator::RightOuter(on)
            | JoinOperator::FullOuter(on)) = &join.join_operator
            else {
                continue;
            };
            match on {
                JoinConstraint::On(condition) => self.add_expression(condition),
                JoinConstraint::Using(columns) => {
                    for column in columns {
                        self.add_target(None, column);
                    }
                }
                _ => {}
            }
        }
    }

    fn add_relation(&mut self, relation: &'s TableFactor) {
        match relation {
            TableFactor::Table { name, alias, args: None, .. } => {
                let key = alias.as_ref().map_or_else(|| to_last_key(name), |alias| to_key(&alias.name));
                self.tables.push((split_name(name), key));
                self.add_alias(alias.as_ref().filter(|alias| !alias.columns.is_empty()));
            }
            TableFactor::Derived { subquery, alias, .. } => {
                self.add_alias(alias.as_ref());
                self.add_query(subquery);
            }
            TableFactor::NestedJoin { table_with_joins, alias } => {
                self.add_alias(alias.as_ref());
                self.add_joins(table_with_joins);
            }
            TableFactor::Table { alias, .. }
            | TableFactor::Function { alias, .. }
            | TableFactor::UNNEST { alias, .. } => {
                self.add_alias(alias.as_ref());
                self.is_open = true;
            }
            _ => self.is_open = true,
        }
    }

    fn add_alias(&mut self, alias: Option<&TableAlias>) {
        let Some(alias) = alias else { return };
        self.aliases.insert(to_key(&alias.name));
        self.outputs.extend(alias.columns.iter().map(|column| to_key(&column.name)));
    }

    fn add_order(&mut self, order: &'s [OrderByExpr]) {
        self.add_expressions(order.iter().map(|part| &part.expr));
    }

    fn add_expressions(&mut self, expressions: impl IntoIterator<Item = &'s Expr>) {
        expressions.into_iter().for_each(|expr| self.add_expression(expr));
    }

    fn add_expression(&mut self, expr: &'s Expr) {
        match expr {
            Expr::Identifier(column) => self.columns.push((None, column)),
            Expr::CompoundIdentifier(parts) => {
                if let [.., table, column] = parts.as_slice() {
                    self.columns.push((Some(to_key(table)), column));
                }
            }
            Expr::IsFalse(expr)
            | Expr::IsNotFalse(expr)
            | Expr::IsTrue(expr)
            | Expr::IsNotTrue(expr)
            | Expr::IsNull(expr)
            | Expr::IsNotNull(expr)
            | Expr::Nested(expr)
            | Expr::UnaryOp { expr, .. }
            | Expr::Cast { expr, .. }
            | Expr::Extract { expr, .. }
            | Expr::Ceil { expr, .. }
            | Expr::Floor { expr, .. }
            | Expr::Substring { expr, .. }
            | Expr::Trim { expr, .. }
            | Expr::Collate { expr, .. } => self.add_expression(expr),
            Expr::IsDistinctFrom(left, right)
            | Expr::IsNotDistinctFrom(left, right)
            | Expr::BinaryOp { left, right, .. }
            | Expr::AnyOp { left, right, .. }
            | Expr::AllOp { left, right, .. }
            | Expr::Like { expr: left, pattern: right, .. }
            | Expr::ILike { expr: left, pattern: right, .. }
            | Expr::AtTimeZone { timestamp: left, time_zone: right } => {
                self.add_expressions([&**left, &**right]);
            }
            Expr::Between { expr, low, high, .. } => self.add_expressions([&**expr, &**low, &**high]),
            Expr::In { expr, target, .. } => {
                self.add_expression(expr);
                match target {
                    InTarget::List(items) => self.add_expressions(items),
                    InTarget::Subquery(query) => self.add_inner(query),
                    _ => {}
                }
            }
            Expr::Case { operand, conditions, else_result, .. } => {
                self.add_expressions(operand.as_deref().into_iter().chain(else_result.as_deref()));
                self.add_expressions(conditions.iter().flat_map(|case| [&case.condition, &case.result]));
            }
            Expr::Exists { subquery, .. } | Expr::Subquery(subquery) => self.add_inner(subquery),
            Expr::Tuple(items) => self.add_expressions(items),
            Expr::Array(array) => self.add_expressions(&array.elem),
            Expr::Function(function) => self.add_function(function),
            _ => {}
        }
    }

    fn add_function(&mut self, function: &'s Function) {
        match &function.args {
            FunctionArguments::None => {}
            FunctionArguments::Subquery(query) => self.add_inner(query),
            // The arguments of these are sequences and keywords.
            FunctionArguments::List(_)
                if matches!(
                    &*to_last_key(&function.name),
                    "nextval" | "lastval" | "setval" | "normalize" | "get_format"
                ) => {}
            FunctionArguments::List(list) => {
                for argument in &list.args {
                    let (FunctionArg::Named { arg, .. }
                    | FunctionArg::ExprNamed { arg, .. }
                    | FunctionArg::Unnamed(arg)) = argument;
                    if let FunctionArgExpr::Expr(expr) = arg {
                        self.add_expression(expr);
                    }
                }
            }
        }
        self.add_expressions(function.filter.as_deref());
        if let Some(WindowType::WindowSpec(window)) = &function.over {
            self.add_expressions(&window.partition_by);
            self.add_order(&window.order_by);
        }
    }
}
