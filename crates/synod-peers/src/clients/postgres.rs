//! The wire protocol of PostgreSQL with prepared statements. Each statement is its own transaction.

use super::wire::Wire;
use super::{BODY, Endpoint, check};
use crate::Result;
use crate::plan::Work;

const SCHEMA: &str = "
    CREATE TABLE IF NOT EXISTS tasks (id bigserial PRIMARY KEY, body text NOT NULL, until timestamptz);
    CREATE INDEX IF NOT EXISTS ready ON tasks (id) WHERE until IS NULL;
    CREATE TABLE IF NOT EXISTS messages (id bigserial PRIMARY KEY, body text NOT NULL)";

const STATEMENTS: [(&str, &str); 4] = [
    ("push", "INSERT INTO tasks (body) VALUES ($1) RETURNING id"),
    (
        "claim",
        "UPDATE tasks SET until = now() + interval '30 seconds'
         WHERE id = (SELECT id FROM tasks WHERE until IS NULL ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)
         RETURNING id, body",
    ),
    ("finish", "DELETE FROM tasks WHERE id = $1 RETURNING id"),
    ("publish", "INSERT INTO messages (body) VALUES ($1) RETURNING id"),
];

/// One connection.
pub struct Postgres(Wire);

impl Postgres {
    pub async fn connect(server: &Endpoint, is_first: bool) -> Result<Postgres> {
        let mut client = Postgres(Wire::connect(server.address).await?);
        // The startup message has no type, and begins with the protocol's version: 3.0.
        client.message(b"", &[b"\0\x03\0\0user\0bench\0database\0postgres\0\0"]);
        client.exchange().await?;
        if is_first {
            client.message(b"Q", &[SCHEMA.as_bytes(), b"\0"]);
            client.exchange().await?;
        }
        for (name, sql) in STATEMENTS {
            client.message(b"P", &[name.as_bytes(), b"\0", sql.as_bytes(), b"\0\0\0"]);
        }
        client.message(b"S", &[]);
        client.exchange().await?;
        Ok(client)
    }

    pub async fn cycle(&mut self, work: Work) -> Result {
        if work == Work::Publish {
            return self.change("publish", &BODY).await;
        }
        self.change("push", &BODY).await?;
        // A claim finds nothing if other clients took all tasks of its snapshot. Its repetition does not count.
        loop {
            if let [id, body] = &self.execute("claim", &[]).await?[..] {
                check(*body == *BODY, body)?;
                return self.change("finish", id).await;
            }
        }
    }

    /// Executes a statement that must change one row.
    async fn change(&mut self, statement: &str, value: &str) -> Result {
        check(self.execute(statement, &[value]).await?.len() == 1, "not exactly one row")
    }

    /// Sends Bind, Execute and Sync, with values and results as text.
    async fn execute(&mut self, statement: &str, values: &[&str]) -> Result<Vec<String>> {
        let mut list = (values.len() as u16).to_be_bytes().to_vec();
        for value in values {
            list.extend((value.len() as u32).to_be_bytes());
            list.extend(value.as_bytes());
        }
        self.message(b"B", &[b"\0", statement.as_bytes(), b"\0\0\0", &list, b"\0\0"]);
        self.message(b"E", &[b"\0\0\0\0\0"]);
        self.message(b"S", &[]);
        self.exchange().await
    }

    fn message(&mut self, kind: &[u8], parts: &[&[u8]]) {
        let length = 4 + parts.iter().map(|part| part.len() as u32).sum::<u32>();
        for part in [kind, &length.to_be_bytes()].iter().chain(parts) {
            self.0.out.extend_from_slice(part);
        }
    }

    /// Sends the messages and reads until ReadyForQuery; returns the columns of all rows.
    async fn exchange(&mut self) -> Result<Vec<String>> {
        self.0.send().await?;
        let mut columns = Vec::new();
        loop {
            let [kind, length @ ..] = <[u8; 5]>::try_from(self.0.bytes(5).await?)?;
            let content = self.0.bytes(u32::from_be_bytes(length) as usize - 4).await?;
            match kind {
                b'D' => columns.extend(row(content).ok_or("a row is malformed")?),
                b'E' => return Err(String::from_utf8_lossy(content).replace('\0', " ").into()),
                b'Z' => return Ok(columns),
                _ => {}
            }
        }
    }
}

/// The columns of a DataRow: after their number, each has its length and its text.
fn row(content: &[u8]) -> Option<Vec<String>> {
    let (mut rest, mut columns) = (content.get(2..)?, Vec::new());
    while let Some((length, after)) = rest.split_first_chunk() {
        let column;
        (column, rest) = after.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        columns.push(str::from_utf8(column).ok()?.to_owned());
    }
    Some(columns)
}
