//! Runs SQL statements in PostgreSQL and MySQL, and reads the changes of PostgreSQL.
