//! A connection to PostgreSQL.
//!
//! Every parameter is sent as text, and the server converts it to the type that the statement expects there. So every type can be a parameter,
//! and no decimal passes through a float.
//!
//! A pooler such as `PgBouncer` may give each transaction another connection to the server, which other clients use too. So every query runs in a
//! transaction, settings are `SET LOCAL`, and statements have no names: sqlx numbers them alike on all connections, and would run another
//! client's. This costs one round trip for each statement. It is done on every connection, because a pooler cannot be detected reliably.

mod binary;
mod changes;
pub(crate) mod text;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use async_trait::async_trait;
use futures::TryStreamExt as _;
use secrecy::ExposeSecret as _;
use serde_json::value::RawValue;
use sqlx::postgres::{PgArguments, PgConnectOptions, PgRow, PgSslMode, PgTypeInfo, PgTypeKind};
use sqlx::query::Query;
use sqlx::{
    AssertSqlSafe, Column as _, ConnectOptions as _, Either, Executor as _, PgConnection, Postgres, Row as _,
    SqlSafeStr, SqlStr, Statement as _, TypeInfo as _,
};
use syncline_base::trust::encode_hidden_roots;
use syncline_connector::protocol::{Login, ProtocolEndpoint};
use syncline_connector::queue::{QueueOptions, QueueReader};

use crate::shared::sql::json::{self, StatementResult};
use crate::shared::sql::statement::{SqlParameters, find_parameters, get_json, replace_parameters};
use crate::shared::sql::{DatabaseAddress, Error, SqlDialect, SqlSession, connect_any};
use changes::{SlotOptions, open_slot};
use text::ColumnKind;

/// The variables that sqlx reads and that no option overrides.
const FOREIGN_VARIABLES: [&str; 3] = ["PGOPTIONS", "PGSSLCERT", "PGSSLKEY"];

/// Opens a connection with the settings of `address` and no others.
pub(crate) async fn connect(
    address: &DatabaseAddress,
    sockets: &[SocketAddr],
) -> Result<PgConnection, Error> {
    if let Some(name) = FOREIGN_VARIABLES.into_iter().find(|name| std::env::var_os(name).is_some()) {
        return Err(Error::Unavailable(format!(
            "the variable {name} would change the connection behind the connector's back: start Syncline without it"
        )));
    }
    let options = PgConnectOptions::new_without_pgpass()
        .host(&address.host)
        .port(address.port)
        .database(&address.database)
        .username(&address.username)
        .password(address.password.expose_secret())
        .ssl_mode(if address.is_verified { PgSslMode::VerifyFull } else { PgSslMode::Prefer })
        .ssl_root_cert_from_pem(encode_hidden_roots())
        .statement_cache_capacity(0)
        // PgBouncer refuses a connection that begins with this setting.
        .extra_float_digits(None)
        .application_name("syncline")
        .disable_statement_logging();
    let connect = |socket: SocketAddr| {
        let options = options.clone().hostaddr(socket.ip());
        async move { options.connect().await }
    };
    connect_any(sockets, connect).await
}

/// Creates a query that runs as the unnamed statement. It takes two round trips, which only a transaction keeps on one server.
fn build_query(sql: impl SqlSafeStr) -> Query<'static, Postgres, PgArguments> {
    sqlx::query(sql).persistent(false)
}

/// A connection to PostgreSQL.
pub(crate) struct PostgresSession {
    connection: PgConnection,
    /// The statements that it has run, by their text. They all come from the files of connectors.
    statements: BTreeMap<String, TypedStatement>,
}

/// A statement that converts its parameters from text.
#[derive(Clone)]
struct TypedStatement {
    sql: SqlStr,
    /// The name and the type of each parameter, in order.
    parameters: Vec<(String, PgTypeInfo)>,
}

#[async_trait]
impl SqlSession for PostgresSession {
    const DIALECT: SqlDialect = SqlDialect::Postgres;

    async fn open(address: &DatabaseAddress, sockets: &[SocketAddr]) -> Result<Self, Error> {
        Ok(Self { connection: connect(address, sockets).await?, statements: BTreeMap::new() })
    }

    /// Returns the statements that begin a transaction. The server ends it by itself if its client has vanished. Notices are turned off
    /// because sqlx logs them, and they may contain values.
    fn write_begin(is_read_only: bool, timeout: Duration) -> String {
        let millis = timeout.as_millis().clamp(1, 1 << 30);
        let mode = if is_read_only { " READ ONLY" } else { "" };
        format!(
            "BEGIN{mode}; SET LOCAL statement_timeout = {millis}; SET LOCAL idle_in_transaction_session_timeout = {millis}; \
             SET LOCAL client_min_messages = error; SET LOCAL extra_float_digits = 2"
        )
    }

    async fn execute(&mut self, sql: String) -> Result<(), Error> {
        self.connection.execute(sqlx::raw_sql(AssertSqlSafe(sql))).await?;
        Ok(())
    }

    /// Runs one statement, whose rows may have `room` bytes.
    async fn run(
        &mut self,
        sql: &str,
        parameters: &SqlParameters,
        room: usize,
    ) -> Result<StatementResult, Error> {
        if !self.statements.contains_key(sql) {
            let statement = self.prepare(sql).await?;
            self.statements.insert(sql.to_owned(), statement);
        }
        let statement = self.statements[sql].clone();
        let mut query = build_query(statement.sql);
        for (name, kind) in &statement.parameters {
            query = query.bind(to_input(get_json(parameters, name), kind));
        }
        let mut result = StatementResult::new(room);
        let mut parts = self.connection.fetch_many(query);
        while let Some(part) = parts.try_next().await? {
            match part {
                Either::Left(done) => result.affected += done.rows_affected(),
                Either::Right(row) => result.add_row(read_row(&row)?)?,
            }
        }
        Ok(result)
    }

