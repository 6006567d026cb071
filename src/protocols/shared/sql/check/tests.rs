use super::*;

const POSTGRES: &str = r#"
\restrict 8fK2
SET statement_timeout = 0;
CREATE FUNCTION public.touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN CREATE TABLE no (x int); END $$;
CREATE TABLE public.stock (sku text NOT NULL, quantity numeric(12,3) DEFAULT 0, "Note" text, key text, CONSTRAINT positive CHECK ((quantity >= 0)));
CREATE TABLE public.moves (id bigint, sku text, amount numeric, at timestamp with time zone);
CREATE TABLE public.old_moves (reason text) INHERITS (public.moves);
CREATE VIEW public.low AS SELECT stock.sku FROM public.stock;
ALTER TABLE ONLY public.stock ADD CONSTRAINT stock_pkey PRIMARY KEY (sku);
CREATE PUBLICATION changes FOR TABLE stock;
ALTER TABLE public.moves OWNER TO postgres;
ALTER TABLE moves ADD COLUMN IF NOT EXISTS late boolean;
"#;

const MYSQL: &str = r"
/*M!999999\- enable the sandbox mode */
/*!40101 SET NAMES utf8mb4 */;
DROP TABLE IF EXISTS `stock`;
CREATE TABLE `stock` (`sku` varchar(20) NOT NULL COMMENT 'it\'s', `quantity` decimal(12,3), `at` datetime(6), PRIMARY KEY (`sku`), KEY `at` (`at`)) ENGINE=InnoDB;
/*!50001 CREATE VIEW `low` AS SELECT 1 AS `sku` */;
";

/// Returns the mistakes in a statement: for an unknown name, the rest of the statement from there.
fn check(sql: &str, dialect: SqlDialect) -> Vec<String> {
    let schema = DatabaseSchema::read(if dialect == SqlDialect::MySql { MYSQL } else { POSTGRES }, dialect);
    let describe = |mistake: SqlMistake| match mistake.kind {
        SqlMistakeKind::Unknown { what, .. } => format!("{what} {}", &sql[mistake.at..]),
        other => format!("{other:?}"),
    };
    check_statement(sql, dialect, Some(&schema.unwrap())).into_iter().map(describe).collect()
}

#[test]
fn right_statements_have_no_mistakes() {
    for sql in [
        "WITH s AS (SELECT sku, sum(amount) AS total, count(*) FROM moves GROUP BY sku) SELECT s.total, count, t.\"Note\" FROM s JOIN stock t USING (sku) ORDER BY total",
        "WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < :max) SELECT i FROM n",
        "WITH stock AS (SELECT * FROM stock) SELECT quantity FROM stock",
        "WITH gone AS (DELETE FROM moves WHERE late RETURNING *) INSERT INTO old_moves (id, reason) SELECT id, :why FROM gone",
        "INSERT INTO stock AS s (sku, quantity, key) VALUES (:sku, :n::numeric, DEFAULT) ON CONFLICT (sku) DO UPDATE SET quantity = s.quantity + excluded.quantity RETURNING xmax = 0 AS is_new",
        "UPDATE stock SET quantity = m.amount FROM (SELECT * FROM moves) m WHERE m.sku = stock.sku RETURNING to_jsonb(stock)",
        "SELECT x.a, b FROM jsonb_to_recordset(:rows) AS x(a int, b text), LATERAL unnest(:list::int[]) u",
        "SELECT anything FROM low WHERE sku = ANY(:skus) AND EXISTS (SELECT 1 FROM public.moves WHERE moves.sku = low.sku) LIMIT :n",
        "SELECT pid FROM pg_stat_activity UNION SELECT n FROM audit.log",
        "SELECT id FROM moves WHERE (at, id) > (:since, :after) AND at < now() - interval '1 minute' AND at > current_date FOR UPDATE SKIP LOCKED",
        "MERGE INTO stock s USING moves m ON s.sku = m.sku WHEN MATCHED THEN UPDATE SET quantity = amount WHEN NOT MATCHED THEN INSERT (sku) VALUES (m.sku)",
        "CALL restock(:sku, amount => :n);",
    ] {
        assert_eq!(check(sql, SqlDialect::Postgres), [""; 0], "{sql}");
    }
    for sql in [
        "INSERT INTO `stock` (sku, quantity) VALUES (:sku, :n) ON DUPLICATE KEY UPDATE quantity = quantity + VALUES(quantity)",
        "INSERT INTO stock (sku) VALUES (:sku) AS new ON DUPLICATE KEY UPDATE quantity = new.quantity",
        "SELECT TIMESTAMPDIFF(DAY, at, TIMESTAMP(:t)), @x, \"text\" FROM stock WHERE at < NOW(6) - INTERVAL 1 MINUTE LIMIT :n",
        "REPLACE INTO stock SET sku = :sku",
        "DELETE s FROM stock s JOIN low ON low.sku = s.sku",
    ] {
        assert_eq!(check(sql, SqlDialect::MySql), [""; 0], "{sql}");
    }
}

#[test]
fn a_wrong_name_is_found_at_its_place() {
    for (sql, expected) in [
        ("SELECT :a, 'ü', sku FROM\n stok", "table stok"),
        ("SELECT 1 FROM stock WHERE :sku = lower(skuu)", "column skuu)"),
        ("SELECT 1 FROM stock s, moves WHERE s.amount", "column amount"),
        ("INSERT INTO stock (amount) SELECT 1 FROM moves", "column amount) SELECT 1 FROM moves"),
        (
            "INSERT INTO stock VALUES (1) ON CONFLICT (sku) DO UPDATE SET quantity = excluded.qty",
            "column qty",
        ),
        ("WITH s AS (SELECT sku AS a FROM stock) SELECT 1 FROM s ORDER BY s.b", "column b"),
        ("UPDATE stock SET positive = 1", "column positive = 1"),
        ("DELETE FROM moves RETURNING idd", "column idd"),
        ("SELECT 1; SELECT 2", "NotOne"),
        ("DELETE FROM stock WHERE sku IN (SELECT sku FROM low) AND late", "column late"),
        ("SELECT 1 FROM stock WHERE EXISTS (SELECT 1 FROM moves WHERE quantity = amont)", "column amont)"),
        ("COMMIT", "NotAboutRows"),
    ] {
        assert_eq!(check(sql, SqlDialect::Postgres), [expected], "{sql}");
    }
    assert_eq!(check("SELECT 1 FROM stock WHERE `qty`", SqlDialect::MySql), ["column `qty`"]);
    assert!(check("SELEC 1", SqlDialect::MySql)[0].starts_with("Syntax"));
}