    async fn subscribe(
        endpoint: &ProtocolEndpoint,
        queue: &QueueOptions,
        login: &Login,
    ) -> Result<Box<dyn QueueReader>, Error> {
        let address = DatabaseAddress::read(endpoint, login, Self::DIALECT)?;
        let options = SlotOptions {
            slot: queue.name.clone(),
            publication: queue.publication.clone().unwrap_or_else(|| queue.name.clone()),
            batch_max: usize::from(queue.prefetch),
        };
        let sockets = address.find_sockets(endpoint).await?;
        Box::pin(open_slot(&address, &sockets, options)).await
    }
}

impl PostgresSession {
    /// Asks the server for the types of a statement's parameters, and writes the conversions into the statement.
    async fn prepare(&mut self, sql: &str) -> Result<TypedStatement, Error> {
        let uses = find_parameters(sql, SqlDialect::Postgres);
        let mut names: Vec<&str> = uses.iter().map(|parameter| parameter.name).collect();
        names.sort_unstable();
        names.dedup();
        let find = |name: &str| names.partition_point(|other| *other < name);
        let plain = replace_parameters(sql, &uses, |parameter| format!("${}", find(parameter.name) + 1));
        let described = self.connection.prepare(AssertSqlSafe(plain).into_sql_str()).await?;
        let kinds = described.parameters().and_then(Either::left).unwrap_or_default();
        // A cast to a domain would cut a text that is too long for it.
        let kinds: Vec<PgTypeInfo> = kinds.iter().map(|kind| find_base(kind).clone()).collect();
        let mut casts = Vec::new();
        for (place, kind) in kinds.iter().enumerate() {
            casts.push(self.write_cast(place + 1, kind).await?);
        }
        if casts.len() != names.len() {
            return Err(Error::from_bad_answer());
        }
        let typed = replace_parameters(sql, &uses, |parameter| casts[find(parameter.name)].clone());
        let parameters = names.iter().map(|name| (*name).to_owned()).zip(kinds).collect();
        Ok(TypedStatement { sql: AssertSqlSafe(typed).into_sql_str(), parameters })
    }

    /// Returns the expression that converts the parameter `number` from text to `kind`.
    async fn write_cast(&mut self, number: usize, kind: &PgTypeInfo) -> Result<String, Error> {
        Ok(match find_kind(kind) {
            Some(ColumnKind::Bytes) => format!("decode(${number}::text, 'base64')"),
            // A direct cast would ignore the offset.
            Some(ColumnKind::Timestamp) => format!("(${number}::text::timestamptz AT TIME ZONE 'UTC')"),
            _ => {
                let query = build_query("SELECT format_type($1, -1)").bind(kind.oid());
                let name: String = self.connection.fetch_one(query).await?.try_get(0)?;
                format!("(${number}::text::{name})")
            }
        })
    }
}

/// Returns the type that a domain is based on, and any other type as it is.
fn find_base(kind: &PgTypeInfo) -> &PgTypeInfo {
    match kind.kind() {
        PgTypeKind::Domain(base) => find_base(base),
        _ => kind,
    }
}

/// Returns how the values of a type are read; `None` for an array, and for a type that is not supported.
fn find_kind(kind: &PgTypeInfo) -> Option<ColumnKind> {
    let kind = find_base(kind);
    if matches!(kind.kind(), PgTypeKind::Enum(_)) || kind.name() == "citext" {
        return Some(ColumnKind::Text);
    }
    ColumnKind::of_oid(kind.oid()?.0).filter(|(_, is_array)| !is_array).map(|(kind, _)| kind)
}

/// Converts JSON to the text that PostgreSQL reads as a value of `kind`; `None` for null.
fn to_input(value: &str, kind: &PgTypeInfo) -> Option<String> {
    if value == json::NULL {
        return None;
    }
    if let PgTypeKind::Array(element) = kind.kind()
        && let Ok(items) = serde_json::from_str::<Vec<&RawValue>>(value)
    {
        let write = |item: &RawValue| match to_input(item.get(), element) {
            Some(text) => format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"")),
            None => "NULL".to_owned(),
        };
        return Some(format!("{{{}}}", items.into_iter().map(write).collect::<Vec<_>>().join(",")));
    }
    let is_json = matches!(find_kind(kind), Some(ColumnKind::Json | ColumnKind::Jsonb));
    Some(if is_json { value.to_owned() } else { json::unquote(value) })
}

fn read_row(row: &PgRow) -> Result<Vec<(&str, String)>, Error> {
    let mut columns = Vec::with_capacity(row.len());
    for column in row.columns() {
        let (name, kind) = (column.name(), find_base(column.type_info()));
        let raw = row.try_get_raw(column.ordinal())?;
        let value = match (raw.as_bytes().ok(), kind.kind()) {
            (None, _) => Some(json::NULL.to_owned()),
            (Some(bytes), PgTypeKind::Array(element)) => {
                find_kind(element).and_then(|element| binary::read_array(element, bytes))
            }
            (Some(bytes), _) => find_kind(kind).and_then(|kind| binary::read_value(kind, bytes)),
        };
        let unreadable = || {
            let kind = kind.name().to_lowercase();
            Error::refuse(format!("the column `{name}` of type {kind} cannot be read: write `{name}::text`"))
        };
        columns.push((name, value.ok_or_else(unreadable)?));
    }
    Ok(columns)
}
